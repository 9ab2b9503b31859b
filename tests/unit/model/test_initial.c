/* SPDX-License-Identifier: Apache-2.0
 *
 * Which changes of a database's variables cause a warning.  test_changed_settings.py runs the
 * remedies against real servers. */
#include "libjaco/model/recipe/initial.h"

#include "tests/lib/test.h"

static struct jaco_arena arena;

static const struct jaco_manifest *load(const char *image, const char *variables,
					const char *volume, const char *secret)
{
	const char *compose = jaco_arena_printf(
		&arena,
		"services: {db: {image: '%s', environment: {%s}, volumes: ['%s:/data'], "
		"secrets: [s]}}\nvolumes: {a: , b: }\nsecrets: {s: {content: \"%s\"}}\n",
		image, variables, volume, secret);
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	struct jaco_document overlay = {"jaco.yaml", "deployment: d", strlen("deployment: d")};
	struct jaco_document document = {"compose.yaml", compose, strlen(compose)};
	const struct jaco_manifest *manifest = NULL;
	struct jaco_err err = JACO_ERR_INIT;

	if (jaco_manifest_load(&overlay, &document, &findings, &manifest, &err) < 0)
		fail_msg("%s", err.text);
	return manifest;
}

/* "" without a warning. */
static const char *warn(const struct jaco_manifest *before, const struct jaco_manifest *after)
{
	struct jaco_findings findings = JACO_FINDINGS_INIT(&arena);
	const struct jaco_service *db = &after->services[0];
	struct jaco_initial_change found =
		jaco_initial_compare("d", before ? &before->services[0] : NULL, db, &arena);

	if (found.variables)
		jaco_initial_warn(db, &found, JACO_OK, &findings);
	return findings.n ? jaco_finding_text(&findings, &findings.items[0]) : "";
}

static const char *change(const char *image, const char *before, const char *after)
{
	return warn(load(image, before, "a", "x"), load(image, after, "a", "x"));
}

JT_CASE(only_another_value_for_existing_data_is_a_change)
{
	JT_TRUE(strstr(change("postgres", "POSTGRES_PASSWORD: a", "POSTGRES_PASSWORD: b"),
		       "reads POSTGRES_PASSWORD only"));
	JT_STR(change("shop", "POSTGRES_PASSWORD: a", "POSTGRES_PASSWORD: b"), "");
	JT_STR(change("postgres", "", "POSTGRES_PASSWORD: forgotten"), "");
	JT_STR(change("postgres", "", "POSTGRES_USER: postgres, POSTGRES_DB: postgres"), "");
	JT_STR(change("mariadb", "MYSQL_ROOT_PASSWORD: a", "MARIADB_ROOT_PASSWORD: a"), "");
	JT_STR(change("mariadb", "MYSQL_USER: a, MYSQL_PASSWORD: b", ""), "");
	JT_STR(warn(load("postgres", "POSTGRES_PASSWORD: a", "a", "x"),
		    load("postgres", "POSTGRES_PASSWORD: b", "b", "x")),
	       "");
	JT_STR(warn(NULL, load("postgres", "POSTGRES_PASSWORD: a", "a", "x")), "");
	jaco_arena_fini(&arena);
}

JT_CASE(a_secret_is_compared_but_never_shown)
{
	const char *files =
		"POSTGRES_USER_FILE: /run/secrets/s, POSTGRES_PASSWORD_FILE: /run/secrets/s";
	const char *text =
		warn(load("postgres", files, "a", "first"), load("postgres", files, "a", "second"));

	JT_TRUE(strstr(text, "POSTGRES_PASSWORD_FILE") && strstr(text, "psql -U OLD_USER"));
	JT_TRUE(!strstr(text, "first") && !strstr(text, "second"));
	JT_STR(warn(load("postgres", "POSTGRES_PASSWORD: x", "a", "x"),
		    load("postgres", "POSTGRES_PASSWORD_FILE: /run/secrets/s", "a", "x\\n")),
	       "");
	JT_STR(change("postgres", "POSTGRES_PASSWORD: x", "POSTGRES_PASSWORD_FILE: /data/unknown"),
	       "");
	jaco_arena_fini(&arena);
}

JT_CASE(a_name_cannot_add_to_the_command)
{
	const char *text = change("mysql", "MYSQL_USER: '$$(id)', MYSQL_PASSWORD: a",
				  "MYSQL_USER: '$$(id)', MYSQL_PASSWORD: b");

	JT_TRUE(strstr(text, "`jaco exec d/db -- mysql -u USER -p`"));
	jaco_arena_fini(&arena);
}

JT_MAIN(JT_RUN(only_another_value_for_existing_data_is_a_change),
	JT_RUN(a_secret_is_compared_but_never_shown), JT_RUN(a_name_cannot_add_to_the_command))
