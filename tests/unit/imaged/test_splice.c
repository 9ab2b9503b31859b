/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/splice.h"

#include "tests/unit/imaged/image_archives.h"

#define OCI "index.json", "{\"new\":1}", "oci-layout", "{}"

static void define_new_and_old(void)
{
	define('N', CONFIG(LAYER("A") "," LAYER("B")));
	define('O', CONFIG(LAYER("A")));
}

JT_CASE(same_file_keeps_the_oci_index)
{
	define_new_and_old();
	JT_EQ(LOAD(.received =
			   FILES(BLOB("N"), BLOB("B"), MANIFEST("N", PATH("Z") "," PATH("B")), OCI),
		   .local = FILES(BLOB("O"), BLOB("Z"), BLOB("B"), "index.json", "{}",
				  MANIFEST("O", PATH("Z"))),
		   .expected = FILES(BLOB("N"), BLOB("B"), BLOB("O"), BLOB("Z"), OCI,
				     MANIFEST("N", PATH("Z") "," PATH("B")))),
	      JACO_OK);
}

JT_CASE(differently_compressed_file_replaces_the_omitted_one)
{
	define_new_and_old();
	JT_EQ(LOAD(.received =
			   FILES(BLOB("N"), BLOB("B"), MANIFEST("N", PATH("Z") "," PATH("B")), OCI),
		   .local = FILES(BLOB("O"), BLOB("A"), MANIFEST("O", PATH("A"))),
		   .expected = FILES(BLOB("N"), BLOB("B"), BLOB("O"), BLOB("A"),
				     MANIFEST("N", PATH("A") "," PATH("B")))),
	      JACO_OK);
}

JT_CASE(link_to_a_repeated_layer_is_resolved)
{
	define('N', CONFIG(LAYER("A") "," LAYER("A")));
	JT_EQ(LOAD(.received = FILES(BLOB("N"), "$B/layer.tar", "A", "2:$C/layer.tar", "",
				     MANIFEST("N", "\"$B/layer.tar\",\"$C/layer.tar\"")),
		   .expected = FILES(BLOB("N"), "$B/layer.tar", "A",
				     MANIFEST("N", "\"$B/layer.tar\",\"$B/layer.tar\""))),
	      JACO_OK);
}

JT_CASE(false_or_missing_local_layer_is_not_used)
{
	const char *const *received =
		FILES(BLOB("N"), BLOB("B"), MANIFEST("N", PATH("A") "," PATH("B")));

	define_new_and_old();
	JT_EQ(LOAD(.received = received,
		   .local = FILES(BLOB("O"), BLOB("C"), MANIFEST("O", PATH("C")))),
	      JACO_IMAGE_NOT_FOUND);
	JT_EQ(LOAD(.received = received, .local = FILES(BLOB("O"), MANIFEST("O", PATH("A")))),
	      JACO_IMAGE_NOT_FOUND);
}

JT_CASE(engine_gets_only_content_and_the_checked_index)
{
	define_new_and_old();
	JT_EQ(LOAD(.only = 'O',
		   .received = FILES("repositories", "{\"nginx\":{\"latest\":\"0\"}}",
				     "2:manifest.json", "", "1:manifest.json", "",
				     "./manifest.json", "[{\"RepoTags\":[\"nginx:latest\"]}]",
				     "x:pax", "22 path=manifest.json\n", "5:blobs/", "", "$A/json",
				     "{}", BLOB("O"), BLOB("A"), MANIFEST("O", PATH("A"))),
		   .expected = FILES(BLOB("O"), BLOB("A"), MANIFEST("O", PATH("A")))),
	      JACO_OK);
}

JT_CASE(second_file_of_a_name_does_not_replace_the_verified_one)
{
	define_new_and_old();
	JT_EQ(LOAD(.received = FILES(BLOB("O"), "$C/layer.tar", "A", "$C/layer.tar", "B",
				     MANIFEST("O", "\"$C/layer.tar\"")),
		   .expected = FILES(BLOB("O"), "$C/layer.tar", "A",
				     MANIFEST("O", "\"$C/layer.tar\""))),
	      JACO_OK);
}

JT_CASE(truncated_archive_is_refused)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	struct splice splice = {.is_local = false};
	struct jaco_err err = JACO_ERR_INIT;

	define_new_and_old();
	make_archive(FILES(BLOB("O"), MANIFEST("O", PATH("A")), BLOB("A")), &tar);
	JT_EQ(splice_feed(&splice, tar.data, tar.n - sizeof(zeros) - 1, &out, &err), 0);
	JT_EQ(splice_end(&splice, &out, &err), -JACO_VALIDATION_FAILED);
	splice_fini(&splice);
}

JT_CASE(layer_of_8_gib_keeps_its_size)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	struct splice splice = {.is_local = false};
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_tar_head head;
	uint64_t size;

	define_new_and_old();
	make_archive(FILES("x:pax", "19 size=9000000001\n", "$A/layer.tar", ""), &tar);
	JT_EQ(splice_feed(&splice, tar.data, tar.n, &out, &err), 0);
	splice_fini(&splice);
	memcpy(&head, out.data, sizeof(head));
	JT_TRUE(jaco_tar_is_sealed(&head) && jaco_tar_number(head.size, sizeof(head.size), &size) &&
		size == 9000000001);
	JT_EQ(out.n, sizeof(head) + sizeof(zeros));
}

JT_CASE(many_files_take_bounded_memory)
{
	jaco_auto(jaco_buf) struct jaco_buf tar = JACO_BUF_INIT, out = JACO_BUF_INIT;
	static char json[1u << 20] = "";
	struct splice splice = {.is_local = false};
	struct jaco_err err = JACO_ERR_INIT;

	memset(json, '[', sizeof(json) - 1);
	make_archive(FILES("name", json), &tar);
	for (size_t i = 0; i < 40; i++)
		JT_EQ(splice_feed(&splice, tar.data, tar.n - sizeof(zeros), &out, &err), 0);
	JT_TRUE(splice.received.arena.used_bytes < 18u << 20);
	JT_EQ(splice_end(&splice, &out, &err), -JACO_VALIDATION_FAILED);
	splice_fini(&splice);
}

JT_MAIN(JT_RUN(same_file_keeps_the_oci_index),
	JT_RUN(differently_compressed_file_replaces_the_omitted_one),
	JT_RUN(link_to_a_repeated_layer_is_resolved),
	JT_RUN(false_or_missing_local_layer_is_not_used),
	JT_RUN(engine_gets_only_content_and_the_checked_index),
	JT_RUN(second_file_of_a_name_does_not_replace_the_verified_one),
	JT_RUN(truncated_archive_is_refused), JT_RUN(layer_of_8_gib_keeps_its_size),
	JT_RUN(many_files_take_bounded_memory))
