/* SPDX-License-Identifier: Apache-2.0
 *
 * Which differences between containers of docker compose and files are errors. */
#include "cli/import/import_compare.h"

#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

#define DB                                                                                         \
	"{'Name': '/shop_db_1', 'Image': 'sha256:11', 'State': {'Status': 'running'},"             \
	" 'Config': {'Image': 'db:1', 'Env': ['PATH=/bin', 'MODE=a'],"                             \
	"  'Labels': {'com.docker.compose.service': 'db', 'com.docker.compose.oneoff': 'False'}}," \
	" 'Mounts': [{'Type': 'volume', 'Name': 'shop_data', 'Destination': '/data'}]}"

static const char files[] = "services:\n"
			    "  db:\n"
			    "    image: docker.io/library/db:1\n"
			    "    environment: {MODE: %s}\n"
			    "    volumes: [\"data:%s\"]\n"
			    "%s"
			    "volumes: {data: {%s}}\n";

/* With ' for ". */
static json_t *read_json(const char *text)
{
	char *quoted = strdup(text);
	json_t *json;

	for (char *at = quoted; *at; at++)
		*at = *at == '\'' ? '"' : *at;
	json = json_loads(quoted, 0, NULL);
	free(quoted);
	JT_NOT_NULL(json);
	return json;
}

/* @expected  part of the only difference; NULL: there is none */
static void check(const char *containers, const char *mode, const char *target, const char *more,
		  const char *volume, const char *expected)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	const char *compose = jaco_arena_printf(&arena, files, mode, target, more, volume);
	struct jaco_document jaco = {"jaco.yaml", "deployment: shop\n", 17};
	struct jaco_document document = {"compose.yaml", compose, strlen(compose)};
	json_t *list = read_json(containers);
	struct import_project project = {.engine = "true", .name = "shop", .containers = list};
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_manifest_load(&jaco, &document, &findings, &manifest, &err), &err);
	findings = (struct jaco_findings)JACO_FINDINGS_INIT(&arena);
	import_compare(&project, manifest, &findings);
	JT_EQ(findings.n_errors, expected ? 1 : 0);
	if (expected && !strstr(findings.items[0].message, expected))
		fail_msg("\"%s\" in \"%s\"", expected, findings.items[0].message);
	json_decref(list);
}

JT_CASE(files_that_match_the_containers_are_accepted)
{
	check("[" DB "]", "a", "/data", "", "", NULL);
}

JT_CASE(different_or_missing_volume_is_reported)
{
	check("[" DB "]", "a", "/data", "", "name: other",
	      "has shop_data, but the files specify other");
	check("[{'Name': 'x', 'Config': {'Image': 'db:1', 'Env': ['MODE=a'],"
	      " 'Labels': {'com.docker.compose.service': 'db'}}}]",
	      "a", "/data", "", "", "has nothing, but the files specify shop_data");
}

JT_CASE(different_variable_is_reported_without_its_value)
{
	check("[" DB "]", "b", "/data", "", "", "in the container: MODE");
	check("[{'Name': 'x', 'Config': {'Image': 'db:1', 'Env': ['MODE=a', 'KEY=secret'],"
	      " 'Labels': {'com.docker.compose.service': 'db'}},"
	      " 'Mounts': [{'Type': 'volume', 'Name': 'shop_data', 'Destination': '/data'}]}]",
	      "a", "/data", "", "", "in the container: KEY");
}

JT_CASE(different_image_is_reported)
{
	check("[{'Name': 'x', 'Config': {'Image': 'db:2', 'Env': ['MODE=a'],"
	      " 'Labels': {'com.docker.compose.service': 'db'}},"
	      " 'Mounts': [{'Type': 'volume', 'Name': 'shop_data', 'Destination': '/data'}]}]",
	      "a", "/data", "", "", "runs db:2, but the files specify docker.io/library/db:1");
}

JT_CASE(missing_or_extra_service_is_reported)
{
	check("[" DB "]", "a", "/data", "  web: {image: web}\n", "", "no container for it");
	check("[" DB
	      ", {'Name': 'old', 'Config': {'Labels': {'com.docker.compose.service': 'old'}}}]",
	      "a", "/data", "", "", "service old of container old is missing");
	check("[" DB ", {'Name': 'run', 'State': {'Status': 'running'}, 'Config': {'Labels':"
	      " {'com.docker.compose.service': 'db', 'com.docker.compose.oneoff': 'True'}}}]",
	      "a", "/data", "", "", "docker compose run");
}

JT_MAIN(JT_RUN(files_that_match_the_containers_are_accepted),
	JT_RUN(different_or_missing_volume_is_reported),
	JT_RUN(different_variable_is_reported_without_its_value),
	JT_RUN(different_image_is_reported), JT_RUN(missing_or_extra_service_is_reported))
