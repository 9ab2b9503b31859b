/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/clone.c"

#include "libjaco/wire/records.h"
#include "tests/lib/test.h"

static const struct jaco_manifest *read_manifest(struct cli *cli, const char *compose)
{
	static const char jaco[] = "deployment: shop\n";
	struct wire_revision files = {.jaco = {jaco, strlen(jaco)},
				      .compose = {compose, strlen(compose)}};
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_records_manifest(&files, &findings, &manifest, &err), &err);
	return manifest;
}

static const struct jaco_manifest *make_clone(struct cli *cli, const char *compose,
					      const struct clone_part *parts, size_t n)
{
	struct wire_revision revision = {.compose = {compose, strlen(compose)}};
	struct clone clone = {"copy", &revision, read_manifest(cli, compose), parts, n};
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(clone_write_compose(cli, &clone, &out, &err), &err);
	return read_manifest(cli, jaco_arena_strdup(&cli->arena, jaco_buf_str(&out)));
}

JT_CASE(clone_mounts_an_imported_anonymous_volume_once)
{
	static const char *const keys[] = {"", ", volumes: [/data]"};
	struct cli cli = {.arena = JACO_ARENA_INIT};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++) {
		const char *text = jaco_arena_printf(
			&cli.arena, "services: {db: {image: 'x:1'%s}}\n%s: {db-data: 'db:/data'}\n",
			keys[i], JACO_ANONYMOUS_KEY);
		const struct jaco_service *clone =
			make_clone(&cli, text, &(struct clone_part){"db"}, 1)->services;

		JT_EQ(clone->n_mounts, 1);
		JT_STR(clone->mounts[0].source, "db-data");
	}
	jaco_arena_fini(&cli.arena);
}

JT_CASE(clone_of_an_application_touches_nothing_outside)
{
	static const char text[] =
		"services:\n"
		"  db: {image: 'x:1', container_name: pg, volumes: ['/srv/db:/data']}\n"
		"  updater: {image: 'x:1', volumes: ['/run/docker.sock:/run/docker.sock:ro']}\n"
		"  web: {image: 'x:1', depends_on: [db, updater], network_mode: host,\n"
		"        volumes: ['/srv/files/a:/a']}\n";
	static const struct clone_part parts[] = {{"db"}, {"web", "files", "/srv/files", "/b"}};
	struct cli cli = {.arena = JACO_ARENA_INIT};
	const struct jaco_manifest *clone = make_clone(&cli, text, parts, 2);
	const struct jaco_service *db = &clone->services[0], *web = &clone->services[1];

	JT_EQ(clone->n_services, 2);
	JT_EQ(clone->n_networks, 1);
	JT_TRUE(clone->networks[0].is_internal);
	JT_STR(db->attachments[0].aliases.items[0], "pg");
	JT_EQ(web->n_attachments, 1);
	JT_EQ(web->n_depends_on, 1);
	JT_STR(db->mounts[0].source, "data0");
	JT_STR(web->mounts[0].source, "data1");
	JT_STR(web->mounts[1].source, "files");
	jaco_arena_fini(&cli.arena);
}

JT_MAIN(JT_RUN(clone_mounts_an_imported_anonymous_volume_once),
	JT_RUN(clone_of_an_application_touches_nothing_outside))
