/* SPDX-License-Identifier: Apache-2.0
 *
 * client_mounts.c - bind mounts of what lies beside the compose file.  A replica may run on a node
 * that has no such file.  What it only reads is sent: in the document if it is small, else as an
 * image.  So is a text that it might write, whose changes the cluster keeps, unless the file
 * itself is on every node that may run it, or the containers of the last revision wrote to it.
 * Other files are sent read-only, except databases.  A writable directory is data
 * (client_directories.c).  What an import found outside Git stays on its node (client_sources.c).
 * A writable file that exists nowhere is not mounted, and a read-only one is an error.
 * The rest stays a path of the node, with a warning. */
#include <stdio.h>
#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/client/ship.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/manifest/yaml/read.h"

/* -- what is said ------------------------------------------------------------------------- */

static const char *remedy_of(struct jaco_client *client, const struct jaco_ship_source *source,
			     bool is_beside)
{
	const struct jaco_manifest_options *options = client->options;
	struct jaco_file_info info;
	int found = options->look ? options->look(options->read_ctx, source->path, &info) : -1;
	bool is_file = found < 0 ? jaco_mounts_is_named_like_file(source->path) : found;

	if (is_beside && is_file && !source->is_read_only && jaco_ship_fits(client, source))
		return "if the container only reads the file, add :ro, and apply sends it to the "
		       "nodes";
	return is_file ? "copy the file to that node, or use configs:"
		       : "a named volume or placement: hosts keeps the data with the service";
}

/* On the only node, which is this one, the path is what docker compose would mount; but a file that
 * is not there becomes a directory. */
static bool is_as_written(const struct jaco_client *client, const struct jaco_ship_source *source)
{
	const struct jaco_manifest_options *options = client->options;
	struct jaco_file_info info;

	return options->is_at_home &&
	       (!jaco_mounts_is_named_like_file(source->path) ||
		(options->look && options->look(options->read_ctx, source->path, &info) >= 0));
}

/* Once for each source, whoever mounts it: anchors and shared directories repeat it. */
JACO_PRINTF(6, 7)
static void tell(struct jaco_client *client, struct jaco_pos pos, const char *service,
		 const char *remedy, struct jaco_vars *told, const char *fmt, ...)
{
	char text[480];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (jaco_vars_get(told, text))
		return;
	jaco_vars_set(told, text, "");
	va_start(args, fmt);
	jaco_findings_addv(client->findings, JACO_OK, pos,
			   jaco_arena_printf(client->arena, "services.%.63s.volumes", service),
			   remedy, fmt, args);
	va_end(args);
}

/* -- all mounts --------------------------------------------------------------------------- */

/* What is a path of the client.  NULL: it is one of the nodes, a volume, or has its content. */
static struct jaco_yaml_node *source_of(struct jaco_yaml_node *item)
{
	struct jaco_yaml_node *source =
		item->kind == JACO_YAML_MAP ? jaco_yaml_get(item, "source") : item;

	return source && source->kind == JACO_YAML_SCALAR &&
			       source->path != JACO_YAML_PATH_WRITTEN &&
			       !jaco_yaml_get(item, "content")
		       ? source
		       : NULL;
}

/* `placement: hosts` in jaco.yaml: whoever names the nodes knows what lies there. */
static bool is_pinned(const struct jaco_client *client, const char *service)
{
	const struct jaco_yaml_node *services = jaco_yaml_get(client->jaco, "services");

	for (size_t i = 0; services && services->kind == JACO_YAML_SEQ && i < services->n; i++) {
		const struct jaco_yaml_node *item = services->entries[i].value;

		if (jaco_str_eq(jaco_yaml_text(item, "name"), service))
			return jaco_str_eq(jaco_yaml_text(item, "placement"), "hosts");
	}
	return false;
}

static enum jaco_mounted mounted_before(const struct jaco_client *client, const char *service,
					const char *target)
{
	const struct jaco_manifest_options *options = client->options;

	return options->mounted && !options->preview
		       ? options->mounted(options->read_ctx, client->deployment, service,
					  jaco_compose_clean_path(client->arena, target))
		       : JACO_MOUNTED_NOTHING;
}

/* Is what a container may write the node's own file? */
static bool is_of_node(const struct jaco_client *client, const char *service,
		       const struct jaco_ship_source *source)
{
	const struct jaco_manifest_options *options = client->options;
	enum jaco_mounted before = mounted_before(client, service, source->target);

	if (before != JACO_MOUNTED_NOTHING)
		return before == JACO_MOUNTED_PATH;
	return !source->is_script && !options->preview &&
	       (options->is_at_home || is_pinned(client, service));
}

static bool is_directory(const struct jaco_client *client, const char *path)
{
	const struct jaco_manifest_options *options = client->options;
	struct jaco_file_info info;
	int found = options->look ? options->look(options->read_ctx, path, &info) : -1;

	return found < 0 ? !jaco_mounts_is_named_like_file(path) : found == 0;
}

/* A name such as Caddyfile or .env does not show that a missing source is a file. */
static bool source_is_directory(const struct jaco_client *client, const char *service,
				const struct jaco_ship_source *source)
{
	return is_directory(client, source->path) &&
	       !jaco_client_is_missing_file(client, service, source->path, source->target);
}

/* Directories beside the compose file that some service writes to: who only reads there wants what
 * it writes, such as certificates. */
static struct jaco_strings list_written(struct jaco_client *client,
					const struct jaco_yaml_node *services)
{
	struct jaco_strings out = {0};

	for (size_t i = 0; i < services->n; i++) {
		const struct jaco_yaml_node *volumes =
			jaco_yaml_get(services->entries[i].value, "volumes");

		for (size_t j = 0; volumes && volumes->kind == JACO_YAML_SEQ && j < volumes->n;
		     j++) {
			struct jaco_yaml_node *item = volumes->entries[j].value;
			struct jaco_ship_source source;

			if (!source_of(item))
				continue;
			source = jaco_ship_read_source(client, item);
			if (!source.is_read_only && !source.is_script &&
			    source_is_directory(client, services->entries[i].key, &source))
				jaco_strings_add(client->arena, &out, source.path);
		}
	}
	return out;
}

/* -- files that travel as an image ---------------------------------------------------------- */

struct folding {
	struct jaco_client *client;
	struct jaco_strings written;
	struct jaco_vars told;
	struct jaco_vars obstacles; /* why a path cannot be sent */
};

/* Other mounts need a mount point in the read-only directory. */
static void add_mount_points(struct jaco_client *client, const struct jaco_yaml_node *volumes,
			     const struct jaco_ship_source *source, struct jaco_strings *holes)
{
	for (size_t i = 0; i < volumes->n; i++) {
		const struct jaco_yaml_node *item = volumes->entries[i].value;
		const char *other =
			jaco_compose_clean_path(client->arena, jaco_ship_read_target(client, item));
		const char *rest = other + strlen(source->target);
		bool is_file;

		if (!jaco_path_is_below(other, source->target) || !*rest)
			continue;
		is_file = jaco_yaml_get(item, "content") ||
			  !is_directory(client, jaco_arena_printf(client->arena, "%s%s",
								  source->path, rest));
		jaco_strings_add(
			client->arena, holes,
			jaco_arena_printf(client->arena, "%s%s", rest + 1, is_file ? "" : "/"));
	}
}

/* What other services write below the directory is not sent, but mounted into it. */
static void add_written_below(struct folding *folding, struct jaco_yaml_node *volumes,
			      const struct jaco_ship_source *source, struct jaco_pos pos)
{
	struct jaco_client *client = folding->client;

	for (size_t i = 0; i < folding->written.n; i++) {
		const char *path = folding->written.items[i], *target;
		struct jaco_yaml_node *bind;

		if (!jaco_path_is_below(path, source->path))
			continue;
		target = jaco_arena_printf(client->arena, "%s%s", source->target,
					   path + strlen(source->path));
		if (jaco_ship_is_hidden(client, volumes, source->target, target))
			continue;
		bind = jaco_yaml_new_text(
			client->arena, jaco_arena_printf(client->arena, "%s:%s:ro", path, target),
			pos);
		bind->path = JACO_YAML_PATH_BESIDE;
		jaco_yaml_append(client->arena, volumes, NULL, pos, bind);
	}
}

/* Where the node's own directory is mounted on purpose, it may be of any size. */
static bool may_stay(const struct jaco_client *client, const char *service)
{
	return client->options->is_at_home || is_pinned(client, service);
}

static void send_as_image(struct folding *folding, const struct jaco_yaml_entry *service, size_t at)
{
	struct jaco_client *client = folding->client;
	struct jaco_yaml_node *volumes = jaco_yaml_get(service->value, "volumes");
	struct jaco_yaml_node *item = volumes->entries[at].value;
	struct jaco_ship_source source = jaco_ship_read_source(client, item);
	struct jaco_parcel parcel = {.deployment = client->deployment, .path = source.path};
	bool was_path = mounted_before(client, service->key, source.target) == JACO_MOUNTED_PATH;
	struct jaco_err err = JACO_ERR_INIT;
	struct jaco_packed packed = {0};
	bool is_optional = !source.is_read_only && !source.is_script;
	size_t n_before = volumes->n;

	if (!client->options->pack || *source.target != '/' ||
	    (was_path && may_stay(client, service->key)))
		return;
	source.target = jaco_compose_clean_path(client->arena, source.target);
	add_written_below(folding, volumes, &source, item->pos);
	add_mount_points(client, volumes, &source, &parcel.holes);
	if (client->options->pack(client->options->read_ctx, &parcel, &packed, &err) < 0)
		packed.obstacle = err.text;
	if (!packed.image)
		volumes->n = n_before;
	if (err.code && (err.code != JACO_LIMIT_EXCEEDED ||
			 !(was_path || is_optional || may_stay(client, service->key)))) {
		jaco_client_refuse_parcel(client, item->pos, service->key, &err);
	} else if (packed.obstacle) {
		jaco_vars_set(&folding->obstacles, source.path, packed.obstacle);
		return;
	}
	source_of(item)->path = JACO_YAML_PATH_WRITTEN;
	if (!packed.image)
		return;
	*item = *jaco_ship_make_mount(client, item->pos, JACO_SENT_TYPE, source.target);
	jaco_yaml_set_text(client->arena, item, "source", item->pos, packed.image);
}

/* -- one mount after another ---------------------------------------------------------------- */

/* A container may create or change what is inside a directory that it writes to. */
static bool is_inside_written(const struct folding *folding, const char *path)
{
	return jaco_path_is_below_any(jaco_client_dir(folding->client->arena, path),
				      folding->written.items, folding->written.n);
}

/* Would the engine create the missing source of @item? */
static bool creates_source(const struct jaco_yaml_node *item)
{
	return item->kind == JACO_YAML_SCALAR ||
	       jaco_ship_is_true(jaco_yaml_text(jaco_yaml_get(item, "bind"), "create_host_path"));
}

static void tell_unsent(struct folding *folding, struct jaco_pos pos, const char *service,
			const char *path, const char *why, const char *remedy)
{
	struct jaco_client *client = folding->client;
	struct jaco_finding finding = {
		.severity = JACO_SEVERITY_WARNING,
		.pos = pos,
		.path = jaco_arena_printf(client->arena, "services.%.63s.volumes", service),
		.message = jaco_arena_printf(client->arena, "%.200s %s",
					     jaco_client_relative(client, path), why),
		.remedy = remedy,
		.detail_key = JACO_DETAIL_IDLE,
		.detail_value = JACO_IDLE_UNSENT};

	if (!jaco_vars_get(&folding->told, finding.message))
		jaco_findings_add(client->findings, &finding);
	jaco_vars_set(&folding->told, finding.message, "");
}

static void fold_reader(struct folding *folding, const struct jaco_yaml_entry *service, size_t at)
{
	struct jaco_yaml_node *item = jaco_yaml_get(service->value, "volumes")->entries[at].value;
	struct jaco_ship_source source = jaco_ship_read_source(folding->client, item);

	if (source_of(item)->path == JACO_YAML_PATH_BESIDE && source.is_read_only &&
	    !jaco_path_is_below_any(source.path, folding->written.items, folding->written.n) &&
	    !jaco_ship_mount(folding->client, service, at, true))
		send_as_image(folding, service, at);
}

/* What services write to is data anyway, and a database reads its scripts only once. */
static void fold_source(struct folding *folding, const struct jaco_yaml_entry *service, size_t at)
{
	struct jaco_client *client = folding->client;
	struct jaco_yaml_node *item = jaco_yaml_get(service->value, "volumes")->entries[at].value;
	struct jaco_ship_source source = jaco_ship_read_source(client, item);
	struct jaco_client_source *noted;
	const char *node;

	if (source_of(item)->path != JACO_YAML_PATH_BESIDE || *source.target != '/')
		return;
	noted = jaco_client_add_source(client, service->key, item, source.path, source.target);
	noted->is_written = !source.is_read_only && !source.is_script;
	if (source.is_script ||
	    jaco_path_is_below_any(source.path, folding->written.items, folding->written.n))
		return;
	if (!is_pinned(client, service->key) &&
	    jaco_client_spreads_imported(client, noted, service->value)) {
		struct jaco_pos pos = item->pos;

		fold_reader(folding, service, at);
		if (!source_of(item) || source_of(item)->path != JACO_YAML_PATH_BESIDE) {
			tell(client, pos, service->key, "apply again whenever its files change",
			     &folding->told, "the replicas now get a copy of %.200s", source.path);
			return;
		}
	}
	node = jaco_client_keep_imported(client, noted);
	if (node && !is_pinned(client, service->key))
		jaco_client_pin(client->arena, service->value, node);
}

/* The image would start with its own settings, and without the access rules in that file.  Under
 * docker compose, such a container does not start. */
static void fold_tell_absent(struct folding *folding, struct jaco_pos pos, const char *service,
			     const struct jaco_ship_source *source)
{
	struct jaco_client *client = folding->client;

	if (jaco_client_is_lost_copy(client, service, source->path, source->target))
		return;
	if (source->is_read_only || jaco_mounts_is_input(source->target))
		jaco_findings_error(
			client->findings, JACO_VALIDATION_FAILED, pos,
			jaco_arena_printf(client->arena, "services.%.63s.volumes", service),
			"create it, or remove the mount",
			"%.200s does not exist, so %.63s would start without its settings",
			jaco_client_relative(client, source->path), service);
	else
		tell_unsent(folding, pos, service, source->path,
			    "does not exist, so it is not mounted",
			    "create it, empty if the container fills it, and apply again");
}

/* The engine would make a directory of it, and an empty file must not stand in for settings. */
static void fold_drop_absent(struct folding *folding, const struct jaco_yaml_entry *service)
{
	struct jaco_client *client = folding->client;
	struct jaco_yaml_node *volumes = jaco_yaml_get(service->value, "volumes");

	for (size_t i = volumes && volumes->kind == JACO_YAML_SEQ ? volumes->n : 0; i-- > 0;) {
		struct jaco_yaml_node *item = volumes->entries[i].value;
		struct jaco_ship_source source;

		if (!source_of(item) || source_of(item)->path != JACO_YAML_PATH_BESIDE ||
		    !creates_source(item))
			continue;
		source = jaco_ship_read_source(client, item);
		if (jaco_client_is_lost_copy(client, service->key, source.path, source.target))
			jaco_findings_error(
				client->findings, JACO_VALIDATION_FAILED, item->pos,
				jaco_arena_printf(client->arena, "services.%.63s.volumes",
						  service->key),
				"get the file from whoever applied last, or remove the mount",
				"%.200s is missing here, so the service would lose it",
				jaco_client_relative(client, source.path));
		if ((!source.is_read_only && jaco_client_is_database(source.path)) ||
		    is_inside_written(folding, source.path) ||
		    !jaco_client_is_absent_file(client, service->key, source.path, source.target))
			continue;
		fold_tell_absent(folding, item->pos, service->key, &source);
		memmove(&volumes->entries[i], &volumes->entries[i + 1],
			(--volumes->n - i) * sizeof(*volumes->entries));
	}
}

/* Has the caller a file that could replace the one on the node? */
static bool has_own_content(const struct folding *folding, const struct jaco_ship_source *source)
{
	const struct jaco_manifest_options *options = folding->client->options;
	struct jaco_file_info info;

	return options->look && options->look(options->read_ctx, source->path, &info) > 0 &&
	       info.bytes > 0 && !jaco_client_is_database(source->path) &&
	       !jaco_client_is_database(source->target) &&
	       !is_inside_written(folding, source->path);
}

/* Can it be sent without hiding a file that a node has? */
static bool may_send(const struct folding *folding, const char *service,
		     const struct jaco_ship_source *source)
{
	return has_own_content(folding, source) &&
	       jaco_client_find_holders(folding->client, service, source->path, source->target) !=
		       JACO_HOLDERS_SOME;
}

/* A file without :ro that the deployed revision mounts from the node.  Returns whether it stays. */
static bool fold_keep_file(struct folding *folding, const char *service,
			   struct jaco_yaml_node *item)
{
	struct jaco_client *client = folding->client;
	struct jaco_ship_source source = jaco_ship_read_source(client, item);

	if (may_stay(client, service) || jaco_client_is_placed(client, source.path))
		return true;
	if (may_send(folding, service, &source))
		return false;
	if (client->options->is_remote && has_own_content(folding, &source)) {
		tell_unsent(folding, item->pos, service, source.path,
			    "is not sent, because the node may have its own version",
			    "to send it, add :ro");
		source_of(item)->path = JACO_YAML_PATH_WRITTEN;
	}
	return true;
}

/* Nothing tells whether such a file is data.  A write to it then fails, instead of being lost. */
static void fold_read_only(struct folding *folding, const struct jaco_yaml_entry *service,
			   size_t at)
{
	struct jaco_yaml_node *item = jaco_yaml_get(service->value, "volumes")->entries[at].value;
	struct jaco_ship_source source = jaco_ship_read_source(folding->client, item);

	if (!may_send(folding, service->key, &source))
		return;
	send_as_image(folding, service, at);
	if (!source_of(item))
		tell(folding->client, item->pos, service->key,
		     "add :ro if the container only reads it, or mount its directory",
		     &folding->told, "apply sends %.200s to the nodes, and mounts it read-only",
		     source.path);
}

static void fold_writer(struct folding *folding, const struct jaco_yaml_entry *service, size_t at)
{
	struct jaco_client *client = folding->client;
	struct jaco_yaml_node *item = jaco_yaml_get(service->value, "volumes")->entries[at].value;
	struct jaco_ship_source source = jaco_ship_read_source(client, item);
	struct jaco_pos pos = item->pos;

	if (source_of(item)->path != JACO_YAML_PATH_BESIDE || source.is_read_only)
		return;
	if (!source.is_script && source_is_directory(client, service->key, &source)) {
		jaco_client_add_directory(client, source.path, service->key, pos,
					  mounted_before(client, service->key, source.target) ==
						  JACO_MOUNTED_PATH);
	} else if (is_of_node(client, service->key, &source) &&
		   fold_keep_file(folding, service->key, item)) {
		return;
	} else if (!jaco_ship_mount(client, service, at, false)) {
		if (source.is_script)
			send_as_image(folding, service, at);
		else
			fold_read_only(folding, service, at);
	}
}

/* Warn of a path that the node may not have. */
static void fold_rest(struct folding *folding, const struct jaco_yaml_entry *service, size_t at)
{
	struct jaco_client *client = folding->client;
	struct jaco_yaml_node *item = jaco_yaml_get(service->value, "volumes")->entries[at].value;
	bool is_beside = source_of(item)->path == JACO_YAML_PATH_BESIDE;
	struct jaco_ship_source source = jaco_ship_read_source(client, item);
	const char *obstacle = jaco_vars_get(&folding->obstacles, source.path);

	if (is_as_written(client, &source) || jaco_client_is_placed(client, source.path) ||
	    (!source.is_read_only && client->options->preview) || /* it is left out there */
	    (is_beside && !source.is_read_only && !source.is_script &&
	     jaco_client_is_created(client, source.path)) ||
	    jaco_client_is_data(client, source.path, is_directory(client, source.path)))
		return;
	if (is_beside && !source.is_read_only && jaco_client_is_database(source.path) &&
	    jaco_client_is_absent_file(client, service->key, source.path, source.target)) {
		tell_unsent(folding, item->pos, service->key, source.path,
			    "does not exist, so it starts empty on its node", NULL);
		return;
	}
	tell(client, item->pos, service->key,
	     obstacle ? jaco_arena_printf(client->arena, "it is not sent, because %s", obstacle)
		      : remedy_of(client, &source, is_beside),
	     &folding->told, "the %ssource is %.200s on the node where the replica runs",
	     is_beside ? "relative " : "", source.path);
}

static void fold_all(struct folding *folding, const struct jaco_yaml_node *services,
		     void (*fold)(struct folding *, const struct jaco_yaml_entry *, size_t))
{
	for (size_t i = 0; i < services->n; i++) {
		const struct jaco_yaml_node *volumes =
			jaco_yaml_get(services->entries[i].value, "volumes");

		for (size_t j = 0; volumes && volumes->kind == JACO_YAML_SEQ && j < volumes->n; j++)
			if (source_of(volumes->entries[j].value))
				fold(folding, &services->entries[i], j);
	}
}

static const char *fold_read_target(struct jaco_client *client, const struct jaco_yaml_node *item)
{
	const char *text =
		item->kind == JACO_YAML_SCALAR ? item->text : jaco_yaml_text(item, "target");

	if (item->kind == JACO_YAML_SCALAR && strchr(text, ':')) {
		text = strchr(text, ':') + 1;
		text = jaco_arena_strndup(client->arena, text, strcspn(text, ":"));
	}
	return text && *text == '/' ? jaco_compose_clean_path(client->arena, text) : "";
}

/* The last mount at a target wins.  An earlier relative source must not count as mounted. */
static void fold_drop_overridden(struct jaco_client *client, const struct jaco_yaml_entry *service)
{
	struct jaco_yaml_node *volumes = jaco_yaml_get(service->value, "volumes");
	struct jaco_strmap last = {0};
	size_t n = 0;

	if (!volumes || volumes->kind != JACO_YAML_SEQ || volumes->n < 2)
		return;
	for (size_t i = 0; i < volumes->n; i++)
		jaco_strmap_put(&last, fold_read_target(client, volumes->entries[i].value),
				volumes->entries[i].value);
	for (size_t i = 0; i < volumes->n; i++) {
		struct jaco_yaml_node *item = volumes->entries[i].value;
		const char *target = fold_read_target(client, item);
		struct jaco_yaml_node *winner = jaco_strmap_find(&last, target);

		if (!*target || !source_of(item) ||
		    (source_of(winner) && jaco_str_eq(jaco_ship_read_source(client, winner).path,
						      jaco_ship_read_source(client, item).path)))
			volumes->entries[n++] = volumes->entries[i];
		else
			jaco_findings_warn(
				client->findings, winner->pos,
				jaco_arena_printf(client->arena, "services.%.63s.volumes",
						  service->key),
				NULL, "two volumes are mounted at %.200s: the last one is used",
				target);
	}
	volumes->n = n;
	jaco_strmap_fini(&last);
}

/* The other mounts of a file that containers change get those changes, as under docker compose. */
static void fold_share_changes(struct jaco_client *client, const struct jaco_yaml_node *services)
{
	jaco_auto(jaco_strmap) struct jaco_strmap kept = JACO_STRMAP_INIT;
	struct jaco_yaml_node **readers = NULL;
	size_t n = 0;

	for (size_t i = 0; i < services->n; i++) {
		const struct jaco_yaml_node *volumes =
			jaco_yaml_get(services->entries[i].value, "volumes");

		for (size_t k = 0; volumes && k < volumes->n; k++) {
			struct jaco_yaml_node *item = volumes->entries[k].value;

			if (!jaco_yaml_text(item, "x-jaco-mode") || !jaco_yaml_text(item, "source"))
				continue;
			if (jaco_yaml_get(item, "x-jaco-kept"))
				jaco_strmap_put(&kept, jaco_yaml_text(item, "source"), item);
			else
				*JACO_ARENA_APPEND(client->arena, readers, n) = item;
		}
	}
	for (size_t i = 0; i < n; i++) {
		const struct jaco_yaml_node *writer =
			jaco_strmap_find(&kept, jaco_yaml_text(readers[i], "source"));

		if (!writer)
			continue;
		jaco_yaml_set_text(client->arena, readers[i], "read_only", readers[i]->pos, "true");
		jaco_yaml_set_text(client->arena, readers[i], "x-jaco-kept", readers[i]->pos,
				   jaco_yaml_text(writer, "x-jaco-kept"));
	}
}

/* What is only read comes first: there is a bound for all. */
void jaco_client_fold_mounts(struct jaco_client *client, struct jaco_yaml_node *root)
{
	const struct jaco_yaml_node *services = jaco_yaml_get(root, "services");
	struct folding folding = {.client = client,
				  .told = JACO_VARS_INIT(client->arena),
				  .obstacles = JACO_VARS_INIT(client->arena)};

	for (size_t i = 0; i < services->n; i++)
		fold_drop_overridden(client, &services->entries[i]);
	folding.written = list_written(client, services);
	for (size_t i = 0; i < services->n; i++)
		fold_drop_absent(&folding, &services->entries[i]);
	fold_all(&folding, services, fold_source);
	if (client->options->has_no_directory)
		jaco_client_fold_pasted(client, root, &folding.written);
	fold_all(&folding, services, fold_reader);
	fold_all(&folding, services, fold_writer);
	fold_share_changes(client, services);
	jaco_client_seed_directories(client);
	if (!client->options->has_no_directory || !client->findings->n_errors)
		fold_all(&folding, services, fold_rest);
	jaco_vars_fini(&folding.told);
	jaco_vars_fini(&folding.obstacles);
}
