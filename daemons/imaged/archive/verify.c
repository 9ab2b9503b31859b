/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/verify.h"

#include <string.h>

#include "libjaco/base/str.h"

#define HEX_CHARS     64
#define DIGEST        "sha256:"
#define BLOBS         "blobs/sha256/"
#define IMAGES_MAX    256 /* in one archive: the tags of a repository */
#define MANIFESTS_MAX 64  /* that are read on the way from an id to its configuration */

struct verify_file {
	const struct jaco_image_file *file;
	struct blob_digests digests;
};

/* --- files --- */

/* True if @text is 64 hex digits followed by @rest. */
static bool verify_is_hex(const char *text, const char *rest)
{
	return strspn(text, "0123456789abcdef") == HEX_CHARS && jaco_str_eq(text + HEX_CHARS, rest);
}

/* The digits of the digest that the file @name must have, or NULL. */
static const char *verify_find_named_digest(const char *name)
{
	if (jaco_str_starts(name, BLOBS))
		return verify_is_hex(name + strlen(BLOBS), "") ? name + strlen(BLOBS) : NULL;
	return verify_is_hex(name, ".json") || verify_is_hex(name, ".tar") ? name : NULL;
}

bool verify_wants_file(const struct verify *verify, const char *name)
{
	return (verify_find_named_digest(name) || verify_is_hex(name, "/layer.tar")) &&
	       !jaco_strmap_find(&verify->by_name, name);
}

int verify_add_file(struct verify *verify, const struct jaco_image_file *file,
		    const struct blob_digests *digests, struct jaco_err *err)
{
	const char *named = verify_find_named_digest(file->name);
	struct verify_file *one;

	if (named && !jaco_str_starts(named, digests->stored))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "file %s in the image archive does not match its checksum",
				    file->name);
	one = jaco_arena_alloc(&verify->arena, sizeof(*one));
	*one = (struct verify_file){.file = file, .digests = *digests};
	jaco_strmap_put(&verify->by_name, file->name, one);
	jaco_strmap_put(&verify->by_digest, one->digests.stored, one);
	if (digests->layer[0])
		jaco_strmap_put(&verify->by_layer, one->digests.layer, one);
	return 0;
}

static const struct verify_file *verify_find_name(const struct verify *verify, const json_t *name)
{
	return json_is_string(name) ? jaco_strmap_find(&verify->by_name, json_string_value(name))
				    : NULL;
}

/* The digits of @digest, if it is the string "sha256:HEX"; else NULL. */
static const char *verify_find_digits(const json_t *digest)
{
	const char *text = json_string_value(digest);

	if (json_string_length(digest) != strlen(DIGEST) + HEX_CHARS ||
	    !jaco_str_starts(text, DIGEST))
		return NULL;
	return verify_is_hex(text + strlen(DIGEST), "") ? text + strlen(DIGEST) : NULL;
}

static json_t *verify_parse(const struct verify_file *one)
{
	return one && one->file->json ? json_loadb(one->file->json, one->file->bytes,
						   JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL)
				      : NULL;
}

/* True if an engine could read another member of @object than @key.  Go ignores the case of keys,
 * and folds some letters outside ASCII too. */
static bool verify_is_ambiguous(const json_t *object, const char *key)
{
	const char *other;
	json_t *value;

	json_object_foreach((json_t *)object, other, value)
	{
		if (!jaco_str_eq(other, key) && jaco_str_eq_nocase(other, key))
			return true;
		for (const char *c = other; *c; c++)
			if ((uint8_t)*c >= 0x80)
				return true;
	}
	return false;
}

/* --- layers --- */

/* The file for the layer with these @digits; the manifest says that it is @name.  Another file has
 * the layer if the engine's copy is compressed differently, or if the layer occurs twice.
 * Errors: as verify_make_index(). */
static int verify_find_layer(const struct verify *verify, const json_t *name, const char *digits,
			     const struct verify_file **out, struct jaco_err *err)
{
	*out = verify_find_name(verify, name);
	if (*out && !jaco_str_eq((*out)->digests.layer, digits))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "file %s in the image archive is not the layer " DIGEST "%s",
				    (*out)->file->name, digits);
	if (!*out)
		*out = jaco_strmap_find(&verify->by_layer, digits);
	return 0;
}

/* Append the names of the layers' files to @out.  @digests and @names are arrays of equal size. */
static int verify_list_layers(const struct verify *verify, const json_t *digests,
			      const json_t *names, json_t *out, struct jaco_err *err)
{
	bool is_offered = true; /* this layer and all below it */

	for (size_t i = 0; i < json_array_size(digests); i++) {
		const char *digits = verify_find_digits(json_array_get(digests, i));
		const struct verify_file *one;

		if (!digits)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "layer %zu of the image has no SHA-256 digest", i + 1);
		if (verify_find_layer(verify, json_array_get(names, i), digits, &one, err) < 0)
			return jaco_err_pass(err);
		is_offered &= i < verify->n_offered &&
			      jaco_str_eq(verify->offered[i],
					  json_string_value(json_array_get(digests, i)));
		if (!one && !is_offered)
			return jaco_err_set(err, JACO_IMAGE_NOT_FOUND,
					    "the image archive lacks the layer " DIGEST "%s",
					    digits);
		json_array_append_new(out, one ? json_string(one->file->name)
					       : json_sprintf("%s.tar", digits));
	}
	return 0;
}

/* Replace the list of layers in @image, an entry of manifest.json, with the verified one. */
static int verify_image(const struct verify *verify, json_t *image, struct jaco_err *err)
{
	json_auto_t *config =
		verify_parse(verify_find_name(verify, json_object_get(image, "Config")));
	const json_t *rootfs = json_object_get(config, "rootfs");
	const json_t *digests = json_object_get(rootfs, "diff_ids"); /* optional without layers */
	const json_t *names = json_object_get(image, "Layers");
	json_auto_t *verified = json_array();

	if (!rootfs || verify_is_ambiguous(config, "rootfs") ||
	    verify_is_ambiguous(rootfs, "diff_ids") ||
	    json_array_size(digests) != json_array_size(names))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the image archive has no valid configuration for its layers");
	if (verify_list_layers(verify, digests, names, verified, err) < 0)
		return jaco_err_pass(err);
	if (json_array_size(verified) > 0)
		json_object_set(image, "Layers", verified);
	return 0;
}

/* --- the image of a confined sender --- */

/* True if the file with these @digits is @config, or a manifest or an index that leads to it.  On
 * the containerd store, those are the ids of images.  At most *@budget files are read. */
static bool verify_leads_to(const struct verify *verify, const char *digits,
			    const struct verify_file *config, unsigned *budget)
{
	const struct verify_file *one =
		digits ? jaco_strmap_find(&verify->by_digest, digits) : NULL;
	json_auto_t *root = NULL;
	const json_t *entries;

	if (!one || *budget == 0)
		return false;
	if (jaco_str_eq(digits, config->digests.stored))
		return true;
	--*budget;
	root = verify_parse(one);
	entries = json_object_get(root, "manifests");
	for (size_t i = 0; i <= json_array_size(entries); i++) {
		const json_t *next = i < json_array_size(entries) ? json_array_get(entries, i)
								  : json_object_get(root, "config");

		if (verify_leads_to(verify, verify_find_digits(json_object_get(next, "digest")),
				    config, budget))
			return true;
	}
	return false;
}

/* A manifest.json with only the announced image and nothing about it but its files; or NULL. */
static json_t *verify_extract_own(const struct verify *verify, const json_t *manifest)
{
	const json_t *image = json_array_get(manifest, 0);
	const struct verify_file *config =
		verify_find_name(verify, json_object_get(image, "Config"));
	json_t *layers = json_object_get(image, "Layers");
	unsigned budget = MANIFESTS_MAX;

	if (json_array_size(manifest) != 1 || !config ||
	    !jaco_str_starts(verify->only_id, DIGEST) ||
	    !verify_leads_to(verify, verify->only_id + strlen(DIGEST), config, &budget))
		return NULL;
	return json_pack("[{s:s, s:o}]", "Config", config->file->name, "Layers",
			 json_is_array(layers) ? json_copy(layers) : json_array());
}

int verify_make_index(const struct verify *verify, const json_t *manifest, struct verify_index *out,
		      struct jaco_err *err)
{
	json_auto_t *verified =
		verify->only_id ? verify_extract_own(verify, manifest) : json_deep_copy(manifest);

	if (json_array_size(verified) == 0 || json_array_size(verified) > IMAGES_MAX)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the archive does not contain %s%s",
				    verify->only_id ? "image " : "a list of its images",
				    verify->only_id ? verify->only_id : "");
	for (size_t i = 0; i < json_array_size(verified); i++)
		if (verify_image(verify, json_array_get(verified, i), err) < 0)
			return jaco_err_pass(err);
	/* index.json names the same files as the original list, so it is useless after a change */
	out->keeps_oci = !verify->only_id && json_equal(verified, manifest);
	out->manifest = json_incref(verified);
	return 0;
}

void verify_fini(struct verify *verify)
{
	jaco_strmap_fini(&verify->by_name);
	jaco_strmap_fini(&verify->by_digest);
	jaco_strmap_fini(&verify->by_layer);
	jaco_arena_fini(&verify->arena);
}
