/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/data/database_files.h"

#include <string.h>

#include "daemons/deployd/admission/data/colocate.h"
#include "daemons/deployd/admission/guard.h"
#include "daemons/deployd/admission/looks.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/sources.h"
#include "libjaco/model/recipe/recipe.h"

#define FOREIGN(of, by)                                                                            \
	"would not start: " by " cannot open the files of " of ". Add " by                         \
	" as a new service with its own volume, and load a dump into it"

#define IGNORED " start empty: with appendonly, it ignores its dump, and later overwrites it"

static bool database_is_redis(const struct jaco_service *service)
{
	const struct jaco_recipe *recipe = jaco_recipe_find(service);

	return recipe && recipe->script == recipe_redis_sh;
}

/* Does the command of @service, or a line of a file that it gets, turn on Redis's AOF? */
static bool database_has_aof(const struct jaco_service *service)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);

	if (!database_is_redis(service))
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

static bool database_has_image(const struct jaco_service *service, const char *end)
{
	char repository[JACO_REGKEY_BYTES];

	return service->image && jaco_imageref_repository(service->image, repository) &&
	       jaco_str_ends(repository, end);
}

static bool database_is_mariadb(const struct jaco_service *service)
{
	return database_has_image(service, "/mariadb");
}

static bool database_is_mysql(const struct jaco_service *service)
{
	return database_has_image(service, "/mysql");
}

bool database_files_are_behind(const struct apply *apply, const struct jaco_service *service)
{
	const char *prefix = jaco_copies_replicas(&apply->copies, service->name);
	const struct wire_obs_gen *seen;

	if (!database_is_redis(service))
		return false;
	JACO_VIEW_FOREACH_RECORD(apply->facts->view, prefix, wire_replica, replica)
		if (jaco_copies_find_container(apply->facts->view, replica, &seen) && seen &&
		    (seen->state == JACO_REPLICA_RUNNING || seen->state == JACO_REPLICA_DEGRADED))
			return true;
	return false;
}

/* A service, and the files that it gets from @before. */
struct database_change {
	struct apply *apply;
	const struct jaco_service *before, *now;
	struct looks_spot spot;
};

static enum jaco_content database_find(const struct database_change *change, const char *pattern)
{
	struct looks_spot spot = change->spot;

	spot.pattern = pattern;
	return looks_find(change->apply, spot);
}

/* Since version 7, the AOF is a directory with a manifest. */
static int database_check_redis(const struct database_change *change, struct jaco_err *err)
{
	struct apply *apply = change->apply;
	enum jaco_content any = database_find(change, NULL), aof = database_find(change, "*.aof");
	enum jaco_content manifest = database_find(change, "*/*.manifest");
	bool is_sure = aof == JACO_CONTENT_EMPTY && manifest == JACO_CONTENT_EMPTY;
	bool is_running = database_files_are_behind(apply, change->before);

	if (looks_are_pending(apply) || aof == JACO_CONTENT_FILLED ||
	    manifest == JACO_CONTENT_FILLED || any == JACO_CONTENT_MISSING ||
	    (any == JACO_CONTENT_EMPTY && !is_running))
		return 0;
	jaco_err_set(err, JACO_CONFLICT,
		     "%s/%s %s. First %srun `jaco exec %s/%s -- redis-cli config set appendonly "
		     "yes`, with its password if it has one",
		     apply->old.name, change->now->name,
		     is_sure ? "would" IGNORED
			     : "may" IGNORED ". Its node cannot tell whether it has an AOF",
		     is_running ? "" : "start it without appendonly, and ", apply->old.name,
		     change->before->name);
	return guard_judge(apply, is_sure ? GUARD_OVERWRITTEN : GUARD_UNSEEN, err);
}

static int database_check_mysql(const struct database_change *change, struct jaco_err *err)
{
	enum jaco_content mysql = database_find(change, "mysql.ibd");
	bool is_mariadb = database_is_mariadb(change->now);

	if (is_mariadb ? mysql != JACO_CONTENT_FILLED
		       : database_find(change, "aria_log_control") != JACO_CONTENT_FILLED ||
				 mysql != JACO_CONTENT_EMPTY)
		return 0;
	jaco_err_set(err, JACO_CONFLICT, "%s/%s %s", change->apply->old.name, change->now->name,
		     is_mariadb ? FOREIGN("MySQL 8", "MariaDB") : FOREIGN("MariaDB", "MySQL"));
	return guard_judge(change->apply, GUARD_FOREIGN, err);
}

static const struct database_doubt {
	bool (*is_new)(const struct jaco_service *service);
	const char *path;
	int (*check)(const struct database_change *change, struct jaco_err *err);
} doubts[] = {
	{database_has_aof, "/data", database_check_redis},
	{database_is_mariadb, "/var/lib/mysql", database_check_mysql},
	{database_is_mysql, "/var/lib/mysql", database_check_mysql},
};

/* Find the service that has written what @change->now gets at @path, also under another name. */
static bool database_read_change(struct database_change *change, const char *path)
{
	const struct apply *apply = change->apply;
	const struct jaco_mount *mount = jaco_recipe_find_mount(change->now, path);
	const char *anonymous = colocate_find_anonymous(apply, change->now->name, path).place;
	const char *place = mount ? jaco_pieces_place(mount) : anonymous;

	if (!place)
		return false;
	change->before = jaco_manifest_service(apply->old_manifest, change->now->name);
	if (!change->before || !(jaco_str_eq(place, anonymous) ||
				 jaco_pieces_access(change->before, place, JACO_REACH_EXACT)))
		change->before = jaco_sources_find_writer(apply->old_manifest, place);
	if (!change->before || (!jaco_str_eq(change->before->name, change->now->name) &&
				jaco_manifest_service(apply->manifest, change->before->name)))
		return false;
	change->spot = (struct looks_spot){
		jaco_copies_find_last(&apply->copies, change->before->name), place};
	if (mount)
		change->spot.inner = jaco_arena_printf(apply->arena, "%s%s",
						       mount->subpath ? mount->subpath : "",
						       path + strlen(mount->target));
	return change->spot.node != NULL;
}

int database_files_check(struct apply *apply, struct jaco_err *err)
{
	for (size_t i = 0; apply->old_manifest && i < apply->manifest->n_services; i++)
		for (size_t k = 0; k < JACO_ARRAY_SIZE(doubts); k++) {
			struct database_change change = {apply,
							 .now = &apply->manifest->services[i]};

			if (!change.now->job && doubts[k].is_new(change.now) &&
			    database_read_change(&change, doubts[k].path) &&
			    !doubts[k].is_new(change.before) && doubts[k].check(&change, err) < 0)
				return jaco_err_pass(err);
		}
	return 0;
}
