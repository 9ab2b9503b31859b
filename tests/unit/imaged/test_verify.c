/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/archive/verify.h"

#include "tests/unit/imaged/image_archives.h"

#define TWO_LAYERS CONFIG(LAYER("A") "," LAYER("B"))
#define BOTH_PATHS PATH("A") "," PATH("B")
#define COMPLETE   BLOB("N"), BLOB("A"), BLOB("B"), MANIFEST("N", BOTH_PATHS)

/* A confined sender and a trusted one get the same answer. */
static enum jaco_code load_as_both(const char *offered, const char *const *files)
{
	enum jaco_code code = LOAD(.only = 'N', .offered = offered, .received = files);

	JT_EQ(LOAD(.offered = offered, .received = files), code);
	return code;
}

JT_CASE(archives_saved_by_engines_are_accepted)
{
	define('N', TWO_LAYERS);
	JT_EQ(load_as_both("", FILES(COMPLETE)), JACO_OK);
	JT_EQ(load_as_both("", FILES(BLOB("N"), BLOB("Z"), BLOB("B"),
				     MANIFEST("N", PATH("Z") "," PATH("B")))),
	      JACO_OK);
	JT_EQ(load_as_both("", FILES("$N.json", "N", "$A.tar", "A", "$C/layer.tar", "B",
				     "manifest.json",
				     "[{\"Config\":\"$N.json\",\"RepoTags\":null,\"Layers\":[\"$A."
				     "tar\",\"$C/layer.tar\"]}]")),
	      JACO_OK);
	define('N', "{\"rootfs\":{\"type\":\"layers\"}}");
	JT_EQ(load_as_both("", FILES(BLOB("N"), "manifest.json",
				     "[{\"Config\":" PATH("N") ",\"Layers\":null}]")),
	      JACO_OK);
}

JT_CASE(file_that_does_not_match_its_name_is_refused)
{
	static const char *const names[] = {"blobs/sha256/$C", "$C.tar", "$C.json"};

	define('N', TWO_LAYERS);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		JT_EQ(load_as_both("", FILES(names[i], "A", COMPLETE)), JACO_VALIDATION_FAILED);
}

JT_CASE(other_content_in_the_place_of_a_layer_is_refused)
{
	define('N', TWO_LAYERS);
	JT_EQ(load_as_both("", FILES(BLOB("N"), BLOB("C"), BLOB("B"),
				     MANIFEST("N", PATH("C") "," PATH("B")))),
	      JACO_VALIDATION_FAILED);
	JT_EQ(load_as_both("A", FILES(BLOB("N"), "$A/layer.tar", "C", BLOB("B"),
				      MANIFEST("N", "\"$A/layer.tar\"," PATH("B")))),
	      JACO_VALIDATION_FAILED);
}

JT_CASE(only_offered_layers_may_be_omitted)
{
	const char *const *top = FILES(BLOB("N"), BLOB("B"), MANIFEST("N", BOTH_PATHS));
	const char *const *base = FILES(BLOB("N"), BLOB("A"), MANIFEST("N", BOTH_PATHS));

	define('N', TWO_LAYERS);
	JT_EQ(load_as_both("A", top), JACO_OK);
	JT_EQ(load_as_both("AB", base), JACO_OK);
	JT_EQ(load_as_both("", top), JACO_IMAGE_NOT_FOUND);
	JT_EQ(load_as_both("C", top), JACO_IMAGE_NOT_FOUND);
	JT_EQ(load_as_both("A", base), JACO_IMAGE_NOT_FOUND);
	JT_EQ(load_as_both("CB", base), JACO_IMAGE_NOT_FOUND);
}

JT_CASE(configuration_with_two_readings_is_refused)
{
	static const char *const configs[] = {
		"{\"rootfs\":{\"diff_ids\":[" LAYER("A") "]},\"RootFS\":{\"diff_ids\":[" LAYER(
			"B") "]}}",
		"{\"rootfs\":{\"diff_ids\":[" LAYER("A") "],\"Diff_IDs\":[" LAYER("B") "]}}",
		"{\"rootfs\":{\"diff_ids\":[" LAYER("A") "],\"diff_id\\u017f\":[" LAYER("B") "]}}",
		"{\"rootfs\":{\"diff_ids\":[" LAYER("B") "],\"diff_ids\":[" LAYER("A") "]}}",
		CONFIG("\"sha256:$A\\u0000\""),
		CONFIG(LAYER("A") "," LAYER("B")),
		CONFIG("1"),
		"{}",
		"{"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(configs); i++) {
		define('N', configs[i]);
		JT_EQ(load_as_both("", FILES(BLOB("N"), BLOB("A"), MANIFEST("N", PATH("A")))),
		      JACO_VALIDATION_FAILED);
	}
}

JT_CASE(malformed_list_of_images_is_refused)
{
	static const char *const manifests[] = {"",
						"[",
						"[]",
						"{}",
						"[1]",
						"[{\"Config\":1,\"Layers\":[]}]",
						"[" IMAGE("N", BOTH_PATHS) ",{}]"};

	define('N', TWO_LAYERS);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(manifests); i++)
		JT_EQ(load_as_both("", FILES(BLOB("N"), BLOB("A"), BLOB("B"), "manifest.json",
					     manifests[i])),
		      JACO_VALIDATION_FAILED);
}

JT_CASE(confined_sender_cannot_tag_or_list_other_images)
{
	define('N', TWO_LAYERS);
	JT_EQ(LOAD(.only = 'N',
		   .received = FILES(
			   BLOB("N"), BLOB("A"), BLOB("B"), "oci-layout", "{}", "index.json",
			   "{\"manifests\":[{\"digest\":" LAYER("C") "}]}", "manifest.json",
			   "[{\"Config\":" PATH("N") ",\"RepoTags\":[\"nginx:latest\"],"
						     "\"Parent\":" LAYER(
							     "C") ",\"Layers\":[" BOTH_PATHS "]}]"),
		   .expected = FILES(COMPLETE)),
	      JACO_OK);
}

JT_CASE(id_of_a_manifest_or_an_index_must_lead_to_the_configuration)
{
	define('N', TWO_LAYERS);
	define('M', "{\"config\":{\"digest\":" LAYER("N") "}}");
	define('O', "{\"manifests\":[{\"digest\":" LAYER("C") "},{\"digest\":" LAYER("M") "}]}");
	JT_EQ(LOAD(.only = 'M', .received = FILES(BLOB("M"), COMPLETE)), JACO_OK);
	JT_EQ(LOAD(.only = 'O', .received = FILES(BLOB("O"), BLOB("M"), COMPLETE)), JACO_OK);
	JT_EQ(LOAD(.only = 'O', .received = FILES(BLOB("O"), COMPLETE)), JACO_VALIDATION_FAILED);
	JT_EQ(LOAD(.only = 'M', .received = FILES(COMPLETE)), JACO_VALIDATION_FAILED);
	JT_EQ(LOAD(.only = 'A', .received = FILES(COMPLETE)), JACO_VALIDATION_FAILED);
}

JT_CASE(only_a_trusted_sender_may_send_several_images)
{
	const char *const *files =
		FILES(BLOB("N"), BLOB("O"), BLOB("A"), BLOB("B"), "manifest.json",
		      "[" IMAGE("N", BOTH_PATHS) "," IMAGE("O", PATH("A")) "]");

	define('N', TWO_LAYERS);
	define('O', CONFIG(LAYER("A")));
	JT_EQ(LOAD(.received = files, .expected = files), JACO_OK);
	JT_EQ(LOAD(.only = 'N', .received = files), JACO_VALIDATION_FAILED);
	define('O', CONFIG(LAYER("C")));
	JT_EQ(LOAD(.received = files), JACO_VALIDATION_FAILED);
}

JT_MAIN(JT_RUN(archives_saved_by_engines_are_accepted),
	JT_RUN(file_that_does_not_match_its_name_is_refused),
	JT_RUN(other_content_in_the_place_of_a_layer_is_refused),
	JT_RUN(only_offered_layers_may_be_omitted),
	JT_RUN(configuration_with_two_readings_is_refused),
	JT_RUN(malformed_list_of_images_is_refused),
	JT_RUN(confined_sender_cannot_tag_or_list_other_images),
	JT_RUN(id_of_a_manifest_or_an_index_must_lead_to_the_configuration),
	JT_RUN(only_a_trusted_sender_may_send_several_images))
