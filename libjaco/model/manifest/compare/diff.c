/* SPDX-License-Identifier: Apache-2.0
 *
 * diff.c - what a person would call the difference between two revisions.
 *
 * Everything is already in canonical, sorted form, so each comparison is one merge walk. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/compare/spec_hash.h"
#include "libjaco/model/manifest/manifest.h"

struct differ {
	struct jaco_arena *arena;
	struct jaco_diff diff;
};

static struct jaco_change_item *add(struct differ *differ, enum jaco_change_kind kind,
				    enum jaco_change change, const char *name)
{
	struct jaco_change_item *item;

	item = JACO_ARENA_APPEND(differ->arena, differ->diff.items, differ->diff.n);
	*item = (struct jaco_change_item){.kind = kind, .change = change, .name = name};
	return item;
}

/* Values that may be secrets are shown as changed, never shown. */
static bool is_masked(const char *key)
{
	return jaco_str_starts(key, "environment") || jaco_str_starts(key, "files.") ||
	       jaco_str_starts(key, "basic_auth.");
}

/* "command.00001" is the list "command"; an index has five digits (canon.c). */
static size_t length_before_index(const char *key)
{
	for (const char *at = strchr(key, '.'); at; at = strchr(at + 1, '.'))
		if (at[1] == '0' && strspn(at + 1, "0123456789") == 5 &&
		    (at[6] == '.' || at[6] == '\0'))
			return (size_t)(at - key);
	return strlen(key);
}

/* The canonical key as people write it in their files, as far as they have a word for it. */
static const char *written_key(struct jaco_arena *arena, const char *canon)
{
	static const struct {
		const char *canon;
		const char *written;
	} words[] = {
		{"device_requests", "gpus"},
		{"environment_unset", "environment"},
		{"health.default_port", "health"},
		{"names", "dns_names"},
		{"network_service", "network_mode"},
		{"resources.memory", "mem_limit"},
		{"resources.memory_reservation", "mem_reservation"},
		{"resources.memswap", "memswap_limit"},
		{"resources.nano_cpus", "cpus"},
		{"resources.pids", "pids_limit"},
		{"resources.reserved_nano_cpus", "deploy.resources.reservations.cpus"},
		{"resources.swappiness", "mem_swappiness"},
	};
	const char *key = jaco_arena_strndup(arena, canon, length_before_index(canon));

	for (size_t i = 0; i < JACO_ARRAY_SIZE(words); i++)
		if (strcmp(words[i].canon, key) == 0)
			return words[i].written;
	return jaco_str_starts(key, "resources.") ? key + strlen("resources.") : key;
}

/* Of a list only the first element that differs is kept: the others stand behind it. */
static void add_field(struct jaco_arena *arena, struct jaco_change_item *item, const char *key,
		      const char *before, const char *after)
{
	if (is_masked(key)) {
		before = before ? "(hidden)" : NULL;
		after = after ? "(hidden)" : NULL;
	}
	key = written_key(arena, key);
	if (item->n_fields && strcmp(item->fields[item->n_fields - 1].key, key) == 0)
		return;
	*JACO_ARENA_APPEND(arena, item->fields, item->n_fields) =
		(struct jaco_field_change){.key = key, .before = before, .after = after};
}

/* Which of two sorted lists goes on: negative @before, positive @after, 0 both; NULL: its end. */
static int compare_next(const char *before, const char *after)
{
	return !before ? 1 : !after ? -1 : strcmp(before, after);
}

static void walk_pairs(struct jaco_arena *arena, struct jaco_change_item *item,
		       const struct jaco_pairs *before, const struct jaco_pairs *after)
{
	size_t i = 0;
	size_t j = 0;

	while (i < before->n || j < after->n) {
		const struct jaco_pair *old = i < before->n ? &before->items[i] : NULL;
		const struct jaco_pair *new = j < after->n ? &after->items[j] : NULL;
		int order = compare_next(old ? old->key : NULL, new ? new->key : NULL);
		const char *was = order <= 0 ? old->value : NULL;
		const char *is = order >= 0 ? new->value : NULL;

		if (!jaco_str_eq(was, is))
			add_field(arena, item, order <= 0 ? old->key : new->key, was, is);
		i += order <= 0;
		j += order >= 0;
	}
}

/* -- services ----------------------------------------------------------------------------- */

static enum jaco_change_kind kind_of(const struct jaco_service *service)
{
	return service->job ? JACO_CHANGE_JOB : JACO_CHANGE_SERVICE;
}

static bool diff_has_new_files(const struct jaco_directory *old, const struct jaco_directory *new)
{
	return old && new && (old->seed || new->seed) &&
	       !jaco_imageref_is_same_content(old->seed, new->seed);
}

static bool diff_has_new_check(const struct jaco_probe *old, const struct jaco_probe *new)
{
	bool is_same = old->kind == new->kind && old->command.n == new->command.n &&
		       old->interval_ms == new->interval_ms && old->timeout_ms == new->timeout_ms &&
		       old->retries == new->retries;

	for (size_t i = 0; is_same && i < new->command.n; i++)
		is_same = jaco_str_eq(old->command.items[i], new->command.items[i]);
	return !is_same && (old->kind == JACO_PROBE_CMD || new->kind == JACO_PROBE_CMD);
}

/* A container also gets health.cmd and the files from Git when it is created.  Its hash lacks them,
 * so that it is that of earlier versions; deployd derives a new one (admission/rerun.h).  A
 * database in ./db does not restart for the files of a service that mounts the whole project. */
static void diff_find_unhashed(struct differ *differ, struct jaco_change_item *item,
			       const struct jaco_service *before, const struct jaco_service *after)
{
	item->recreates |= diff_has_new_check(&before->probe, &after->probe);
	for (size_t i = 0;
	     !item->recreates && !after->job && i < JACO_MIN(before->n_mounts, after->n_mounts);
	     i++) {
		const struct jaco_mount *mount = &after->mounts[i];

		item->recreates =
			diff_has_new_files(before->mounts[i].directory, mount->directory) &&
			mount->directory->seed &&
			jaco_str_eq(mount->source, mount->directory->path);
		if (item->recreates)
			add_field(differ->arena, item,
				  jaco_arena_printf(differ->arena, "because of %s",
						    mount->directory->source),
				  NULL, NULL);
	}
}

static void compare_service(struct differ *differ, const struct jaco_service *before,
			    const struct jaco_service *after)
{
	struct jaco_change_item item = {
		.kind = kind_of(after), .change = JACO_CHANGE_CHANGED, .name = after->name};
	struct jaco_pairs canon_before = jaco_service_canon(before, differ->arena);
	struct jaco_pairs canon_after = jaco_service_canon(after, differ->arena);
	struct jaco_pairs place_before = jaco_service_canon_place(before, differ->arena);
	struct jaco_pairs place_after = jaco_service_canon_place(after, differ->arena);

	item.recreates = strcmp(before->spec_hash, after->spec_hash) != 0;
	if (jaco_str_eq(before->image, after->image) && !jaco_str_eq(before->update, after->update))
		add_field(differ->arena, &item, "image", before->update, after->update);
	walk_pairs(differ->arena, &item, &canon_before, &canon_after);
	item.recreates |=
		item.n_fields > 0; /* the hash does not tell the copies of a volume apart */
	walk_pairs(differ->arena, &item, &place_before, &place_after);
	diff_find_unhashed(differ, &item, before, after);
	if (item.n_fields)
		*add(differ, item.kind, JACO_CHANGE_CHANGED, after->name) = item;
}

static void compare_services(struct differ *differ, const struct jaco_manifest *before,
			     const struct jaco_manifest *after)
{
	size_t i = 0;
	size_t j = 0;

	while (i < before->n_services || j < after->n_services) {
		int order = compare_next(i < before->n_services ? before->services[i].name : NULL,
					 j < after->n_services ? after->services[j].name : NULL);

		if (order < 0)
			(void)add(differ, kind_of(&before->services[i]), JACO_CHANGE_REMOVED,
				  before->services[i].name);
		else if (order > 0)
			add(differ, kind_of(&after->services[j]), JACO_CHANGE_ADDED,
			    after->services[j].name)
				->recreates = true;
		else
			compare_service(differ, &before->services[i], &after->services[j]);
		i += order <= 0;
		j += order >= 0;
	}
}

/* -- everything that is a name and pairs ---------------------------------------------------- */

struct named {
	const char *name;
	struct jaco_pairs pairs;
	const struct jaco_port *port; /* or NULL */
};

static void compare_named(struct differ *differ, enum jaco_change_kind kind, struct named *before,
			  size_t n_before, struct named *after, size_t n_after)
{
	size_t i = 0;
	size_t j = 0;

	/* "a.b/x" and "a.b-c/x" sort differently as one text than by domain, then path */
	JACO_SORT(before, n_before, name);
	JACO_SORT(after, n_after, name);
	while (i < n_before || j < n_after) {
		int order = compare_next(i < n_before ? before[i].name : NULL,
					 j < n_after ? after[j].name : NULL);
		struct jaco_change_item item = {.kind = kind, .change = JACO_CHANGE_CHANGED};

		if (order < 0) {
			add(differ, kind, JACO_CHANGE_REMOVED, before[i].name)->port =
				before[i].port;
		} else if (order > 0) {
			add(differ, kind, JACO_CHANGE_ADDED, after[j].name)->port = after[j].port;
		} else {
			item.name = after[j].name;
			item.port = after[j].port;
			walk_pairs(differ->arena, &item, &before[i].pairs, &after[j].pairs);
			if (item.n_fields)
				*add(differ, kind, JACO_CHANGE_CHANGED, item.name) = item;
		}
		i += order <= 0;
		j += order >= 0;
	}
}

static struct named *routes_of(struct differ *differ, const struct jaco_manifest *manifest)
{
	struct named *list =
		jaco_arena_alloc_n(differ->arena, manifest->n_routes + 1, sizeof(*list));

	for (size_t i = 0; i < manifest->n_routes; i++)
		list[i] = (struct named){jaco_arena_printf(differ->arena, "%s%s",
							   manifest->routes[i].domain,
							   manifest->routes[i].path),
					 jaco_route_canon(&manifest->routes[i], differ->arena)};
	return list;
}

static void set_one(struct jaco_arena *arena, struct jaco_pairs *pairs, size_t room,
		    const char *key, const char *value)
{
	if (!pairs->items)
		pairs->items = jaco_arena_alloc_n(arena, room, sizeof(*pairs->items));
	pairs->items[pairs->n++] = (struct jaco_pair){key, value};
}

/* Sorted by number, so padded by the name of the port: "05432/tcp", "10000-20000/udp" sort as they
 * count. */
static struct named *ports_of(struct differ *differ, const struct jaco_manifest *manifest)
{
	struct named *list =
		jaco_arena_alloc_n(differ->arena, manifest->n_published + 1, sizeof(*list));

	for (size_t i = 0; i < manifest->n_published; i++) {
		const struct jaco_published *p = &manifest->published[i];
		const char *at = p->port.host_ip ? p->port.host_ip : "its node";
		bool is_local = p->port.mode == JACO_PORT_HOST;

		list[i].port = &p->port;
		list[i].name = jaco_arena_printf(
			differ->arena, "%05u%s/%s%s%s", p->port.published,
			p->port.more ? jaco_arena_printf(differ->arena, "-%u",
							 p->port.published + p->port.more)
				     : "",
			jaco_proto_name(p->port.proto), is_local ? " at " : "", is_local ? at : "");
		set_one(differ->arena, &list[i].pairs, 2, "service", p->service);
		set_one(differ->arena, &list[i].pairs, 2, "target",
			jaco_arena_printf(
				differ->arena, "%s%s",
				jaco_port_text(p->port.target, p->port.more, differ->arena),
				p->port.is_ipv4_only ? ", IPv4 only" : ""));
	}
	return list;
}

static struct named *networks_of(struct differ *differ, const struct jaco_manifest *manifest)
{
	struct named *list =
		jaco_arena_alloc_n(differ->arena, manifest->n_networks + 1, sizeof(*list));

	for (size_t i = 0; i < manifest->n_networks; i++) {
		list[i].name = manifest->networks[i].name;
		if (manifest->networks[i].has_ipv6)
			set_one(differ->arena, &list[i].pairs, 5, "enable_ipv6", "true");
		set_one(differ->arena, &list[i].pairs, 5, "internal",
			manifest->networks[i].is_internal ? "true" : "false");
		if (manifest->networks[i].is_shared)
			set_one(differ->arena, &list[i].pairs, 5, "shared",
				manifest->networks[i].public_name);
		if (manifest->networks[i].subnet.bits) {
			char text[JACO_CIDR_TEXT_BYTES];

			jaco_cidr_render(text, manifest->networks[i].subnet);
			set_one(differ->arena, &list[i].pairs, 5, "subnet",
				jaco_arena_strdup(differ->arena, text));
		}
		if (manifest->networks[i].subnet6)
			set_one(differ->arena, &list[i].pairs, 5, "subnet6",
				manifest->networks[i].subnet6);
	}
	return list;
}

static struct named *volumes_of(struct differ *differ, const struct jaco_manifest *manifest)
{
	struct named *list =
		jaco_arena_alloc_n(differ->arena, manifest->n_volumes + 1, sizeof(*list));

	for (size_t i = 0; i < manifest->n_volumes; i++) {
		list[i].name = manifest->volumes[i].name;
		set_one(differ->arena, &list[i].pairs, 1, "name", manifest->volumes[i].engine_name);
	}
	return list;
}

static struct named *pages_of(struct differ *differ, const struct jaco_manifest *manifest)
{
	const struct jaco_pairs *pages = &manifest->error_pages;
	struct named *list = jaco_arena_alloc_n(differ->arena, pages->n + 1, sizeof(*list));

	for (size_t i = 0; i < pages->n; i++) {
		list[i].name = pages->items[i].key;
		set_one(differ->arena, &list[i].pairs, 1, "text", pages->items[i].value);
	}
	return list;
}

/* A directory that is added, removed or moved shows in the mounts of its services. */
static void diff_compare_seeds(struct differ *differ, const struct jaco_manifest *before,
			       const struct jaco_manifest *after)
{
	for (size_t i = 0; i < after->n_directories; i++) {
		const struct jaco_directory *new = &after->directories[i];
		const struct jaco_directory *old = jaco_manifest_directory(before, new->path);

		if (diff_has_new_files(old, new))
			add_field(differ->arena,
				  add(differ, JACO_CHANGE_DIRECTORY, JACO_CHANGE_CHANGED,
				      new->source),
				  "first files", old->seed, new->seed);
	}
}

static void drop_zeros(struct jaco_diff *diff)
{
	for (size_t i = 0; i < diff->n; i++)
		while (diff->items[i].kind == JACO_CHANGE_PORT && diff->items[i].name[0] == '0')
			diff->items[i].name++;
}

struct jaco_diff jaco_manifest_diff(const struct jaco_manifest *before,
				    const struct jaco_manifest *after, struct jaco_arena *arena)
{
	static const struct jaco_manifest nothing;
	struct differ differ = {.arena = arena};

	if (!before)
		before = &nothing;
	compare_services(&differ, before, after);
	compare_named(&differ, JACO_CHANGE_ROUTE, routes_of(&differ, before), before->n_routes,
		      routes_of(&differ, after), after->n_routes);
	compare_named(&differ, JACO_CHANGE_PORT, ports_of(&differ, before), before->n_published,
		      ports_of(&differ, after), after->n_published);
	compare_named(&differ, JACO_CHANGE_NETWORK, networks_of(&differ, before),
		      before->n_networks, networks_of(&differ, after), after->n_networks);
	compare_named(&differ, JACO_CHANGE_VOLUME, volumes_of(&differ, before), before->n_volumes,
		      volumes_of(&differ, after), after->n_volumes);
	compare_named(&differ, JACO_CHANGE_PAGE, pages_of(&differ, before), before->error_pages.n,
		      pages_of(&differ, after), after->error_pages.n);
	diff_compare_seeds(&differ, before, after);
	drop_zeros(&differ.diff);
	return differ.diff;
}
