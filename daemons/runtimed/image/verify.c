/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/verify.h"

#include <jansson.h>
#include <string.h>
#include <strings.h>

#include "libjaco/base/str.h"

#define INDEX_MAX (1u << 20)
#define HEX_CHARS 64
#define BLOBS     "blobs/sha256/"

void verify_begin(struct verify *verify, const char *image, const char *id)
{
	*verify = (struct verify){
		.image = image, .id = id, .index = JACO_BUF_BOUND(INDEX_MAX + JACO_TAR_BLOCK)};
}

/* --- names in the index --- */

/* Engines match keys case-insensitively, and fold some non-ASCII letters too. */
static bool verify_is_name_key(const char *key)
{
	for (const char *c = key; *c; c++)
		if ((uint8_t)*c >= 0x80)
			return true;
	return strcasecmp(key, "RepoTags") == 0 || jaco_str_ends(key, ".name");
}

/* The first name in @node that is not @image; NULL: none.  jansson bounds the depth. */
static const char *verify_find_other_name(const json_t *node, const char *image, bool is_name)
{
	const char *key, *other = NULL;
	json_t *value;
	size_t i;

	if (json_is_string(node))
		return is_name && strcmp(json_string_value(node), image) != 0
			       ? json_string_value(node)
			       : NULL;
	json_array_foreach(node, i, value) if (!other) other =
		verify_find_other_name(value, image, is_name);
	json_object_foreach((json_t *)node, key, value) if (!other) other =
		verify_find_other_name(value, image, is_name || verify_is_name_key(key));
	return other;
}

/* True if @root lists only image @id: [{"Config": "HEX.json"}], [{"Config": "blobs/sha256/HEX"}] or
 * {"manifests": [{"digest": ID}]}. */
static bool verify_lists_only(const json_t *root, const char *id)
{
	const json_t *list = json_is_array(root) ? root : json_object_get(root, "manifests");
	const json_t *one = json_array_get(list, 0);
	const char *text = json_string_value(json_is_array(root) ? json_object_get(one, "Config")
								 : json_object_get(one, "digest"));

	return text && json_array_size(list) == 1 && strstr(text, id + strlen("sha256:"));
}

static int verify_check_index(struct verify *verify, struct jaco_err *err)
{
	json_t *root = json_loadb(verify->index.data + JACO_TAR_BLOCK,
				  verify->index.n - JACO_TAR_BLOCK, JSON_REJECT_DUPLICATES, NULL);
	const char *other = verify_find_other_name(root, verify->image, false);

	if (!root)
		jaco_err_set(err, JACO_VALIDATION_FAILED, "%s in the image archive is not valid",
			     verify->tar.head.name);
	else if (other)
		jaco_err_set(err, JACO_PERMISSION_DENIED,
			     "the archive contains image %.200s: only %s may be sent", other,
			     verify->image);
	else
		verify->is_listed |= verify_lists_only(root, verify->id);
	json_decref(root);
	return -(int)err->code;
}

/* --- files --- */

/* True if @text is 64 hex digits followed by @rest. */
static bool verify_is_hex(const char *text, const char *rest)
{
	return strspn(text, "0123456789abcdef") == HEX_CHARS && jaco_str_eq(text + HEX_CHARS, rest);
}

/* Docker before 25 writes a layer that occurs twice in an image as a symlink. */
static bool verify_is_layer_link(const char *name, const char *link)
{
	return verify_is_hex(name, "/layer.tar") && jaco_str_starts(link, "../") &&
	       verify_is_hex(link + strlen("../"), "/layer.tar");
}

/* Decide whether to keep the entry.  Dropped entries are unused, or only for obsolete engines. */
static void verify_classify(struct verify *verify, const char *name, const char *link)
{
	const char *hex = jaco_str_starts(name, BLOBS) ? name + strlen(BLOBS) : name;
	char type = verify->tar.head.type;
	bool is_file = type == '0' || type == '\0';

	verify->is_index =
		is_file && (jaco_str_eq(name, "manifest.json") || jaco_str_eq(name, "index.json"));
	verify->digest[0] = '\0';
	if (hex != name ? verify_is_hex(hex, "")
			: verify_is_hex(hex, ".json") || verify_is_hex(hex, ".tar"))
		(void)jaco_str_format(verify->digest, sizeof(verify->digest), "%.*s", HEX_CHARS,
				      hex);
	verify->is_dropped = !(is_file ? verify->is_index || verify->digest[0] ||
						 verify_is_hex(name, "/layer.tar") ||
						 jaco_str_eq(name, "oci-layout")
				       : type == '2' && verify_is_layer_link(name, link));
}

static int verify_header(struct verify *verify, struct jaco_buf *out, struct jaco_err *err)
{
	struct jaco_tar_head *old = &verify->tar.head, head;
	char name[sizeof(old->name) + 1], link[sizeof(old->link) + 1];
	uint64_t size;

	verify->is_over = old->name[0] == '\0';
	if (verify->is_over)
		return 0;
	if (!jaco_tar_is_sealed(old) || !jaco_tar_number(old->size, sizeof(old->size), &size) ||
	    !jaco_tar_fits(old->size, size))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the image archive cannot be read, or a layer is larger than "
				    "8 GiB");
	(void)jaco_str_format(name, sizeof(name), "%.*s", (int)sizeof(old->name), old->name);
	(void)jaco_str_format(link, sizeof(link), "%.*s", (int)sizeof(old->link), old->link);
	verify_classify(verify, old->prefix[0] ? "" : name, link);
	if (verify->is_index && size > INDEX_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED,
				    "%s in the image archive is larger than %u bytes", name,
				    INDEX_MAX);
	verify->tar.left = old->type == '2' ? 0 : size;
	if (verify->is_dropped)
		return 0;
	head = jaco_tar_head(old->type == '2' ? '2' : '0', 0644, 0, 0, verify->tar.left, 0);
	memcpy(head.name, old->name, sizeof(head.name));
	if (head.type == '2')
		memcpy(head.link, old->link, sizeof(head.link));
	jaco_tar_seal(&head);
	jaco_buf_reset(&verify->index);
	jaco_buf_add(verify->is_index ? &verify->index : out, &head, sizeof(head));
	if (verify->digest[0])
		verify->run = jaco_sha256_begin();
	return 0;
}

static int verify_end_file(struct verify *verify, struct jaco_buf *out, struct jaco_err *err)
{
	static const char zeros[JACO_TAR_BLOCK];
	char digest[JACO_SHA256_TEXT_BYTES];

	if (verify->is_dropped)
		return 0;
	if (verify->run) {
		jaco_sha256_end(verify->run, digest);
		verify->run = NULL;
		if (strcmp(digest, verify->digest) != 0)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "file %s in the image archive does not match its "
					    "checksum",
					    verify->digest);
		verify->has_content |= jaco_str_ends(verify->id, digest);
	}
	if (verify->is_index && verify_check_index(verify, err) < 0)
		return -(int)err->code;
	if (verify->is_index)
		jaco_buf_add(out, verify->index.data, verify->index.n);
	jaco_buf_add(out, zeros, verify->tar.padding);
	return 0;
}

static void verify_add_content(struct verify *verify, const void *data, size_t n,
			       struct jaco_buf *out)
{
	if (verify->is_dropped)
		return;
	jaco_buf_add(verify->is_index ? &verify->index : out, data, n);
	if (verify->run)
		jaco_sha256_add(verify->run, data, n);
}

int verify_feed(struct verify *verify, const void *data, size_t n, struct jaco_buf *out,
		struct jaco_err *err)
{
	const char *at = data;

	for (size_t taken; n > 0 && !verify->is_over; at += taken, n -= taken) {
		enum jaco_tar_part part;

		taken = jaco_tar_take(&verify->tar, at, n, &part);
		if (part == JACO_TAR_CONTENT)
			verify_add_content(verify, at, taken, out);
		else if (part != JACO_TAR_HEAD)
			continue;
		else if (verify_header(verify, out, err) < 0)
			return jaco_err_pass(err);
		if (!verify->is_over && !verify->tar.left && verify_end_file(verify, out, err) < 0)
			return jaco_err_pass(err);
	}
	return 0;
}

int verify_end(struct verify *verify, struct jaco_buf *out, struct jaco_err *err)
{
	static const char zeros[2 * JACO_TAR_BLOCK];

	if (!verify->is_over || !verify->is_listed || !verify->has_content)
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "the archive does not contain image %s", verify->id);
	jaco_buf_add(out, zeros, sizeof(zeros));
	return 0;
}

void verify_fini(struct verify *verify)
{
	jaco_sha256_discard(&verify->run);
	jaco_buf_fini(&verify->index);
}
