/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "libjaco/engine/json.h"
#include "tests/lib/test.h"

#define MOUNT(options)                                                                             \
	"\"Mounts\": [{\"Type\": \"volume\", \"Target\": \"/www\", \"ReadOnly\": true, "           \
	"\"VolumeOptions\": {" options "}}]"
#define SUBPATH                  "\"Subpath\": \"public\""
#define MADE(is_writable)        "{\"Destination\": \"/www\", \"RW\": " is_writable "}"
#define CONTAINER(host, mounted) "{\"HostConfig\": {" host "}, \"Mounts\": [" mounted "]}"

static const char *compare(const char *request, const char *container)
{
	static struct jaco_err err;

	err = JACO_ERR_INIT;
	(void)engine_json_compare(container, strlen(container), request, &err);
	return err.text;
}

JT_CASE(dropped_part_of_a_mount_is_named)
{
	const char *request = CONTAINER(MOUNT(SUBPATH), "");

	assert_string_equal(compare(request, CONTAINER(MOUNT(SUBPATH), MADE("false"))), "");
	assert_string_equal(compare(request, CONTAINER(MOUNT(""), MADE("false"))),
			    "the engine ignores the subpath of the volume at /www");
	assert_string_equal(compare(request, CONTAINER(MOUNT(SUBPATH), MADE("true"))),
			    "the engine ignores read_only of the mount at /www");
	assert_string_equal(compare(request, CONTAINER("", "")),
			    "the engine ignores the volume at /www");
}

JT_CASE(dropped_limit_is_named)
{
	const char *request = CONTAINER("\"Memory\": 8000000, \"PidsLimit\": -1", "");

	assert_string_equal(compare(request, CONTAINER("\"Memory\": 8000000", "")), "");
	assert_string_equal(compare(request, CONTAINER("\"Memory\": 0", "")),
			    "the engine ignores the limit of memory");
}

JT_MAIN(JT_RUN(dropped_part_of_a_mount_is_named), JT_RUN(dropped_limit_is_named))
