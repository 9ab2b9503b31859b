/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/clone.c"

#include "libjaco/wire/records.h"
#include "tests/lib/test.h"

static const struct jaco_service *read_service(struct cli *cli, const char *compose)
{
	static const char jaco[] = "deployment: shop\n";
	struct wire_revision files = {.jaco = {jaco, strlen(jaco)},
				      .compose = {compose, strlen(compose)}};
	struct jaco_findings findings = JACO_FINDINGS_INIT(&cli->arena);
	const struct jaco_manifest *manifest;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_records_manifest(&files, &findings, &manifest, &err), &err);
	return &manifest->services[0];
}

JT_CASE(clone_mounts_an_imported_anonymous_volume_once)
{
	static const char *const keys[] = {"", ", volumes: [/data]"};
	struct cli cli = {.arena = JACO_ARENA_INIT};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++) {
		const char *text = jaco_arena_printf(
			&cli.arena, "services: {db: {image: 'x:1'%s}}\n%s: {db-data: 'db:/data'}\n",
			keys[i], JACO_ANONYMOUS_KEY);
		jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
		struct jaco_err err = JACO_ERR_INIT;
		const struct jaco_service *clone;

		JT_OK(clone_write_compose(&cli, read_service(&cli, text),
					  &(struct wire_bin){text, strlen(text)}, NULL, &out, &err),
		      &err);
		clone = read_service(&cli, jaco_buf_str(&out));
		JT_EQ(clone->n_mounts, 1);
		JT_STR(clone->mounts[0].source, "db-data");
	}
	jaco_arena_fini(&cli.arena);
}

JT_MAIN(JT_RUN(clone_mounts_an_imported_anonymous_volume_once))
