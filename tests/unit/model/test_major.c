/* SPDX-License-Identifier: Apache-2.0
 *
 * What the tag and the mounts of a database say.  test_major_upgrade.py converts real data. */
#include "libjaco/model/recipe/major.h"

#include "libjaco/model/manifest/manifest.h"
#include "tests/lib/test.h"

#define OLD_PATH "/var/lib/postgresql/data"
#define NEW_PATH "/var/lib/postgresql"

static struct jaco_arena arena;

static const struct jaco_service *load(const char *image, const char *mounts, const char *variables)
{
	const char *compose = jaco_arena_printf(&arena,
						"services: {db: {image: '%s', volumes: [%s], "
						"environment: {%s}}}\nvolumes: {a: , b: }",
						image, mounts, variables);
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct jaco_document overlay = {"jaco.yaml", "deployment: d", strlen("deployment: d")};
	struct jaco_document document = {"compose.yaml", compose, strlen(compose)};
	const struct jaco_manifest *manifest = NULL;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_manifest_load(&overlay, &document, &findings, &manifest, &err) < 0)
		fail_msg("%s", err.text);
	return jaco_manifest_service(manifest, "db");
}

JT_CASE(only_a_tag_that_names_the_version_counts)
{
	static const struct {
		const char *image;
		uint32_t major;
	} rows[] = {{"postgres:17", 17},
		    {"postgres:9.6.24-alpine", 9},
		    {"postgres:19beta1", 19},
		    {"registry.test:5000/postgres:16.4", 16},
		    {"postgis/postgis:16-3.4", 16},
		    {"pgvector/pgvector:0.8.0-pg17", 17},
		    {"timescale/timescaledb:2.17.2-pg16-oss", 16},
		    {"timescale/timescaledb:2.17.2", 0},
		    {"pgautoupgrade/pgautoupgrade:17-alpine", 0},
		    {"postgres", 0},
		    {"postgres:latest", 0},
		    {"acme/postgres:2026-01-07", 0},
		    {"acme/postgres:14f2a9c", 0},
		    {"acme/db:17", 0},
		    {"mariadb:11", 0}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		if (jaco_major_of_postgres(load(rows[i].image, "'a:" OLD_PATH "'", "")) !=
		    rows[i].major)
			fail_msg("%s", rows[i].image);
	jaco_arena_fini(&arena);
}

static const char *data_target(const char *image, const char *mounts, const char *variables)
{
	return jaco_major_find_data(load(image, mounts, variables))->target;
}

JT_CASE(the_old_mount_moves_only_where_the_image_refuses_it)
{
	JT_STR(data_target("postgres:18", "'a:" OLD_PATH "'", ""), NEW_PATH);
	JT_STR(data_target("postgres:18", "'a:" NEW_PATH "'", ""), NEW_PATH);
	JT_STR(data_target("postgres:17", "'a:" OLD_PATH "'", ""), OLD_PATH);
	JT_STR(data_target("postgres:18", "'a:" OLD_PATH "'", "PGDATA: " OLD_PATH "/pg"), OLD_PATH);
	JT_STR(data_target("acme/postgres:18", "'a:" OLD_PATH "'", ""), OLD_PATH);
	JT_STR(jaco_major_find_data(load("postgres:18", "'a:" OLD_PATH "', 'b:" NEW_PATH "'", ""))
		       ->source,
	       "b");
	jaco_arena_fini(&arena);
}

static const char *one_way(const char *before, const char *after)
{
	const char *version = jaco_major_find_one_way(load(before, "'a:/data'", ""),
						      load(after, "'a:/data'", ""), &arena);

	return version ? version : "";
}

JT_CASE(other_databases_cannot_return_from_a_higher_version)
{
	JT_STR(one_way("mariadb:10.11", "mariadb:11.4-noble"), "11.4");
	JT_STR(one_way("mysql:8.0.39", "mysql:8.4"), "8.4");
	JT_STR(one_way("mysql:8.4.1", "mysql:8.4.2"), "");
	JT_STR(one_way("mongo:7", "mongo:6"), "");
	JT_STR(one_way("mongo:7", "mongo:latest"), "");
	JT_STR(one_way("postgres:15", "postgres:17"), "");
	JT_STR(one_way("nginx:1", "nginx:2"), "");
	jaco_arena_fini(&arena);
}

JT_MAIN(JT_RUN(only_a_tag_that_names_the_version_counts),
	JT_RUN(the_old_mount_moves_only_where_the_image_refuses_it),
	JT_RUN(other_databases_cannot_return_from_a_higher_version))
