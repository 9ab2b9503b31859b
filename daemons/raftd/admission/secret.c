/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/admission/secret.h"

#include <string.h>

#include "daemons/raftd/data/volume.h"
#include "daemons/raftd/deploy/certificate.h"
#include "daemons/raftd/request/deployment.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/yaml.h"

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

	if (!replaces || !value || value->kind != JACO_YAML_SCALAR)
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

static int secret_change_all(struct secrets *secrets, struct jaco_yaml_node *root,
			     secret_change *change)
{
	const struct jaco_yaml_node *map = jaco_yaml_get(root, "secrets");

	for (size_t i = 0; map && map->kind == JACO_YAML_MAP && i < map->n; i++) {
		const struct jaco_yaml_entry *secret = &map->entries[i];
		const struct jaco_yaml_node *content = jaco_yaml_get(secret->value, "content");
		const struct jaco_yaml_node *encoding =
			jaco_yaml_get(secret->value, JACO_ENCODING_KEY);

		if (content && content->kind == JACO_YAML_SCALAR &&
		    change(secrets, secret, content->text,
			   encoding && encoding->kind == JACO_YAML_SCALAR ? encoding->text : NULL) <
			    0)
			return -(int)secrets->err->code;
	}
	return 0;
}

/* x- extensions are unused by now, and often hold YAML anchors with the plaintext of secrets. */
static void secret_drop_extensions(struct jaco_yaml_node *root)
{
	size_t kept = 0;

	for (size_t i = 0; i < root->n; i++)
		if (!jaco_str_starts(root->entries[i].key, "x-") ||
		    jaco_str_starts(root->entries[i].key, "x-jaco-"))
			root->entries[kept++] = root->entries[i];
	root->n = kept;
}

/* Apply @change to each secret, leaving the part that the cluster appended to the document as it
 * is.  Skips parsing if the document does not contain @word. */
static int secret_rewrite(struct secrets *secrets, struct wire_bin *compose, const char *word,
			  secret_change *change)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	struct jaco_findings findings = JACO_FINDINGS_INIT(secrets->arena);
	struct wire_bin own = volume_strip(*compose);
	struct jaco_yaml_node *root;

	if (!memmem(own.data, own.n, word, strlen(word)))
		return 0;
	root = jaco_yaml_parse("compose.yaml", own.data, own.n, secrets->arena, &findings);
	if (!root)
		return jaco_findings_to_err(&findings, secrets->err);
	if (secret_change_all(secrets, root, change) < 0)
		return -(int)secrets->err->code;
	if (!secrets->is_changed)
		return 0;
	secret_drop_extensions(root);
	jaco_yaml_render(&text, root);
	jaco_buf_add(&text, (const char *)compose->data + own.n, compose->n - own.n);
	*compose = (struct wire_bin){jaco_arena_memdup(secrets->arena, text.data, text.n), text.n};
	return 0;
}

int secret_seal(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct wire_bin *compose, struct jaco_arena *arena, struct jaco_err *err)
{
	struct secrets secrets = {.key = key, .deployment = deployment, .arena = arena, .err = err};

	return secret_rewrite(&secrets, compose, "secrets", secret_seal_one);
}

int secret_open(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct wire_bin *compose, struct jaco_arena *arena, struct jaco_err *err)
{
	struct secrets secrets = {.key = key, .deployment = deployment, .arena = arena, .err = err};

	return secret_rewrite(&secrets, compose, JACO_SEALED, secret_open_one);
}

int secret_replace(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		   const char *name, struct wire_bin value, struct wire_bin *compose,
		   struct jaco_arena *arena, struct jaco_err *err)
{
	struct secrets secrets = {.key = key,
				  .deployment = deployment,
				  .arena = arena,
				  .err = err,
				  .name = name,
				  .value = value};

	if (secret_open(key, deployment, compose, arena, err) < 0 ||
	    secret_rewrite(&secrets, compose, "secrets", secret_replace_one) < 0)
		return -(int)err->code;
	return secrets.is_changed
		       ? 0
		       : jaco_err_set(err, JACO_VALIDATION_FAILED,
				      "%s has no secret %.63s. Declare it below secrets: "
				      "in the compose file, and run jaco apply",
				      deployment, name);
}

int secret_keep(const uint8_t key[static JACO_SEAL_KEY_BYTES], const char *deployment,
		struct wire_bin old, struct wire_bin *compose, struct wire_strs *out_kept,
		struct jaco_arena *arena, struct jaco_err *err)
{
	struct secrets secrets = {
		.key = key, .deployment = deployment, .arena = arena, .err = err, .kept = out_kept};
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	struct jaco_err unreadable = JACO_ERR_INIT;

	if (!memmem(old.data, old.n, SECRET_REPLACES, strlen(SECRET_REPLACES)) ||
	    secret_open(key, deployment, &old, arena, &unreadable) < 0)
		return 0;
	secrets.old = jaco_yaml_get(
		jaco_yaml_parse("compose.yaml", old.data, old.n, arena, &findings), "secrets");
	if (!secrets.old)
		return 0;
	out_kept->v = jaco_arena_alloc_n(arena, secrets.old->n + 1, sizeof(*out_kept->v));
	return secret_rewrite(&secrets, compose, "secrets", secret_keep_one);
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
			const struct wire_revision *restored, struct wire_deployment *deployment,
			struct jaco_arena *arena, struct wire_dict *out_specs)
{
	struct wire_pair *specs =
		jaco_arena_alloc_n(arena, deployment->services.n + 1, sizeof(*specs));

	out_specs->v = specs;
	for (size_t i = 0; i < deployment->services.n; i++) {
		struct wire_service *service = &deployment->services.v[i];
		uint8_t digest[JACO_SEAL_KEY_BYTES];
		char *hidden;

		if (!secret_is_used(jaco_manifest_service(manifest, service->name)))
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
	struct wire_revision plain = {
		.jaco = revision->jaco, .compose = compose, .volumes = revision->volumes};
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

int secret_seal_older(struct draft *txn, const struct wire_deployment *now, struct jaco_err *err)
{
	static const char sealed[] = JACO_ENCODING_KEY ": " JACO_SEALED;
	const char *prefix = jaco_arena_printf(txn->arena, "/revision/%s/", now->name);
	uint64_t keep = (uint64_t)txn->raftd->node.daemon->config.revision_history;
	size_t room = secret_room(&txn->txn);
	char key[JACO_KEY_MAX + 1] = "";
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_revision revision;
	int rc;

	while ((rc = store_next(&txn->raftd->node.store, prefix, key, &wire_revision_desc,
				txn->arena, &revision, NULL, err)) > 0) {
		struct wire_bin plain = revision.compose;
		bool is_ending =
			revision.number + keep <= now->revision && revision.number != now->previous;

		if (is_ending || memmem(plain.data, plain.n, sealed, strlen(sealed)) ||
		    secret_seal(txn->raftd->seal_key, now->name, &revision.compose, txn->arena,
				&ignored) < 0 ||
		    revision.compose.data == plain.data ||
		    revision.jaco.n + revision.compose.n > JACO_DOCUMENTS_MAX)
			continue;
		secret_keep_hashes(&revision, plain, txn->arena);
		if (revision.compose.n + revision.jaco.n > room)
			break;
		room -= revision.compose.n + revision.jaco.n;
		draft_put(txn, key, &wire_revision_desc, &revision);
	}
	return JACO_MIN(rc, 0);
}

int secret_is_any_sealed(struct raftd *raftd, struct jaco_arena *arena, struct jaco_err *err)
{
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_revision revision;
	int rc;

	while ((rc = store_next(&raftd->node.store, "/revision/", key, &wire_revision_desc, arena,
				&revision, NULL, err)) > 0)
		if (revision.specs.n > 0)
			return 1;
	return rc;
}

/* --- for containers --- */

/* Does a restore or an upgrade load a dump into a copy of the service on this node? */
static bool secret_is_restored_here(struct raftd *raftd, struct jaco_arena *arena,
				    const struct wire_secrets_query *req)
{
	const char *prefix = jaco_arena_printf(arena, "/operation/%s/", req->deployment);
	struct jaco_err ignored = JACO_ERR_INIT;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_operation one;

	while (store_next(&raftd->node.store, prefix, key, &wire_operation_desc, arena, &one, NULL,
			  &ignored) > 0)
		if (one.phase <= JACO_PHASE_HOLD &&
		    (one.source == JACO_SOURCE_DUMP || one.source == JACO_SOURCE_SERVER) &&
		    jaco_str_eq(one.node, raftd->node.host) &&
		    wire_strs_has(&one.services, req->service))
			return true;
	return false;
}

/* Does a PostgreSQL standby of the service run on this node? */
static bool secret_has_standby_here(struct raftd *raftd, struct jaco_arena *arena,
				    const struct wire_secrets_query *req)
{
	const char *prefix = jaco_arena_printf(arena, "/standby/%s/", req->deployment);
	struct jaco_err ignored = JACO_ERR_INIT;
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_standby one;

	while (store_next(&raftd->node.store, prefix, key, &wire_standby_desc, arena, &one, NULL,
			  &ignored) > 0)
		if (one.kind == JACO_STANDBY_POSTGRES && !one.retired &&
		    jaco_str_eq(one.service, req->service) &&
		    (jaco_str_eq(one.node, raftd->node.host) ||
		     jaco_str_eq(one.from_node, raftd->node.host)))
			return true;
	return false;
}

/* Returns 1 if a replica of @service is on this node.  A finished one needs @may_be_done. */
static int secret_has_replica_here(struct raftd *raftd, struct jaco_arena *arena,
				   const char *deployment, const char *service, bool may_be_done,
				   struct jaco_err *err)
{
	const char *prefix = jaco_arena_printf(arena, "/replica/%s/%s/", deployment, service);
	char key[JACO_KEY_MAX + 1] = "";
	struct wire_replica replica;
	int rc;

	while ((rc = store_next(&raftd->node.store, prefix, key, &wire_replica_desc, arena,
				&replica, NULL, err)) > 0)
		for (size_t i = 0; (may_be_done || !replica.done) && i < replica.generations.n; i++)
			if (jaco_str_eq(replica.generations.v[i].host, raftd->node.host))
				return 1;
	return rc;
}

/* A drill runs a copy of its database, perhaps on another node. */
static int secret_check_host(struct raftd *raftd, struct jaco_call *call,
			     const struct wire_secrets_query *req, struct jaco_err *err)
{
	const char *drill = jaco_arena_printf(call->arena, JACO_DRILL_JOB "%s", req->service);
	int rc;

	if (secret_is_restored_here(raftd, call->arena, req) ||
	    secret_has_standby_here(raftd, call->arena, req))
		return 0;
	rc = secret_has_replica_here(raftd, call->arena, req->deployment, req->service, true, err);
	if (rc == 0)
		rc = secret_has_replica_here(raftd, call->arena, req->deployment, drill, false,
					     err);
	if (rc != 0)
		return JACO_MIN(rc, 0);
	return jaco_err_set(err, JACO_PERMISSION_DENIED, "no replica of %s/%s is on %s",
			    req->deployment, req->service, raftd->node.host);
}

static void secret_list(const struct jaco_service *service, struct jaco_arena *arena,
			struct wire_secrets *out)
{
	out->items.v = jaco_arena_alloc_n(arena, service->n_files + 1, sizeof(*out->items.v));
	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *file = &service->files[i];
		bool is_listed = false;

		for (size_t k = 0; k < out->items.n; k++)
			is_listed |= jaco_str_eq(out->items.v[k].name, file->name);
		if (file->is_secret && file->content && !is_listed)
			out->items.v[out->items.n++] = (struct wire_secret){
				.name = file->name,
				.content = {file->content, file->content_bytes}};
	}
}

int raftd_on_deploy_secrets(struct raftd *raftd, struct jaco_call *call,
			    const struct wire_secrets_query *req, struct jaco_err *err)
{
	const struct jaco_manifest *manifest;
	const struct jaco_service *service;
	struct wire_secrets secrets = {.has = 0};
	struct wire_revision text;

	if (secret_check_host(raftd, call, req, err) < 0 ||
	    deploy_read_revision(raftd, call, req->deployment, req->revision, &text, err) < 0 ||
	    secret_open(raftd->seal_key, req->deployment, &text.compose, call->arena, err) < 0)
		return -(int)err->code;
	manifest = deploy_manifest(&text, call->arena, err);
	if (!manifest)
		return -(int)err->code;
	service = jaco_manifest_service(manifest, req->service);
	if (service)
		secret_list(service, call->arena, &secrets);
	if (service && certificate_list(raftd, call, manifest, service, &secrets, err) < 0)
		return jaco_err_pass(err);
	jaco_call_reply(call, raftd_deploy_secrets, &secrets);
	return 0;
}
