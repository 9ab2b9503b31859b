/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/image_filter.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "tests/lib/test.h"

/* Of an image that was built with Docker 20.10. */
static const char *const layers[] = {
	"sha256:856bedd79a2057b59267fb4c5f78d81e05470e4643af91ee0faa1c9da7cdd0ba",
	"sha256:387f4661cd1061d2549254cef0a44e7bce516c7c3cc479244d1754a4cf9e054a",
};
#define OLD_0 "3068e75e92a462cf4751e27889192c1243d415f0e609d715c056b363795bd2b8"
#define OLD_1 "58529fe4cd1c6fe01c07c2144c48a05aad1c53799966afcc296d2cefbbd7f58c"
#define OLD_2 "72ee2f0f4b9ab9f7b86fce047826075ea8c15224287a6dbf4fcd6d9750b69e7b"

static void add_entry(struct jaco_buf *tar, const char *path, char type, const char *content)
{
	char head[512] = "", rest[512] = "";
	size_t n = strlen(content);

	(void)jaco_str_format(head, 100, "%s", path);
	(void)jaco_str_format(head + 124, 12, "%011zo", n);
	head[156] = type;
	jaco_buf_add(tar, head, sizeof(head));
	if (n == 0)
		return;
	jaco_buf_add(tar, content, n);
	jaco_buf_add(tar, rest, sizeof(rest) - n);
}

#define LARGE       20000 /* bytes, and so many with the rest of the last block: */
#define LARGE_ENTRY (512 + 20480)

static void add_large(struct jaco_buf *tar, const char *path)
{
	static const char rest[LARGE_ENTRY - 512];

	add_entry(tar, path, '0', "");
	(void)jaco_str_format(tar->data + tar->n - 512 + 124, 12, "%011o", LARGE);
	jaco_buf_add(tar, rest, sizeof(rest));
}

static void take(void *ctx, const void *data, size_t n)
{
	jaco_buf_add(ctx, data, n);
}

/* Cut into pieces of @part bytes. */
static void feed_to(const struct jaco_buf *tar, size_t part, bool has_all, struct jaco_buf *out,
		    uint64_t *out_saved)
{
	struct jaco_image_filter thin;

	jaco_image_filter_begin(&thin, layers, JACO_ARRAY_SIZE(layers), has_all, NULL, take, out);
	for (size_t at = 0; at < tar->n; at += part)
		jaco_image_filter_feed(&thin, tar->data + at, JACO_MIN(part, tar->n - at));
	*out_saved = thin.n_saved;
}

static void feed(const struct jaco_buf *tar, size_t part, struct jaco_buf *out, uint64_t *out_saved)
{
	feed_to(tar, part, false, out, out_saved);
}

static void check(const char *first, const char *second, const char *third)
{
	static const size_t parts[] = {1, 511, 512, 700, 100000};
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, thin = JACO_BUF_INIT;
	static const char end[1024];
	uint64_t saved;

	add_large(&tar, first);
	add_large(&tar, second);
	add_entry(&tar, third, '0', "new");
	add_entry(&tar, "manifest.json", '0', "[]");
	jaco_buf_add(&tar, end, sizeof(end));
	add_entry(&thin, third, '0', "new");
	add_entry(&thin, "manifest.json", '0', "[]");
	jaco_buf_add(&thin, end, sizeof(end));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(parts); i++) {
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

		feed(&tar, parts[i], &out, &saved);
		JT_EQ(out.n, thin.n);
		JT_TRUE(memcmp(out.data, thin.data, thin.n) == 0);
		JT_EQ(saved, 2 * (LARGE_ENTRY - 512));
	}
}

JT_CASE(existing_layers_are_omitted_in_every_archive_layout)
{
	const char *a = layers[0] + strlen("sha256:"), *b = layers[1] + strlen("sha256:");
	char first[100], second[100];

	check(OLD_0 "/layer.tar", OLD_1 "/layer.tar", OLD_2 "/layer.tar");
	(void)jaco_str_format(first, sizeof(first), "blobs/sha256/%s", a);
	(void)jaco_str_format(second, sizeof(second), "blobs/sha256/%s", b);
	check(first, second, "blobs/sha256/" OLD_2);
	(void)jaco_str_format(first, sizeof(first), "%s.tar", a);
	(void)jaco_str_format(second, sizeof(second), "%s.tar", b);
	check(first, second, OLD_2 ".tar");
}

JT_CASE(unrecognized_entries_pass_unchanged)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	uint64_t saved;

	add_entry(&tar, OLD_0 "/layer.tar", '2', ""); /* a link */
	add_entry(&tar, "x", 'x', "path=another\n");  /* describes the next */
	add_large(&tar, OLD_0 "/layer.tar");
	add_large(&tar, OLD_0 "/layer.tar.json");
	add_entry(&tar, "large", '0', "");
	memset(tar.data + tar.n - 512 + 124, 0x80, 12); /* a size that is no number */
	add_large(&tar, OLD_0 "/layer.tar");
	feed(&tar, 600, &out, &saved);
	JT_EQ(out.n, tar.n);
	JT_TRUE(memcmp(out.data, tar.data, tar.n) == 0);
	JT_EQ(saved, 0);
}

/* Where only the configuration is new, the uppermost layer has a name that was never seen. */
JT_CASE(receiver_with_all_layers_gets_only_metadata)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	uint64_t saved;

	add_large(&tar, OLD_0 "/layer.tar");
	add_large(&tar, OLD_2 "/layer.tar");
	add_entry(&tar, "manifest.json", '0', "[]");
	feed_to(&tar, 600, true, &out, &saved);
	JT_EQ(out.n, 1024);
	JT_EQ(saved, 2 * (LARGE_ENTRY - 512));
}

/* Of "WORKDIR /", twice in many an image: the second is a link to the first, or has no file. */
JT_CASE(possibly_duplicated_layer_is_sent)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	uint64_t saved;

	add_entry(&tar, OLD_1 "/layer.tar", '0', "no file");
	add_entry(&tar, OLD_2 "/layer.tar", '2', "");
	feed(&tar, 600, &out, &saved);
	JT_EQ(out.n, tar.n);
	JT_EQ(saved, 0);
}

/* Docker gives links and directories the time at which it writes them. */
JT_CASE(archive_timestamps_are_zeroed)
{
	jaco_auto(jaco_buf) struct jaco_buf first = JACO_BUF_INIT, second = JACO_BUF_INIT;
	static const char *const times[] = {"14731530000", "14731534567"};
	struct jaco_buf *out[] = {&first, &second};
	uint64_t saved;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(times); i++) {
		jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT;

		add_entry(&tar, "blobs/", '5', "");
		add_entry(&tar, OLD_2 "/layer.tar", '2', "");
		for (size_t at = 0; at < tar.n; at += 512)
			(void)jaco_str_format(tar.data + at + 136, 12, "%s", times[i]);
		feed(&tar, 512, out[i], &saved);
		JT_EQ(out[i]->n, tar.n);
	}
	JT_TRUE(memcmp(first.data, second.data, first.n) == 0);
	JT_STR(first.data + 136, "00000000000");
}

/* The containerd store names the file after its compressed content. */
JT_CASE(compressed_layer_is_omitted_after_a_survey)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	jaco_auto(jaco_image_archive) struct jaco_image_archive survey = {.file = NULL};
	static const char end[1024];
	struct jaco_image_filter thin;
	char config[200];

	(void)jaco_str_format(config, sizeof(config),
			      "{\"rootfs\": {\"diff_ids\": [\"%s\", \"sha256:new\"]}}", layers[0]);
	add_entry(&tar, "config", '0', config);
	add_large(&tar, "blobs/sha256/" OLD_1);
	add_large(&tar, "blobs/sha256/" OLD_2);
	add_entry(&tar, "manifest.json", '0',
		  "[{\"Config\": \"config\", \"Layers\": [\"blobs/sha256/" OLD_2
		  "\", \"blobs/sha256/" OLD_1 "\"]}]");
	jaco_buf_add(&tar, end, sizeof(end));
	jaco_image_archive_feed(&survey, tar.data, tar.n);
	jaco_image_archive_end(&survey);
	JT_FALSE(jaco_image_archive_lacks_layer(&survey));
	jaco_image_filter_begin(&thin, layers, 1, false, &survey, take, &out);
	jaco_image_filter_feed(&thin, tar.data, tar.n);
	JT_EQ(out.n, tar.n - LARGE_ENTRY);
	JT_STR(out.data + 1024, "blobs/sha256/" OLD_1);
}

JT_MAIN(JT_RUN(archive_timestamps_are_zeroed), JT_RUN(possibly_duplicated_layer_is_sent),
	JT_RUN(compressed_layer_is_omitted_after_a_survey),
	JT_RUN(existing_layers_are_omitted_in_every_archive_layout),
	JT_RUN(unrecognized_entries_pass_unchanged),
	JT_RUN(receiver_with_all_layers_gets_only_metadata))
