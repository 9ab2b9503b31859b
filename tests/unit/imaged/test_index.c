/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/registry/index.h"

#include <string.h>

#include "tests/lib/test.h"

#define ENTRY(digest, arch, variant)                                                               \
	"{\"digest\":\"" digest "\",\"platform\":{\"os\":\"linux\",\"architecture\":\"" arch       \
	"\",\"variant\":\"" variant "\"}}"
#define AMD(digest)    ENTRY(digest, "amd64", "")
#define ARM(digest)    ENTRY(digest, "arm64", "v8")
#define INDEX(entries) "{\"manifests\":[" entries "]}"
#define BOTH           "linux/amd64 linux/arm64"

static bool is_update(const char *now, const char *next, const char *platforms)
{
	return index_is_update(&(struct index_document){"now", now, strlen(now)},
			       &(struct index_document){"next", next, strlen(next)}, platforms);
}

JT_CASE(only_platforms_in_use_count)
{
	const char *now = INDEX(AMD("a") "," ARM("b")), *next = INDEX(ARM("c") "," AMD("a"));

	JT_TRUE(!is_update(now, next, "linux/amd64"));
	JT_TRUE(is_update(now, next, "linux/arm64"));
	JT_TRUE(is_update(now, next, BOTH));
	JT_TRUE(!is_update(INDEX(AMD("a")), next, "linux/amd64"));
}

JT_CASE(variant_selects_the_entry)
{
	const char *now = INDEX(ENTRY("a", "arm", "v6") "," ENTRY("b", "arm", "v7") "," ARM("d"));
	const char *next = INDEX(ENTRY("c", "arm", "v6") "," ENTRY("b", "arm", "v7") "," ARM("d"));

	JT_TRUE(!is_update(now, next, "linux/arm/v7 linux/arm64"));
	JT_TRUE(is_update(now, next, "linux/arm"));
}

JT_CASE(release_that_lacks_a_platform_is_no_update)
{
	JT_TRUE(!is_update(INDEX(AMD("a") "," ARM("b")), INDEX(AMD("c")), BOTH));
}

JT_CASE(single_image_is_compared_by_its_own_digest)
{
	JT_TRUE(!is_update("{}", INDEX(AMD("now") "," ARM("b")), "linux/amd64"));
	JT_TRUE(is_update("{}", INDEX(AMD("a")), "linux/amd64"));
	JT_TRUE(is_update("{}", "{}", "linux/amd64"));
}

JT_CASE(unreadable_or_unlisted_image_is_an_update)
{
	JT_TRUE(is_update("<html>", INDEX(AMD("now")), "linux/amd64"));
	JT_TRUE(is_update(INDEX(AMD("a")), INDEX(AMD("b")), "linux/arm64"));
}

JT_MAIN(JT_RUN(only_platforms_in_use_count), JT_RUN(variant_selects_the_entry),
	JT_RUN(release_that_lacks_a_platform_is_no_update),
	JT_RUN(single_image_is_compared_by_its_own_digest),
	JT_RUN(unreadable_or_unlisted_image_is_an_update))
