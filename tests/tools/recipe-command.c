/* SPDX-License-Identifier: Apache-2.0
 *
 * recipe-command - prints a shell command of the database "db", as a node would run it.
 *
 *   recipe-command dump|configure|load|check|schema JACO-YAML-TEXT COMPOSE-TEXT
 *   recipe-command login|activity JACO-YAML-TEXT COMPOSE-TEXT
 *   recipe-command single postgres|mysql          the script that replaces one database
 *   recipe-command section postgres|mysql NAME    its input, from the dump on standard input */
#include <stdio.h>
#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/recipe/section.h"
#include "libjaco/model/recipe/single.h"

static int print_section(bool is_postgres, const char *name)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	jaco_auto(jaco_section) struct jaco_section section = {.wanted = NULL};
	struct jaco_err err = JACO_ERR_INIT;
	char data[4096];
	size_t n;

	jaco_section_init(&section, is_postgres, name);
	while ((n = fread(data, 1, sizeof(data), stdin)) > 0)
		jaco_section_feed(&section, data, n, &out);
	if (jaco_section_finish(&section, &out, &err) < 0) {
		fprintf(stderr, "%s\n", err.text);
		return 1;
	}
	return fwrite(out.data, 1, out.n, stdout) != out.n;
}

int main(int argc, char **argv)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct jaco_err err = JACO_ERR_INIT;
	const struct jaco_manifest *manifest;
	const struct jaco_service *job;

	if (argc == 3 && strcmp(argv[1], "single") == 0)
		return puts(jaco_single_script(strcmp(argv[2], "postgres") == 0, &arena)) < 0;
	if (argc == 4 && strcmp(argv[1], "section") == 0)
		return print_section(strcmp(argv[2], "postgres") == 0, argv[3]);
	if (argc != 4) {
		fprintf(stderr, "usage: recipe-command dump|configure|load|check|schema JACO-YAML "
				"COMPOSE\n");
		return 2;
	}
	if (jaco_manifest_load(&(struct jaco_document){"jaco.yaml", argv[2], strlen(argv[2])},
			       &(struct jaco_document){"compose.yaml", argv[3], strlen(argv[3])},
			       &findings, &manifest, &err) < 0) {
		fprintf(stderr, "%s\n", err.text);
		return 1;
	}
	job = jaco_manifest_service(manifest, JACO_BACKUP_JOB "db");
	if (!job || !job->backup->recipe) {
		fprintf(stderr, "db has no recipe\n");
		return 1;
	}
	if (strcmp(argv[1], "dump") == 0)
		puts(job->backup->dump);
	else if (strcmp(argv[1], "schema") == 0)
		puts(jaco_recipe_schema(jaco_manifest_service(manifest, "db"), &arena));
	else if (strcmp(argv[1], "login") == 0 || strcmp(argv[1], "activity") == 0)
		puts(jaco_recipe_query(jaco_manifest_service(manifest, "db"),
				       strcmp(argv[1], "login") == 0, &arena));
	else if (strcmp(argv[1], "configure") == 0)
		puts(job->backup->configure ? job->backup->configure : "true");
	else
		puts(strcmp(argv[1], "load") == 0 ? job->backup->load : job->backup->check);
	return 0;
}
