/* SPDX-License-Identifier: Apache-2.0
 *
 * derive.c - decides the backups and standbys that protect: true stands for. */
#include "libjaco/model/manifest/load/derive.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/ids.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/data/pieces.h"
#include "libjaco/model/manifest/data/protect.h"
#include "libjaco/model/manifest/load/load.h"
#include "libjaco/model/recipe/recipe.h"

struct protect {
	const struct jaco_derive *in;
	const struct jaco_manifest *manifest; /* without backups and standbys */
	struct jaco_yaml_node *exclude;
	struct jaco_yaml_node *keys;
	struct jaco_strings grouped; /* data whose standby is decided */
};

/* The entry @key of @parent, which is added if it is missing; with NULL, a new element. */
static struct jaco_yaml_node *protect_open(const struct protect *p, struct jaco_yaml_node *parent,
					   const char *key, enum jaco_yaml_kind kind)
{
	struct jaco_yaml_node *node = key ? jaco_yaml_get(parent, key) : NULL;

	if (!node) {
		node = jaco_yaml_new(p->in->arena, kind, p->keys->pos);
		jaco_yaml_append(p->in->arena, parent, key, p->keys->pos, node);
	}
	return node;
}

static void protect_put(const struct protect *p, struct jaco_yaml_node *parent, const char *key,
			const char *text)
{
	struct jaco_yaml_node *node = protect_open(p, parent, key, JACO_YAML_SCALAR);

	node->text = text;
	node->is_plain = jaco_str_eq(text, "true");
}

/* The first reason counts. */
static void protect_note(const struct protect *p, const struct jaco_mount *mount, const char *why)
{
	struct jaco_yaml_node *notes = protect_open(p, p->keys, "notes", JACO_YAML_MAP);
	const char *name = mount->directory ? mount->directory->path : mount->source;

	if (!jaco_yaml_get(notes, name))
		protect_put(p, notes, name, why);
}

/* Does @list have the data of @mount, by any of its names? */
static bool protect_lists(struct jaco_yaml_node *list, const struct jaco_mount *mount)
{
	const struct jaco_directory *directory = mount->directory;

	return jaco_load_find_item(list, mount->source) ||
	       (directory && (jaco_load_find_item(list, directory->name) ||
			      jaco_load_find_item(list, directory->source) ||
			      jaco_load_find_item(list, directory->path)));
}

static enum jaco_protect_way protect_choose(const struct protect *p,
					    const struct jaco_service *service,
					    const struct jaco_mount *mount, const char **out_why)
{
	enum jaco_protect_way way = jaco_protect_choose(p->manifest, service, mount, out_why);

	if (way != JACO_PROTECT_DUMP || !p->in->needs_root ||
	    !jaco_recipe_uses_own_login(jaco_recipe_find(service), service))
		return way;
	*out_why = "its root password is not available";
	return JACO_PROTECT_STOPPED;
}

/* Calls @fn for each mount with data. */
static void protect_walk(struct protect *p,
			 void (*fn)(struct protect *p, const struct jaco_service *service,
				    const struct jaco_mount *mount, enum jaco_protect_way way))
{
	for (size_t i = 0; i < p->manifest->n_services; i++)
		for (size_t k = 0; k < p->manifest->services[i].n_mounts; k++) {
			const struct jaco_service *service = &p->manifest->services[i];
			const struct jaco_mount *mount = &service->mounts[k];
			const char *why;
			enum jaco_protect_way way = protect_choose(p, service, mount, &why);

			if (way != JACO_PROTECT_NONE && !protect_lists(p->exclude, mount))
				fn(p, service, mount, way);
		}
}

/* --- absolute paths --- */

static bool protect_overlaps(const struct protect *p, const char *path)
{
	for (size_t i = 0; i < p->manifest->n_directories; i++)
		if (jaco_path_is_below(p->manifest->directories[i].path, path))
			return true;
	for (size_t i = 0; i < p->manifest->n_services; i++)
		for (size_t k = 0; k < p->manifest->services[i].n_mounts; k++) {
			const struct jaco_mount *other = &p->manifest->services[i].mounts[k];

			if (jaco_protect_is_path(&p->manifest->services[i], other) &&
			    jaco_path_is_below(path, other->source) &&
			    !jaco_str_eq(path, other->source) && !protect_lists(p->exclude, other))
				return true;
		}
	return false;
}

static bool protect_is_shared(const struct protect *p, const struct jaco_mount *mount)
{
	return p->in->is_shared(p->in->ctx, mount->source);
}

/* As a directory, an absolute path can be moved and have a standby. */
static void protect_declare(struct protect *p, const struct jaco_service *service,
			    const struct jaco_mount *mount, enum jaco_protect_way way)
{
	if (mount->engine_name && p->in->on_data)
		p->in->on_data(p->in->ctx, service, mount);
	if (jaco_pieces_name(mount) || way == JACO_PROTECT_SCRATCH ||
	    jaco_manifest_path(p->manifest, mount->source) || protect_overlaps(p, mount->source))
		return;
	if (protect_is_shared(p, mount))
		protect_note(p, mount, JACO_PROTECT_SHARED);
	else if (p->in->on_data)
		p->in->on_data(p->in->ctx, service, mount);
}

/* --- backups --- */

/* Why the jobs of @part cannot have their names; NULL if they can. */
static const char *protect_find_name_conflict(const struct protect *p, const char *part)
{
	for (const char *const *kind = (const char *[]){JACO_BACKUP_JOB, JACO_DRILL_JOB, NULL};
	     *kind; kind++) {
		const char *job = jaco_arena_printf(p->in->arena, "%s%s", *kind, part);

		if (strlen(job) > JACO_NAME_MAX)
			return "no backup: its name is too long";
		if (jaco_manifest_service(p->manifest, job))
			return jaco_arena_printf(
				p->in->arena,
				"no backup: its job needs the name %s; rename that service", job);
	}
	return NULL;
}

static void protect_add_backup(struct protect *p, const struct jaco_service *service,
			       const struct jaco_mount *mount, enum jaco_protect_way way)
{
	const struct jaco_yaml_node *own = jaco_yaml_get(p->in->jaco, "backup");
	bool is_listed = jaco_load_find_item(jaco_yaml_get(own, "databases"), service->name);
	const char *name = jaco_pieces_name(mount);
	struct jaco_yaml_node *backup, *list, *item;
	const struct jaco_service *namesake;
	const char *conflict;

	if (!name || way == JACO_PROTECT_SCRATCH || jaco_read_is_off(own) ||
	    protect_lists(jaco_yaml_get(own, "volumes"), mount) ||
	    (is_listed && way == JACO_PROTECT_STOPPED))
		return;
	namesake = jaco_manifest_service(p->manifest, name);
	if (way != JACO_PROTECT_DUMP && namesake && namesake != service &&
	    jaco_recipe_find(namesake)) {
		protect_note(p, mount, "no backup: it has the name of a database; rename it");
		return;
	}
	conflict = protect_find_name_conflict(p, way == JACO_PROTECT_DUMP ? service->name : name);
	if (conflict && p->in->is_default) {
		protect_note(p, mount, conflict);
		return;
	}
	backup = protect_open(p, p->keys, "backup", JACO_YAML_MAP);
	list = protect_open(p, backup, way == JACO_PROTECT_DUMP ? "databases" : "volumes",
			    JACO_YAML_SEQ);
	item = jaco_load_find_item(list, way == JACO_PROTECT_DUMP ? service->name : name);
	if (way == JACO_PROTECT_DUMP) {
		if (is_listed)
			item = jaco_load_find_item(jaco_yaml_get(own, "databases"), service->name);
		if (!item)
			protect_put(p, list, NULL, service->name);
		if (jaco_str_eq(jaco_recipe_find(service)->type, "postgres") &&
		    !jaco_yaml_get(item, "dump"))
			protect_put(p, backup, "point_in_time",
				    jaco_arena_printf(p->in->arena, "%dd", JACO_PROTECT_LOG_DAYS));
	} else if (!item || way == JACO_PROTECT_STOPPED) {
		item = item ? item : protect_open(p, list, NULL, JACO_YAML_MAP);
		protect_put(p, item, "name", name);
		protect_put(p, item, "stop", way == JACO_PROTECT_STOPPED ? "true" : "auto");
	}
}

/* The first mount of exactly @path by a service that is no job; NULL also if one writes in it. */
static const struct jaco_mount *protect_find_reader(const struct protect *p, const char *path)
{
	const struct jaco_mount *found = NULL;

	for (size_t i = 0; i < p->manifest->n_services; i++) {
		const struct jaco_service *s = &p->manifest->services[i];

		if (jaco_pieces_access(s, path, JACO_REACH_ABOVE) == JACO_ACCESS_WRITE ||
		    jaco_pieces_access(s, path, JACO_REACH_INSIDE) == JACO_ACCESS_WRITE)
			return NULL;
		if (!found && !s->job)
			found = JACO_FIND(s->mounts, s->n_mounts, .source, path);
	}
	return found;
}

/* A directory of the project that services only read may still be the only copy of its files.
 * Nothing stops for its backup, and it gets no standby. */
static void protect_add_read(const struct protect *p, const struct jaco_yaml_entry *entry)
{
	const struct jaco_yaml_node *own = jaco_yaml_get(p->in->jaco, "backup");
	struct jaco_yaml_node *listed = jaco_yaml_get(own, "volumes");
	const char *path = jaco_yaml_text(entry->value, "path");
	const char *note = jaco_yaml_text(entry->value, "note");
	const struct jaco_mount *mount = path ? protect_find_reader(p, path) : NULL;

	if (!mount || jaco_read_is_off(own) || jaco_load_find_item(listed, entry->key) ||
	    protect_lists(listed, mount) || protect_lists(p->exclude, mount) ||
	    jaco_protect_is_of_host(path) || jaco_mounts_is_scratch(mount->target))
		return;
	if (note)
		protect_note(p, mount, note);
	else
		protect_put(p,
			    protect_open(p, protect_open(p, p->keys, "backup", JACO_YAML_MAP),
					 "volumes", JACO_YAML_SEQ),
			    NULL, path);
}

/* A file of the node cannot be moved, so it is no directory of the manifest, and has no standby. */
static void protect_add_file(const struct protect *p, const struct jaco_service *service,
			     const struct jaco_mount *mount)
{
	const struct jaco_yaml_node *own = jaco_yaml_get(p->in->jaco, "backup");
	struct jaco_yaml_node *list, *item;

	if (!jaco_protect_is_file(service, mount) || jaco_read_is_off(own) ||
	    protect_lists(jaco_yaml_get(own, "volumes"), mount) ||
	    protect_lists(p->exclude, mount) || protect_is_shared(p, mount))
		return;
	list = protect_open(p, protect_open(p, p->keys, "backup", JACO_YAML_MAP), "volumes",
			    JACO_YAML_SEQ);
	if (jaco_load_find_item(list, mount->source))
		return;
	item = protect_open(p, list, NULL, JACO_YAML_MAP);
	protect_put(p, item, "name", mount->source);
	protect_put(p, item, "stop", "auto");
}

/* --- standbys --- */

/* The services that share some data, and so move together. */
struct protect_group {
	struct jaco_strings data;
	const struct jaco_service *owner;
	const char *obstacle;
	bool stays;                  /* one of them has failover: stay, or uses its node */
	size_t n_services, n_pieces; /* the second without logs and sockets */
};

static const struct jaco_yaml_node *protect_get_own(const struct protect *p, const char *service,
						    const char *key)
{
	return jaco_yaml_get(jaco_load_find_item(jaco_yaml_get(p->in->jaco, "services"), service),
			     key);
}

/* A standby is made while its owner runs, so that is a service which does not complete. */
static int protect_rank(const struct protect *p, const struct jaco_service *s)
{
	if (!s || s->job || s->is_one_shot || s->replicas == 0)
		return 0;
	if (protect_get_own(p, s->name, "standby"))
		return 4;
	return jaco_strings_has(&p->in->halted, s->name) ? 1 : jaco_service_may_complete(s) ? 2 : 3;
}

static void protect_add_member(const struct protect *p, struct protect_group *group,
			       const struct jaco_service *s, enum jaco_access access)
{
	const struct jaco_yaml_node *written = protect_get_own(p, s->name, "standby");
	const struct jaco_yaml_node *failover = protect_get_own(p, s->name, "failover");
	const struct jaco_service *host =
		jaco_pieces_find_owner(s)
			? jaco_manifest_service(p->manifest, jaco_pieces_find_owner(s))
			: NULL;
	struct jaco_arena *arena = p->in->arena;

	group->n_services += !s->job;
	group->stays |= failover && jaco_str_eq(failover->text, "stay");
	group->stays |= jaco_protect_find_local(s) != NULL;
	group->obstacle = group->obstacle ? group->obstacle : jaco_protect_find_obstacle(s, arena);
	if (!group->obstacle && host && host->placement != JACO_PLACE_GLOBAL)
		group->obstacle = jaco_protect_find_obstacle(host, arena);
	if (jaco_strings_has(&p->in->spread, s->name))
		group->obstacle = jaco_arena_printf(arena, "%s has several replicas", s->name);
	if (jaco_read_is_off(written))
		group->obstacle = jaco_arena_printf(arena, "%s has standby: false", s->name);
	if (access == JACO_ACCESS_WRITE && protect_rank(p, s) > protect_rank(p, group->owner))
		group->owner = s;
	for (size_t i = 0; i < s->n_mounts; i++) {
		const struct jaco_mount *mount = &s->mounts[i];
		const char *name = jaco_pieces_name(mount), *why;
		const struct jaco_volume *volume =
			name ? jaco_manifest_volume(p->manifest, name) : NULL;

		group->n_pieces +=
			jaco_protect_choose(p->manifest, s, mount, &why) > JACO_PROTECT_SCRATCH;
		if (mount->is_remote)
			continue;
		if (name ? protect_lists(p->exclude, mount)
			 : jaco_protect_is_uncovered(mount) && !protect_is_shared(p, mount))
			group->obstacle =
				jaco_arena_printf(arena, "%s also needs %s, which is not covered%s",
						  s->name, jaco_mounts_backup_name(mount),
						  name ? "" : "; add :ro if it only reads that");
		else if (volume && volume->driver_opts.n > 0)
			group->obstacle = jaco_arena_printf(
				arena, "%s mounts %s, which has driver_opts", s->name, name);
	}
}

/* A cluster that has lost a server keeps its standbys. */
static bool protect_has_servers(const struct protect *p, const struct jaco_service *owner)
{
	const struct jaco_manifest *deployed = p->in->deployed;
	const struct jaco_service *before =
		deployed ? jaco_manifest_service(deployed, owner->name) : NULL;
	size_t n = p->in->n_servers;

	return n == 0 || n >= JACO_DERIVE_SERVERS || (before && before->standby_of) ||
	       protect_get_own(p, owner->name, "standby");
}

static struct protect_group protect_find_group(struct protect *p, const struct jaco_service *first)
{
	struct jaco_arena *arena = p->in->arena;
	struct protect_group group = {.owner = NULL};

	jaco_pieces_add_names(&group.data, first, arena);
	jaco_pieces_join(&group.data, p->manifest, JACO_STANDBY_DATA_MAX, true, arena);
	for (size_t i = 0; i < p->manifest->n_services; i++) {
		const struct jaco_service *s = &p->manifest->services[i];
		enum jaco_access access = jaco_pieces_access_to_any(p->manifest, s, &group.data);

		if (access)
			protect_add_member(p, &group, s, access);
	}
	if (group.data.n > JACO_STANDBY_DATA_MAX)
		group.obstacle = "its services share too many volumes";
	else if (!group.owner)
		group.obstacle = "only jobs and one-shot services write to it";
	else if (!group.obstacle && !protect_has_servers(p, group.owner))
		group.obstacle = "it is made once there are three servers";
	return group;
}

/* Replication loses nothing, and so takes over without a setting.  But it copies one volume. */
static void protect_add_standby(struct protect *p, const struct jaco_service *service,
				const struct jaco_mount *mount, enum jaco_protect_way way)
{
	const char *name = jaco_pieces_name(mount);
	const struct jaco_recipe *recipe;
	struct protect_group group;
	struct jaco_yaml_node *item;
	bool is_postgres, is_replicated;

	if (!name || way == JACO_PROTECT_SCRATCH || jaco_strings_has(&p->grouped, name))
		return;
	if (mount->is_remote) {
		protect_note(p, mount, "no standby: it is on a file server");
		return;
	}
	group = protect_find_group(p, service);
	if (group.obstacle) {
		protect_note(p, mount,
			     jaco_arena_printf(p->in->arena, "no standby: %s", group.obstacle));
		return;
	}
	for (size_t i = 0; i < group.data.n; i++)
		jaco_strings_add(p->in->arena, &p->grouped, group.data.items[i]);
	recipe = jaco_recipe_find(group.owner);
	is_postgres =
		recipe && jaco_str_eq(recipe->unfit ? recipe->unfit : recipe->type, "postgres");
	is_replicated = is_postgres && way == JACO_PROTECT_DUMP && group.n_services == 1 &&
			group.n_pieces == 1 && service->network_mode == JACO_NETMODE_NETWORKS;
	item = protect_open(p, protect_open(p, p->keys, "services", JACO_YAML_SEQ), NULL,
			    JACO_YAML_MAP);
	protect_put(p, item, "name", group.owner->name);
	protect_put(p, item, "standby", is_postgres && !is_replicated ? "copy" : "true");
	if (!is_replicated && !group.stays)
		protect_put(p, item, "failover", "reschedule");
}

/* --- the rest --- */

/* One service may have at /tmp what another one keeps as its data. */
static bool protect_is_needed(const struct protect *p, const char *source)
{
	for (size_t i = 0; i < p->manifest->n_services; i++)
		for (size_t k = 0; k < p->manifest->services[i].n_mounts; k++) {
			const struct jaco_service *s = &p->manifest->services[i];
			const char *why;

			if (jaco_str_eq(s->mounts[k].source, source) &&
			    jaco_protect_choose(p->manifest, s, &s->mounts[k], &why) >
				    JACO_PROTECT_SCRATCH)
				return true;
		}
	return false;
}

static void protect_explain(const struct protect *p, const struct jaco_service *service)
{
	bool is_free = (jaco_protect_is_cache(service, true) || service->is_stateful) &&
		       !service->job && !service->is_one_shot;

	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		const char *why;
		enum jaco_protect_way way = protect_choose(p, service, mount, &why);

		is_free &= mount->read_only || way == JACO_PROTECT_SCRATCH ||
			   (jaco_mounts_is_scratch(mount->target) &&
			    !jaco_path_is_below(mount->target, "/dev"));
		if (mount->source && protect_lists(p->exclude, mount))
			protect_note(p, mount,
				     jaco_protect_is_uncovered(mount) && protect_is_shared(p, mount)
					     ? JACO_PROTECT_SHARED
					     : "it is excluded");
		else if (way == JACO_PROTECT_SCRATCH && !protect_is_needed(p, mount->source))
			protect_note(p, mount, why);
		else if (way == JACO_PROTECT_STOPPED)
			protect_note(p, mount,
				     jaco_arena_printf(
					     p->in->arena,
					     "the backup of %s has files instead of a dump: %s",
					     service->name, why));
	}
	/* A socket, or the volume that a cache's image declares, would tie it to a lost node. */
	if (is_free && !jaco_load_find_item(jaco_yaml_get(p->keys, "services"), service->name)) {
		struct jaco_yaml_node *item =
			protect_open(p, protect_open(p, p->keys, "services", JACO_YAML_SEQ), NULL,
				     JACO_YAML_MAP);

		protect_put(p, item, "name", service->name);
		protect_put(p, item, "failover", "reschedule");
	}
}

static void protect_check_exclude(const struct protect *p)
{
	for (size_t i = 0; i < p->exclude->n; i++) {
		const struct jaco_yaml_node *item = p->exclude->entries[i].value;
		bool is_piece = jaco_pieces_access_by_any(p->manifest, item->text);

		for (size_t k = 0; is_piece && k < p->manifest->n_directories; k++)
			is_piece =
				!jaco_path_is_below(item->text, p->manifest->directories[k].path);
		if (!is_piece && !jaco_covered_name_is(item->text) &&
		    !jaco_manifest_volume(p->manifest, item->text) &&
		    !jaco_manifest_directory(p->manifest, item->text))
			jaco_findings_error(
				p->in->findings, JACO_VALIDATION_FAILED, item->pos,
				"protect.exclude",
				"write a volume, or a directory that is in no other one",
				"\"%.200s\" is no piece of data", item->text);
	}
}

struct jaco_yaml_node *jaco_derive_strip(struct jaco_arena *arena,
					 const struct jaco_yaml_node *jaco)
{
	struct jaco_yaml_node *plain = jaco_yaml_copy(arena, jaco);
	const struct jaco_yaml_node *services = jaco_yaml_get(plain, "services");

	(void)jaco_yaml_remove(plain, "protect");
	(void)jaco_yaml_remove(plain, "backup");
	for (size_t i = 0; services && i < services->n; i++) {
		if (services->entries[i].value->kind != JACO_YAML_MAP)
			continue;
		(void)jaco_yaml_remove(services->entries[i].value, "standby");
		(void)jaco_yaml_remove(services->entries[i].value, "max_loss");
	}
	return plain;
}

bool jaco_derive_is_asked(const struct jaco_yaml_node *jaco)
{
	const struct jaco_yaml_node *written = jaco_yaml_get(jaco, "protect");

	return written && !jaco_read_is_unset(written) && !jaco_read_is_off(written);
}

/* False if the files have an error, which the final reading reports. */
static bool protect_read(struct protect *p)
{
	struct jaco_findings ignored = JACO_FINDINGS_INIT(p->in->arena);

	return jaco_load_trees(jaco_derive_strip(p->in->arena, p->in->jaco), p->in->compose,
			       &ignored, p->in->findings != NULL, &p->manifest,
			       &JACO_ERR_INIT) == 0;
}

/* @written is a list, one item or NULL.  The result has read-only directories by path. */
static struct jaco_yaml_node *protect_read_exclude(const struct jaco_derive *in,
						   const struct jaco_yaml_node *written)
{
	struct jaco_yaml_node *list = jaco_yaml_new(in->arena, JACO_YAML_SEQ, (struct jaco_pos){0});
	bool is_list = written && written->kind == JACO_YAML_SEQ;

	for (size_t i = 0; written && i < (is_list ? written->n : 1); i++) {
		const struct jaco_yaml_node *item = is_list ? written->entries[i].value : written;
		const char *name = jaco_protect_trim(in->arena, item->text ? item->text : "");
		const struct jaco_yaml_node *read =
			jaco_yaml_get(jaco_yaml_get(in->compose, JACO_READ_KEY), name);

		name = read ? jaco_yaml_text(read, "path") : name;
		if (name && *name)
			jaco_yaml_append_text(in->arena, list, NULL, item->pos, name);
	}
	return list;
}

static bool protect_find_data(struct protect *p, const struct jaco_derive *in)
{
	const struct jaco_yaml_node *written = jaco_yaml_get(in->jaco, "protect");

	*p = (struct protect){.in = in,
			      .exclude =
				      protect_read_exclude(in, jaco_yaml_get(written, "exclude")),
			      .keys = jaco_yaml_new(in->arena, JACO_YAML_MAP, written->pos)};
	if (!protect_read(p))
		return false;
	protect_walk(p, protect_declare);
	if (in->on_data && !protect_read(p))
		return false;
	if (in->findings)
		protect_check_exclude(p);
	return true;
}

void jaco_derive_declare(const struct jaco_derive *in)
{
	struct protect p;

	(void)protect_find_data(&p, in);
}

struct jaco_yaml_node *jaco_derive_keys(const struct jaco_derive *in)
{
	const struct jaco_yaml_node *read = jaco_yaml_get(in->compose, JACO_READ_KEY);
	struct protect p;

	if (!protect_find_data(&p, in))
		return NULL;
	protect_walk(&p, protect_add_backup);
	for (size_t i = 0; read && read->kind == JACO_YAML_MAP && i < read->n; i++)
		protect_add_read(&p, &read->entries[i]);
	for (size_t i = 0; i < p.manifest->n_services; i++)
		for (size_t k = 0; k < p.manifest->services[i].n_mounts; k++)
			protect_add_file(&p, &p.manifest->services[i],
					 &p.manifest->services[i].mounts[k]);
	protect_walk(&p, protect_add_standby);
	for (size_t i = 0; i < p.manifest->n_services; i++)
		protect_explain(&p, &p.manifest->services[i]);
	return p.keys;
}
