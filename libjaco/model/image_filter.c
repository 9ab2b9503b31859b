/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/image_filter.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"

/* Layers up to this size are always sent.  A nearly empty layer can occur twice in an image but
 * once in the archive, and the receiver may have only the lower occurrence. */
#define SMALL_BYTES 16384

#define DIGEST    "sha256:"
#define BLOBS     "blobs/sha256/"
#define HEX_CHARS 64

/* --- layer names in archives --- */

/* Docker before 25 names a layer's directory by the digest of a JSON document that varies only in
 * the chain ID and the parent's name.  The top layer's document has more fields, so its name is
 * unpredictable; that layer is dropped only with has_all. */
static void image_filter_legacy_name(const char *chain, const char *below, char out[static 65])
{
	static const char empty_config[] =
		"{\"container_config\":{\"Hostname\":\"\",\"Domainname\":\"\",\"User\":\"\","
		"\"AttachStdin\":false,\"AttachStdout\":false,\"AttachStderr\":false,"
		"\"Tty\":false,\"OpenStdin\":false,\"StdinOnce\":false,\"Env\":null,"
		"\"Cmd\":null,\"Image\":\"\",\"Volumes\":null,\"WorkingDir\":\"\","
		"\"Entrypoint\":null,\"OnBuild\":null,\"Labels\":null},"
		"\"created\":\"1970-01-01T00:00:00Z\",\"layer_id\":\"";
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_buf_printf(&text, "%s" DIGEST "%s\"", empty_config, chain);
	if (*below)
		jaco_buf_printf(&text, ",\"parent\":\"" DIGEST "%s\"", below);
	jaco_buf_add_char(&text, '}');
	jaco_sha256_text(text.data, text.n, out);
}

/* Extend the chain ID @chain with @layer (OCI image configuration, "Layer ChainID"). */
static void image_filter_extend_chain(char chain[static 65], const char *layer)
{
	char text[2 * (sizeof(DIGEST) + HEX_CHARS) + 1];

	if (!*chain) {
		(void)jaco_str_copy(chain, 65, layer);
		return;
	}
	(void)jaco_str_format(text, sizeof(text), DIGEST "%s " DIGEST "%s", chain, layer);
	jaco_sha256_text(text, strlen(text), chain);
}

void jaco_image_filter_begin(struct jaco_image_filter *thin, const char *const *layers, size_t n,
			     bool has_all, const struct jaco_image_archive *survey,
			     void (*out)(void *ctx, const void *data, size_t n), void *ctx)
{
	char chain[65] = "";
	const char *below = "";

	*thin = (struct jaco_image_filter){.out = out, .ctx = ctx};
	for (size_t i = 0; i < n && i < JACO_IMAGE_FILTER_MAX; i++) {
		const char *hex = layers[i] + strlen(DIGEST);
		const char *file = survey ? jaco_image_archive_find_layer(survey, layers[i]) : NULL;

		if (!jaco_str_starts(layers[i], DIGEST) || strlen(hex) != HEX_CHARS)
			return;
		image_filter_extend_chain(chain, hex);
		image_filter_legacy_name(chain, below, thin->names[thin->n_names]);
		below = thin->names[thin->n_names++];
		(void)jaco_str_copy(thin->names[thin->n_names++], 65, hex);
		if (file && jaco_str_starts(file, BLOBS))
			(void)jaco_str_copy(thin->names[thin->n_names++], 65, file + strlen(BLOBS));
	}
	thin->has_all = has_all && n > 0 && n <= JACO_IMAGE_FILTER_MAX;
}

/* Layer paths: "HEX/layer.tar"; Docker 25 and later "blobs/sha256/HEX"; Podman "HEX.tar". */
static bool image_filter_is_known_layer(const struct jaco_image_filter *thin, const char *path)
{
	bool is_blob = jaco_str_starts(path, BLOBS);
	const char *hex = is_blob ? path + strlen(BLOBS) : path;
	const char *rest = hex + HEX_CHARS;

	if (strlen(hex) < HEX_CHARS)
		return false;
	if (is_blob ? *rest != '\0'
		    : !jaco_str_eq(rest, "/layer.tar") && !jaco_str_eq(rest, ".tar"))
		return false;
	if (thin->has_all && jaco_str_eq(rest, "/layer.tar"))
		return true;
	for (size_t i = 0; i < thin->n_names; i++)
		if (memcmp(thin->names[i], hex, HEX_CHARS) == 0)
			return true;
	return false;
}

/* --- the archive --- */

/* Docker stamps directories and symlinks to duplicate layers with the export time.  Nothing reads
 * it, and clearing it makes two exports of one image identical. */
static void image_filter_clear_mtime(struct jaco_tar_head *head)
{
	if (head->mtime[0] == '\0')
		return;
	jaco_tar_set(head->mtime, sizeof(head->mtime), 0);
	jaco_tar_seal(head);
}

/* Process a complete header.  An entry that follows an extended header is never dropped. */
static void image_filter_process_header(struct jaco_image_filter *thin)
{
	struct jaco_tar_head *head = &thin->tar.head;
	char type = head->type, path[sizeof(head->name) + 1];
	bool is_file = type == '0' || type == '\0';
	uint64_t size;
	bool is_valid = jaco_tar_number(head->size, sizeof(head->size), &size);

	(void)jaco_str_format(path, sizeof(path), "%.*s", (int)sizeof(head->name), head->name);
	thin->tar.left = is_valid ? size : UINT64_MAX; /* all the rest passes through */
	thin->is_left_out = is_valid && !thin->is_described && is_file && size > SMALL_BYTES &&
			    image_filter_is_known_layer(thin, path);
	if (type == '2' || type == '5')
		image_filter_clear_mtime(head);
	thin->is_described = type == 'x' || type == 'g' || type == 'L' || type == 'K';
	if (thin->is_left_out)
		thin->n_saved += size + -size % JACO_TAR_BLOCK;
	else
		thin->out(thin->ctx, head, sizeof(*head));
}

void jaco_image_filter_feed(struct jaco_image_filter *thin, const void *data, size_t n)
{
	const uint8_t *at = data;

	for (size_t taken; n > 0; at += taken, n -= taken) {
		enum jaco_tar_part part;

		taken = jaco_tar_take(&thin->tar, at, n, &part);
		if (part == JACO_TAR_HEAD)
			image_filter_process_header(thin);
		else if (part != JACO_TAR_PARTIAL_HEAD && !thin->is_left_out)
			thin->out(thin->ctx, at, taken);
	}
}
