/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/recipe/single.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/recipe/recipe.h"

#define COPY_ID_MAX 39 /* with its prefix and its hash, the name has at most 63 bytes */

static bool single_is_system(const char *recipe, const char *name)
{
	static const char *const postgres[] = {"postgres", "template0", "template1"};
	static const char *const mysql[] = {"mysql", "sys", "information_schema",
					    "performance_schema"};

	return jaco_str_eq(recipe, "postgres")
		       ? jaco_str_is_in(name, postgres, JACO_ARRAY_SIZE(postgres))
		       : jaco_str_is_in(name, mysql, JACO_ARRAY_SIZE(mysql));
}

static bool single_is_printable(const char *name)
{
	for (const char *at = name; *at; at++)
		if ((uint8_t)*at < ' ' || *at == 0x7f)
			return false;
	return *name != '\0';
}

int jaco_single_check(const struct jaco_backup *backup, const struct jaco_service *service,
		      const char *name, struct jaco_err *err)
{
	static const char *const types[] = {"postgres", "mariadb", "mysql"};
	const char *type = backup->recipe;

	if (!single_is_printable(name))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--database needs a name without control characters");
	if (!service || !jaco_str_is_in(type, types, JACO_ARRAY_SIZE(types)))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "--database needs JACO's dump of PostgreSQL, MariaDB or MySQL, "
				    "but %s %s%s",
				    backup->part,
				    type           ? "is "
				    : backup->dump ? "has its own dump command"
						   : "is saved as files",
				    type ? type : "");
	if (single_is_system(type, name))
		return jaco_err_set(err, JACO_VALIDATION_FAILED,
				    "%s is a system database, which cannot be restored alone",
				    name);
	return 0;
}

bool jaco_single_is_copy(const char *id)
{
	return id && jaco_str_starts(id, JACO_SINGLE_COPY) && strlen(id) <= COPY_ID_MAX &&
	       !id[strlen(JACO_SINGLE_COPY) +
		   strspn(id + strlen(JACO_SINGLE_COPY), "0123456789abcdef-")];
}

const char *jaco_single_name_copy(const struct jaco_single *single, struct jaco_arena *arena)
{
	char time[JACO_RFC3339_BYTES];

	jaco_rfc3339_render(time, (int64_t)single->started_ms);
	return jaco_arena_printf(arena, JACO_SINGLE_COPY "%.10s-%.2s%.2s%.2s-%04x", time, time + 11,
				 time + 14, time + 17, (unsigned)(single->id & 0xffff));
}

const char *jaco_single_name_aside(const struct jaco_single *single, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "jaco_load_%" PRIu64 "_%" PRIu64, single->id,
				 single->started_ms / 1000);
}

/* The hash keeps a mistyped command from giving one database the content of another. */
static const char *single_name_on_server(const struct jaco_single *single, const char *id,
					 struct jaco_arena *arena)
{
	uint8_t hash[JACO_SHA256_BYTES];
	char digits[17];

	jaco_sha256(single->database, strlen(single->database), hash);
	jaco_hex_encode(digits, hash, sizeof(digits) / 2);
	return jaco_arena_printf(arena, "jaco-%s-%s", id, digits);
}

const char *jaco_single_read_copy(const char *line, struct jaco_arena *arena)
{
	char *name = jaco_arena_strndup(arena, line, strcspn(line, "\t"));

	if (!jaco_str_starts(name, "jaco-" JACO_SINGLE_COPY))
		return NULL;
	*strrchr(name, '-') = '\0';
	return jaco_single_is_copy(name + strlen("jaco-")) ? name + strlen("jaco-") : NULL;
}

/* A server that recovers from a crash may need as long as one that runs its init scripts. */
struct jaco_strings jaco_single_command(const struct jaco_single *single, const char *step,
					struct jaco_arena *arena)
{
	bool is_postgres = jaco_str_eq(single->recipe, "postgres");
	const char *words[] = {
		"/bin/sh",
		"-c",
		jaco_arena_printf(
			arena, "action=%s own_login= accepted=\n%s%s%s%s%sconnect\nrun_step",
			jaco_str_eq(step, "copies") ? step : "load", recipe_common_sh,
			is_postgres ? recipe_postgres_settings_sh : "",
			is_postgres ? recipe_postgres_sh : recipe_mysql_sh, single_single_sh,
			is_postgres ? single_single_postgres_sh : single_single_mysql_sh),
		"sh",
		step,
		single->database,
		jaco_single_name_aside(single, arena),
		single_name_on_server(single, jaco_single_name_copy(single, arena), arena),
		single->earlier ? single_name_on_server(single, single->earlier, arena) : "",
		single->is_repeated ? "1" : ""};

	return (struct jaco_strings){.items = jaco_arena_memdup(arena, words, sizeof(words)),
				     .n = JACO_ARRAY_SIZE(words)};
}
