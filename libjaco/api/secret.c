/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/secret.h"

#include <string.h>

#include "libjaco/api/deployment.h"
#include "libjaco/api/masked.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/wire/pins.h"

#define SECRET_REPLACES "x-jaco-replaces"

struct secrets {
	const uint8_t *key;
	const char *deployment;
	struct jaco_arena *arena;
	struct jaco_err *err;
	bool is_changed;
	const char *name; /* name and value: for secret_replace() */
	struct wire_bin value;
	const struct jaco_yaml_node *old; /* for secret_keep(): the current secrets, decrypted */
	struct wire_strs *kept;
};

/* Callback for each entry of secrets:.  @content is in @encoding (NULL: plain text). */
typedef int secret_change(struct secrets *secrets, const struct jaco_yaml_entry *secret,
			  const char *content, const char *encoding);

/* The associated data that binds a sealed value to its deployment and name. */
static const char *secret_address(const struct secrets *secrets, const char *name)
{
	return jaco_arena_printf(secrets->arena, "/deployment/%s secrets.%s", secrets->deployment,
				 name);
}

static void secret_set(struct secrets *secrets, const struct jaco_yaml_entry *secret,
		       const void *data, size_t n, const char *encoding)
{
	struct jaco_yaml_node *blob = secret->value;
	char *text;

	if (encoding) {
		text = jaco_arena_alloc(secrets->arena, JACO_BASE64_BYTES(n));
		jaco_base64_encode(text, data, n);
		jaco_yaml_set(secrets->arena, blob, JACO_ENCODING_KEY, blob->pos,
			      jaco_yaml_new_text(secrets->arena, encoding, blob->pos));
	} else {
		text = jaco_arena_strndup(secrets->arena, data, n);
		(void)jaco_yaml_remove(blob, JACO_ENCODING_KEY);
	}
	jaco_yaml_set(secrets->arena, blob, "content", blob->pos,
		      jaco_yaml_new_text(secrets->arena, text, blob->pos));
	secrets->is_changed = true;
}

static int secret_decode(struct secrets *secrets, const char *name, const char *text,
			 struct wire_bin *out)
{
	size_t n = strlen(text);
	uint8_t *data = jaco_arena_alloc(secrets->arena, n + 1);
	long decoded = jaco_base64_decode(text, data, n);

	*out = (struct wire_bin){data, decoded < 0 ? 0 : (size_t)decoded};
	return decoded < 0 ? jaco_err_set(secrets->err, JACO_VALIDATION_FAILED,
					  "secrets.%.63s: content is not base64", name)
			   : 0;
}

static int secret_seal_one(struct secrets *secrets, const struct jaco_yaml_entry *secret,
			   const char *content, const char *encoding)
{
	jaco_auto(jaco_buf) struct jaco_buf sealed = JACO_BUF_INIT;
	struct wire_bin plain = {content, strlen(content)};

	if (jaco_str_eq(encoding, JACO_SEALED))
		return 0;
	if (jaco_str_eq(encoding, "base64") &&
	    secret_decode(secrets, secret->key, content, &plain) < 0)
		return -(int)secrets->err->code;
	if (jaco_seal_close_equal(secrets->key, secret_address(secrets, secret->key), plain.data,
				  plain.n, &sealed, secrets->err) < 0)
		return -(int)secrets->err->code;
	secret_set(secrets, secret, sealed.data, sealed.n, JACO_SEALED);
	return 0;
}

static int secret_open_one(struct secrets *secrets, const struct jaco_yaml_entry *secret,
			   const char *content, const char *encoding)
{
	jaco_auto(jaco_buf) struct jaco_buf plain = JACO_BUF_SECRET(0);
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_bin sealed;
	bool is_text;

	if (!jaco_str_eq(encoding, JACO_SEALED))
		return 0;
	if (secret_decode(secrets, secret->key, content, &sealed) < 0)
		return -(int)secrets->err->code;
	if (jaco_seal_open(secrets->key, secret_address(secrets, secret->key), sealed.data,
			   sealed.n, &plain, &ignored) < 0)
		return jaco_err_set(secrets->err, JACO_VALIDATION_FAILED,
				    "secrets.%.63s: the content was encrypted by another cluster, "
				    "or for another deployment or secret. Use file: or "
				    "environment: instead",
				    secret->key);
	is_text = jaco_str_is_utf8(plain.data, plain.n) && !memchr(plain.data, '\0', plain.n);
	secret_set(secrets, secret, plain.data, plain.n, is_text ? NULL : "base64");
	return 0;
}

/* --- values of `jaco secret set` --- */

/* The digest is keyed, so it cannot be used to guess the secret. */
static const char *secret_digest(const struct secrets *secrets, const char *name,
				 struct wire_bin plain)
{
	char hash[JACO_SHA256_TEXT_BYTES];
	uint8_t digest[JACO_SEAL_KEY_BYTES];
	char *text = jaco_arena_alloc(secrets->arena, 2 * sizeof(digest) + 1);

	jaco_sha256_text(plain.data, plain.n, hash);
	jaco_seal_derive(
		secrets->key,
		jaco_arena_printf(secrets->arena, "%s %s", secret_address(secrets, name), hash),
		digest);
	jaco_hex_encode(text, digest, sizeof(digest));
	return text;
}

static int secret_plain(struct secrets *secrets, const char *name, const char *content,
			const char *encoding, struct wire_bin *out)
{
	*out = (struct wire_bin){content, strlen(content)};
	return jaco_str_eq(encoding, "base64") ? secret_decode(secrets, name, content, out) : 0;
}

static void secret_put(struct secrets *secrets, const struct jaco_yaml_entry *secret,
		       struct wire_bin value, const char *replaces)
{
	struct jaco_yaml_node *blob = secret->value;
	bool is_text = jaco_str_is_utf8(value.data, value.n) && !memchr(value.data, '\0', value.n);

	/* keep the keys in a fixed order, so that equal documents render to equal text */
	(void)jaco_yaml_remove(blob, JACO_ENCODING_KEY);
	(void)jaco_yaml_remove(blob, SECRET_REPLACES);
	secret_set(secrets, secret, value.data, value.n, is_text ? NULL : "base64");
	if (replaces)
		jaco_yaml_set(secrets->arena, blob, SECRET_REPLACES, blob->pos,
			      jaco_yaml_new_text(secrets->arena, replaces, blob->pos));
}

static const char *secret_replaces(const struct jaco_yaml_node *blob)
{
	const struct jaco_yaml_node *node = jaco_yaml_get(blob, SECRET_REPLACES);

	return node && node->kind == JACO_YAML_SCALAR ? node->text : NULL;
}

static int secret_replace_one(struct secrets *secrets, const struct jaco_yaml_entry *secret,
			      const char *content, const char *encoding)
{
	const char *replaces = secret_replaces(secret->value);
	struct wire_bin plain;

	if (!jaco_str_eq(secret->key, secrets->name))
		return 0;
	if (secret_plain(secrets, secret->key, content, encoding, &plain) < 0)
		return -(int)secrets->err->code;
	if (!replaces)
		replaces = secret_digest(secrets, secret->key, plain);
	if (jaco_str_eq(replaces, secret_digest(secrets, secret->key, secrets->value)))
		replaces = NULL; /* back to the value in the files */
	secret_put(secrets, secret, secrets->value, replaces);
	return 0;
}

static int secret_keep_one(struct secrets *secrets, const struct jaco_yaml_entry *secret,
			   const char *content, const char *encoding)
{
	const struct jaco_yaml_node *old = jaco_yaml_get(secrets->old, secret->key);
	const struct jaco_yaml_node *value = jaco_yaml_get(old, "content");
	const struct jaco_yaml_node *form = jaco_yaml_get(old, JACO_ENCODING_KEY);
	const char *replaces = secret_replaces(old);
	struct wire_bin plain;

	if (!replaces || !value || value->kind != JACO_YAML_SCALAR ||
	    (form && jaco_str_eq(form->text, JACO_SEALED))) /* it could not be opened */
		return 0;
	if (secret_plain(secrets, secret->key, content, encoding, &plain) < 0)
		return -(int)secrets->err->code;
	if (!jaco_str_eq(replaces, secret_digest(secrets, secret->key, plain)))
		return 0;
	if (secret_plain(secrets, secret->key, value->text, form ? form->text : NULL, &plain) < 0)
		return -(int)secrets->err->code;
	secret_put(secrets, secret, plain, replaces);
	secrets->kept->v[secrets->kept->n++] = jaco_arena_strdup(secrets->arena, secret->key);
	return 0;
}

/* --- the document --- */

/* Apply @change to each secret of @files. */
static int secret_change_all(struct secrets *secrets, struct documents *files,
			     secret_change *change)
{
	const struct jaco_yaml_node *map = jaco_yaml_get(files->compose_tree, "secrets");
	int rc = 0;

	secrets->arena = files->arena;
	for (size_t i = 0; rc == 0 && map && map->kind == JACO_YAML_MAP && i < map->n; i++) {
		const struct jaco_yaml_entry *secret = &map->entries[i];
		const char *content = jaco_yaml_text(secret->value, "content");

		if (content)
			rc = change(secrets, secret, content,
				    jaco_yaml_text(secret->value, JACO_ENCODING_KEY));
	}
	files->is_edited |= secrets->is_changed;
	return rc;
}

int secret_seal(const uint8_t key[static JACO_SEAL_KEY_BYTES], struct documents *files,
		struct jaco_err *err)
{
	struct secrets secrets = {.key = key, .deployment = files->deployment, .err = err};

	return secret_change_all(&secrets, files, secret_seal_one) < 0 ? jaco_err_pass(err)
								       : secrets.is_changed;
}

int secret_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct documents *files, struct jaco_err *err)
{
	struct secrets secrets = {.key = key, .deployment = deployment, .err = err};

	return secret_change_all(&secrets, files, secret_open_one);
}

const struct jaco_manifest *secret_read_revision(const uint8_t key[static JACO_SEAL_KEY_BYTES],
						 const struct wire_revision *revision,
						 struct jaco_arena *arena, struct jaco_err *err)
{
	struct documents files = documents_parse_revision(revision, arena);
	const struct jaco_manifest *manifest;
	struct jaco_findings findings;

	if (secret_open(key, revision->deployment, &files, err) < 0 ||
	    masked_reveal(key, revision, &files, NULL, err) < 0 ||
	    documents_resolve(&files, &findings, &manifest, err) < 0)
		return NULL;
	jaco_pins_hash(revision, manifest, arena);
	return manifest;
}

int secret_replace(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *name,
		   struct wire_bin value, struct documents *files, struct jaco_err *err)
{
	struct secrets secrets = {.key = key,
				  .deployment = files->deployment,
				  .err = err,
				  .name = name,
				  .value = value};

	if (secret_change_all(&secrets, files, secret_replace_one) < 0)
		return jaco_err_pass(err);
	return secrets.is_changed
		       ? 0
		       : jaco_err_set(err, JACO_VALIDATION_FAILED,
				      "%s has no secret %.63s. Declare it below secrets: "
				      "in the compose file, and run jaco apply",
				      files->deployment, name);
}

int secret_keep(const uint8_t key[static JACO_SEAL_KEY_BYTES], const struct documents *old,
		struct documents *files, struct wire_strs *out_kept, struct jaco_err *err)
{
	struct secrets secrets = {.key = key,
				  .deployment = files->deployment,
				  .err = err,
				  .old = jaco_yaml_get(old->compose_tree, "secrets"),
				  .kept = out_kept};

	if (!secrets.old)
		return 0;
	out_kept->v = jaco_arena_alloc_n(files->arena, secrets.old->n + 1, sizeof(*out_kept->v));
	return secret_change_all(&secrets, files, secret_keep_one);
}

static bool secret_is_used(const struct jaco_service *service)
{
	for (size_t i = 0; i < service->n_files; i++)
		if (service->files[i].is_secret && !service->files[i].domain)
			return true;
	return false;
}

static bool secret_keeps_hash(const struct wire_deployment *old,
			      const struct wire_revision *restored,
			      const struct wire_service *service)
{
	const struct wire_service *before = deploy_service(old, service->name);
	const char *was = restored ? wire_dict_get(&restored->specs, service->name) : NULL;

	return (before && jaco_str_eq(before->spec_hash, service->spec_hash)) ||
	       (restored && (!was || jaco_str_eq(was, service->spec_hash)));
}

void secret_hide_hashes(const uint8_t key[static JACO_SEAL_KEY_BYTES],
			const struct jaco_manifest *manifest, const struct wire_deployment *old,
			const struct wire_revision *restored, bool is_masked,
			struct wire_deployment *deployment, struct jaco_arena *arena,
			struct wire_dict *out_specs)
{
	struct wire_pair *specs =
		jaco_arena_alloc_n(arena, deployment->services.n + 1, sizeof(*specs));

	out_specs->v = specs;
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];
		uint8_t digest[JACO_SEAL_KEY_BYTES];
		char *hidden;

		if (!is_masked && !secret_is_used(jaco_manifest_service(manifest, service->name)))
			continue;
		if (!secret_keeps_hash(old, restored, service)) {
			jaco_seal_derive(key, service->spec_hash, digest);
			hidden = jaco_arena_alloc(arena, 2 * sizeof(digest) + 1);
			jaco_hex_encode(hidden, digest, sizeof(digest));
			service->spec_hash = hidden;
		}
		specs[out_specs->n++] = (struct wire_pair){service->name, service->spec_hash};
	}
}

/* --- older revisions with plaintext secrets --- */

/* Record the spec hashes that nodes have already computed from the plaintext @compose. */
static void secret_keep_hashes(struct wire_revision *revision, struct wire_bin compose,
			       struct jaco_arena *arena)
{
	struct wire_revision plain = {.jaco = revision->jaco,
				      .compose = compose,
				      .volumes = revision->volumes,
				      .images = revision->images};
	struct jaco_err ignored = JACO_ERR_INIT;
	const struct jaco_manifest *manifest = deploy_manifest(&plain, arena, &ignored);
	struct wire_pair *specs;

	if (!manifest)
		return; /* only an older version could parse it */
	specs = jaco_arena_alloc_n(arena, manifest->n_services + 1, sizeof(*specs));
	revision->specs.v = specs;
	for (size_t i = 0; i < manifest->n_services; i++)
		if (secret_is_used(&manifest->services[i]))
			specs[revision->specs.n++] = (struct wire_pair){
				manifest->services[i].name, manifest->services[i].spec_hash};
}

static size_t secret_room(const struct txn *txn)
{
	size_t room = JACO_TXN_BYTES_MAX / 2;

	for (size_t i = 0; i < txn->n_ops; i++)
		room -= JACO_MIN(room, txn->ops[i].key.n + txn->ops[i].value.n);
	return room;
}

/* Returns false if @revision has no secret in plain text, or cannot be sealed. */
static bool secret_seal_revision(const struct api_facts *facts, struct wire_revision *revision)
{
	static const char sealed[] = JACO_ENCODING_KEY ": " JACO_SEALED, word[] = "secrets";
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	const struct wire_bin plain = revision->compose;
	struct jaco_err ignored = JACO_ERR_INIT;
	struct documents files;
	struct wire_bin own;

	if (!memmem(plain.data, plain.n, word, strlen(word)) ||
	    memmem(plain.data, plain.n, sealed, strlen(sealed)))
		return false;
	files = documents_parse(revision->jaco, plain, facts->arena);
	files.deployment = revision->deployment;
	if (secret_seal(facts->seal_key, &files, &ignored) <= 0)
		return false;
	own = documents_write_own(&files);
	jaco_buf_add(&text, own.data, own.n);
	jaco_buf_add(&text, (const char *)plain.data + files.compose.n, plain.n - files.compose.n);
	revision->compose =
		(struct wire_bin){jaco_arena_memdup(facts->arena, text.data, text.n), text.n};
	secret_keep_hashes(revision, plain, facts->arena);
	return revision->jaco.n + revision->compose.n <= JACO_DOCUMENTS_MAX;
}

void secret_seal_older(struct draft *txn, const struct api_facts *facts,
		       const struct wire_deployment *now)
{
	const char *prefix =
		jaco_keys_revision(txn->arena, jaco_arena_printf(txn->arena, "%s/", now->name));
	uint64_t keep = (uint64_t)facts->config->revision_history;
	size_t room = secret_room(&txn->txn);
	const struct jaco_view_entry *entry;

	JACO_VIEW_FOREACH(facts->view, prefix, entry) {
		struct wire_revision revision = *(const struct wire_revision *)entry->msg;
		bool is_ending =
			revision.number + keep <= now->revision && revision.number != now->previous;

		if (is_ending || !secret_seal_revision(facts, &revision))
			continue;
		if (revision.compose.n + revision.jaco.n > room)
			break;
		room -= revision.compose.n + revision.jaco.n;
		draft_put(txn, entry->key, &wire_revision_desc, &revision);
	}
}
