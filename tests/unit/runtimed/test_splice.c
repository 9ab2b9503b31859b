/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/image/splice.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define CONFIG(digests)         ("{\"rootfs\":{\"diff_ids\":[" digests "]}}")
#define MANIFEST(config, names) ("[{\"Config\":\"" config "\",\"Layers\":[" names "]}]")

/* Names and contents in turn; a content that starts with ">" makes a symbolic link. */
#define FILES(...) ((const char *const[]){__VA_ARGS__, NULL})

static const char zeros[2 * JACO_TAR_BLOCK];

static void make_archive(const char *const *files, struct jaco_buf *tar)
{
	for (; *files; files += 2) {
		bool is_link = files[1][0] == '>';
		size_t n = is_link ? 0 : strlen(files[1]);
		struct jaco_tar_head head = jaco_tar_head(is_link ? '2' : '0', 0644, 0, 0, n, 0);

		(void)jaco_str_copy(head.name, sizeof(head.name), files[0]);
		jaco_tar_seal(&head);
		jaco_buf_add(tar, &head, sizeof(head));
		jaco_buf_add(tar, files[1], n);
		jaco_buf_add(tar, zeros, -n % JACO_TAR_BLOCK);
	}
	jaco_buf_add(tar, zeros, sizeof(zeros));
}

static bool feed_archive(struct splice *splice, const char *const *files, size_t step,
			 struct jaco_buf *out)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT;

	make_archive(files, &tar);
	for (size_t at = 0; at < tar.n; at += step)
		splice_feed(splice, tar.data + at, JACO_MIN(step, tar.n - at), out);
	return splice_end(splice, out);
}

/* @local is NULL if it must not be needed.  @expected is NULL if the image stays incomplete. */
static void check(const char *const *received, const char *const *local,
		  const char *const *expected)
{
	static const size_t steps[] = {1, 511, 513, 1u << 20};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(steps); i++) {
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT, tar = JACO_BUF_INIT;
		struct splice splice = {.is_local = false};

		JT_EQ(feed_archive(&splice, received, steps[i], &out), local == NULL);
		if (local)
			JT_EQ(feed_archive(&splice, local, steps[i], &out), expected != NULL);
		splice_fini(&splice);
		if (!expected) {
			JT_NULL(out.n ? memmem(out.data, out.n, "manifest.json", 13) : NULL);
			continue;
		}
		make_archive(expected, &tar);
		JT_EQ(out.n, tar.n);
		JT_MEM(out.data, tar.data, tar.n);
	}
}

#define NEW_CONFIG         "new", CONFIG("\"A\",\"B\"")
#define NEW_MANIFEST       "manifest.json", MANIFEST("new", "\"a.gz\",\"b\"")
#define OCI                "index.json", "{\"new\":1}", "oci-layout", "{}"
#define OLD_CONFIG         "old", CONFIG("\"A\"")
#define OLD_MANIFEST(name) "manifest.json", MANIFEST("old", "\"" name "\"")

JT_CASE(same_file_keeps_the_oci_index)
{
	check(FILES(NEW_CONFIG, "b", "top", NEW_MANIFEST, OCI),
	      FILES(OLD_CONFIG, "a.gz", "base", "b", "top", "index.json", "{}",
		    OLD_MANIFEST("a.gz")),
	      FILES(NEW_CONFIG, "b", "top", OLD_CONFIG, "a.gz", "base", OCI, NEW_MANIFEST));
}

JT_CASE(differently_compressed_file_replaces_the_omitted_one)
{
	check(FILES(NEW_CONFIG, "b", "top", NEW_MANIFEST, OCI),
	      FILES(OLD_CONFIG, "a", "base", OLD_MANIFEST("a")),
	      FILES(NEW_CONFIG, "b", "top", OLD_CONFIG, "a", "base", "manifest.json",
		    MANIFEST("new", "\"a\",\"b\"")));
}

JT_CASE(link_to_a_repeated_layer_is_resolved)
{
	check(FILES("new", CONFIG("\"A\",\"A\""), "a.gz", "base", "b", ">", NEW_MANIFEST), NULL,
	      FILES("new", CONFIG("\"A\",\"A\""), "a.gz", "base", "manifest.json",
		    MANIFEST("new", "\"a.gz\",\"a.gz\"")));
}

JT_CASE(other_or_missing_local_layer_is_not_used)
{
	const char *const *received = FILES(NEW_CONFIG, "b", "top", NEW_MANIFEST);

	check(received, FILES("old", CONFIG("\"C\""), "c", "other", OLD_MANIFEST("c")), NULL);
	check(received, FILES(OLD_CONFIG, OLD_MANIFEST("a")), NULL);
}

JT_CASE(malformed_manifest_is_not_passed)
{
	static const char *const manifests[] = {"",
						"[",
						"[]",
						"[{\"Config\":1,\"Layers\":[]}]",
						MANIFEST("new", "1,null"),
						"[{\"Config\":\"new\",\"Layers\":[\"b\"]},{}]"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(manifests); i++)
		check(FILES(NEW_CONFIG, "b", "top", "manifest.json", manifests[i]),
		      FILES(OLD_CONFIG, "a", "base", OLD_MANIFEST("a")), NULL);
}

JT_CASE(many_files_take_bounded_memory)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	static char json[1u << 20] = "";
	struct splice splice = {.is_local = false};

	memset(json, '[', sizeof(json) - 1);
	make_archive(FILES("a", json), &tar);
	for (size_t i = 0; i < 40; i++) {
		splice_feed(&splice, tar.data, tar.n - sizeof(zeros), &out);
		jaco_buf_reset(&out);
	}
	JT_TRUE(splice.received.arena.used_bytes < 18u << 20);
	JT_FALSE(splice_end(&splice, &out));
	splice_fini(&splice);
}

JT_MAIN(JT_RUN(same_file_keeps_the_oci_index),
	JT_RUN(differently_compressed_file_replaces_the_omitted_one),
	JT_RUN(link_to_a_repeated_layer_is_resolved),
	JT_RUN(other_or_missing_local_layer_is_not_used), JT_RUN(malformed_manifest_is_not_passed),
	JT_RUN(many_files_take_bounded_memory))
