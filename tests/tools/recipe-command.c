/* SPDX-License-Identifier: Apache-2.0
 *
 * recipe-command - prints a shell command of the database "db", as a node would run it.
 *
 *   recipe-command dump|configure|load|check|schema JACO-YAML-TEXT COMPOSE-TEXT */
#include <stdio.h>
#include <string.h>

#include "libjaco/base/auto.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/model/recipe/recipe.h"

int main(int argc, char **argv)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct jaco_err err = JACO_ERR_INIT;
	const struct jaco_manifest *manifest;
	const struct jaco_service *job;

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
	else if (strcmp(argv[1], "configure") == 0)
		puts(job->backup->configure ? job->backup->configure : "true");
	else
		puts(strcmp(argv[1], "load") == 0 ? job->backup->load : job->backup->check);
	return 0;
}
