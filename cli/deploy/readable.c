/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/deploy/readable.h"

#include <stdio.h>
#include <string.h>

#include "cli/connect/pick.h"
#include "cli/deploy/mounted.h"
#include "cli/stream/channel.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/recipe/recipe.h"

#define FOREIGN(of, by)                                                                            \
	"would not start: " by " cannot open the files of " of ". Add " by                         \
	" as a new service with its own volume, and load a dump into it"

/* Does the command of @service, or a line of a file that it gets, turn on Redis's AOF? */
static bool readable_has_aof(const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);

	if (!recipe || recipe->script != recipe_redis_sh)
		return false;
	for (size_t i = 0; i < service->command.n; i++)
		jaco_buf_printf(&text, "%s ", service->command.items[i]);
	for (size_t i = 0; i < service->n_files; i++)
		if (service->files[i].content)
			jaco_buf_printf(&text, "\n%.*s", (int)service->files[i].content_bytes,
					(const char *)service->files[i].content);
	return strstr(jaco_buf_str(&text), "--appendonly yes") ||
	       strstr(jaco_buf_str(&text), "\nappendonly yes");
}

static bool readable_has_image(const struct jaco_service *service, const char *end)
{
	char repository[JACO_REGKEY_BYTES];

	return service->image && jaco_imageref_repository(service->image, repository) &&
	       jaco_str_ends(repository, end);
}

static bool readable_is_mariadb(const struct jaco_service *service)
{
	return readable_has_image(service, "/mariadb");
}

static bool readable_is_mysql(const struct jaco_service *service)
{
	return readable_has_image(service, "/mysql");
}

static const struct readable_doubt {
	bool (*is_new)(const struct jaco_service *service);
	const char *path;
	const char *test; /* succeeds in @path if the files would not be read */
	const char *effect;
	const char *cure; /* a command in the container, or NULL */
} doubts[] = {
	{readable_has_aof, "/data",
	 "for f in *.aof */*.manifest; do case $f in temp-*) ;; *) [ ! -s \"$f\" ] || exit; esac; "
	 "done",
	 "would start empty: with appendonly, it ignores its dump, and later overwrites it",
	 "redis-cli config set appendonly yes"},
	{readable_is_mariadb, "/var/lib/mysql", "[ -e mysql.ibd ]", FOREIGN("MySQL 8", "MariaDB"),
	 NULL},
	{readable_is_mysql, "/var/lib/mysql", "[ ! -e mysql.ibd ] && [ -e aria_log_control ]",
	 FOREIGN("MariaDB", "MySQL"), NULL},
};

/* By the name in the files: they lack the engine name of a volume that was moved or restored. */
static bool readable_keeps_data(const struct jaco_service *before, const struct jaco_service *now,
				const char *path)
{
	const struct jaco_mount *old = jaco_recipe_find_mount(before, path);
	const struct jaco_mount *mount = jaco_recipe_find_mount(now, path);

	/* a first volume takes over that of the image */
	return mount && (!old || jaco_str_eq(old->source, mount->source));
}

static bool readable_is_confirmed(struct cli *cli, const char *ref,
				  const struct readable_doubt *doubt)
{
	const char *argv[] = {
		"sh", "-c",
		jaco_arena_printf(&cli->arena, "cd %s && %s && echo +", doubt->path, doubt->test)};
	struct wire_exec_open open = {.command = {argv, JACO_ARRAY_SIZE(argv)}};
	struct jaco_err err = JACO_ERR_INIT;
	struct wire_replica_row row;
	struct channel channel;
	char answer = '\0';

	if (pick_container(cli, ref, false, &row, &err) < 0)
		return false;
	open.node = row.node;
	open.replica = row.id;
	if (channel_open_separate(&channel, cli, &open, &err) >= 0)
		(void)channel_read_some(&channel, &answer, 1, &err);
	channel_close(&channel);
	return answer == '+';
}

/* Why @now would not read its files, and what to do; or NULL. */
static const char *readable_find_obstacle(struct cli *cli, const char *deployment,
					  const struct jaco_service *now)
{
	for (const struct readable_doubt *doubt = doubts; doubt < doubts + JACO_ARRAY_SIZE(doubts);
	     doubt++) {
		const struct jaco_manifest *old =
			!now->job && doubt->is_new(now) ? mounted_deployed(cli, deployment) : NULL;
		const struct jaco_service *before =
			old ? jaco_manifest_service(old, now->name) : NULL;
		const char *ref;

		if (!before || doubt->is_new(before) ||
		    !readable_keeps_data(before, now, doubt->path))
			continue;
		ref = jaco_arena_printf(&cli->arena, "%s/%s", deployment, now->name);
		if (!readable_is_confirmed(cli, ref, doubt))
			continue;
		if (!doubt->cure)
			return jaco_arena_printf(&cli->arena, "%s %s", ref, doubt->effect);
		return jaco_arena_printf(
			&cli->arena,
			"%s %s. First run `jaco exec %s -- %s`, with its password if it has one",
			ref, doubt->effect, ref, doubt->cure);
	}
	return NULL;
}

int readable_check(struct cli *cli, const struct jaco_manifest *manifest, bool only_warns,
		   struct jaco_err *err)
{
	for (size_t i = 0; i < manifest->n_services; i++) {
		const char *obstacle =
			readable_find_obstacle(cli, manifest->deployment, &manifest->services[i]);

		if (obstacle && !only_warns)
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"not applied: %s. To continue anyway, run jaco apply --no-adopt",
				obstacle);
		if (obstacle && !cli->is_quiet && cli->format == CLI_TABLE)
			fprintf(stderr, "warning: %s\n", obstacle);
	}
	return 0;
}
