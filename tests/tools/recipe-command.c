/* SPDX-License-Identifier: Apache-2.0
 *
 * recipe-command - prints a shell command of the database "db", as a node would run it.
 *
 *   recipe-command dump|configure|load|check|schema JACO-YAML-TEXT COMPOSE-TEXT
 *   recipe-command login|activity JACO-YAML-TEXT COMPOSE-TEXT
 *   recipe-command single RECIPE STEP NAME ID EARLIER REPEATED
 *   recipe-command aside RECIPE NAME ID
 *
 * The last two are for the operation ID on the database NAME.  One prints the words of a step of
 * single.sh, each with a zero byte.  The other makes the input of its load from a dump. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/recipe/aside.h"
#include "libjaco/model/recipe/recipe.h"
#include "libjaco/model/recipe/single.h"

static struct jaco_single read_single(const char *recipe, const char *name, const char *id)
{
	return (struct jaco_single){
		.recipe = recipe, .database = name, .id = strtoul(id, NULL, 10)};
}

static int print_step(char **argv, struct jaco_arena *arena)
{
	struct jaco_single single = read_single(argv[0], argv[2], argv[3]);
	struct jaco_strings words;

	single.earlier = *argv[4] ? argv[4] : NULL;
	single.is_repeated = *argv[5];
	words = jaco_single_command(&single, argv[1], arena);
	for (size_t i = 0; i < words.n; i++)
		printf("%s%c", words.items[i], 0);
	return 0;
}

static int print_aside(char **argv, struct jaco_arena *arena)
{
	struct jaco_single single = read_single(argv[0], argv[1], argv[2]);
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;
	jaco_auto(jaco_aside) struct jaco_aside aside = {};
	struct jaco_err err = JACO_ERR_INIT;
	char data[4096];
	size_t n;

	jaco_aside_init(&aside, strcmp(single.recipe, "postgres") == 0, single.database,
			jaco_single_name_aside(&single, arena));
	while ((n = fread(data, 1, sizeof(data), stdin)) > 0)
		jaco_aside_feed(&aside, data, n, &out);
	if (jaco_aside_finish(&aside, &out, &err) < 0) {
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

	if (argc == 8 && strcmp(argv[1], "single") == 0)
		return print_step(argv + 2, &arena);
	if (argc == 5 && strcmp(argv[1], "aside") == 0)
		return print_aside(argv + 2, &arena);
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
