/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/clone.h"

#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/yaml/yaml.h"
#include "libjaco/model/name.h"
#include "libjaco/status/report/report.h"

#define MESSAGE "backup restore"

/* Service keys that refer to other services or could conflict with them. */
static const char *const dropped[] = {
	"build", "container_name", "expose", "external_links", "ipc",
	"labels", "links", "mac_address", "network_mode",
	"networks", "pid", "ports", "profiles", "volumes_from",
};

/* The compose file that is being written. */
struct clone_file {
	struct cli *cli;
	const struct clone *clone;
	const struct jaco_yaml_node *old;
	struct jaco_yaml_node *volumes;
	struct jaco_pairs directories; /* path -> its volume, which the services share */
};

/* A second instance of a service that controls the host would disturb the first. */
static bool clone_has(const struct clone *clone, const char *name)
{
	const struct jaco_service *service = jaco_manifest_service(clone->manifest, name);

	if (JACO_FIND(clone->parts, clone->n_parts, .service, name))
		return true;
	if (clone->n_parts == 1 || !service || service->job || service->privileged ||
	    service->n_devices > 0)
		return false;
	for (size_t i = 0; i < service->n_mounts; i++)
		if (service->mounts[i].type == JACO_MOUNT_BIND &&
		    jaco_str_ends(service->mounts[i].source, ".sock"))
			return false;
	return true;
}

/* Returns "/var/lib/data" for "data:/var/lib/data:z". */
static const char *clone_mount_target(struct cli *cli, const struct jaco_yaml_node *item)
{
	const char *target = jaco_yaml_text(item, "target");
	const char *colon = item->kind == JACO_YAML_SCALAR ? strchr(item->text, ':') : NULL;

	if (item->kind != JACO_YAML_SCALAR)
		return target ? target : "";
	return colon ? jaco_arena_strndup(&cli->arena, colon + 1, strcspn(colon + 1, ":"))
		     : item->text;
}

/* The volume that replaces @mount; NULL: it stays.  Files such as /etc/localtime are not data. */
static const char *clone_name_volume(struct clone_file *file, const struct jaco_mount *mount,
				     size_t number)
{
	struct jaco_arena *arena = &file->cli->arena;
	struct jaco_pairs *known = &file->directories;
	bool is_bind = mount->type == JACO_MOUNT_BIND;
	const char *name = is_bind ? jaco_pairs_get(known, mount->source) : mount->source;

	if (is_bind ? !name && (mount->read_only || jaco_str_starts(mount->source, "/etc/"))
		    : mount->type != JACO_MOUNT_VOLUME)
		return NULL;
	if (name)
		return name;
	do
		name = jaco_arena_printf(arena, "data%zu", number++);
	while (jaco_yaml_get(file->volumes, name) ||
	       jaco_manifest_volume(file->clone->manifest, name));
	if (is_bind)
		*JACO_ARENA_APPEND(arena, known->items, known->n) =
			(struct jaco_pair){mount->source, name};
	return name;
}

static void clone_declare_volume(const struct clone_file *file, const char *name)
{
	struct jaco_arena *arena = &file->cli->arena;

	jaco_yaml_set(arena, file->volumes, name, file->volumes->pos,
		      jaco_yaml_new(arena, JACO_YAML_MAP, file->volumes->pos));
}

/* Replace each data mount with a new volume. */
static int clone_replace_volumes(struct clone_file *file, const struct jaco_service *service,
				 struct jaco_yaml_node *own, struct jaco_err *err)
{
	const struct clone_filler *filler = file->clone->filler;
	struct jaco_yaml_node *list = jaco_yaml_get(own, "volumes");
	struct cli *cli = file->cli;

	for (size_t i = 0; list && i < list->n; i++) {
		const char *target = jaco_compose_clean_path(
			&cli->arena, clone_mount_target(cli, list->entries[i].value));
		const struct jaco_mount *mount =
			JACO_FIND(service->mounts, service->n_mounts, .target, target);
		const char *name = mount ? clone_name_volume(file, mount, i) : NULL;

		if (!name)
			continue;
		if (filler && !jaco_yaml_get(file->volumes, name) &&
		    filler->fill(filler->ctx, mount, name, err) < 0)
			return jaco_err_pass(err);
		clone_declare_volume(file, name);
		if (!mount->subpath || file->clone->n_parts == 1)
			list->entries[i].value = jaco_yaml_new_text(
				&cli->arena, jaco_arena_printf(&cli->arena, "%s:%s", name, target),
				list->pos);
	}
	for (size_t i = 0; list && i < file->clone->n_parts; i++) {
		const struct clone_part *part = &file->clone->parts[i];

		if (part->path && jaco_str_eq(part->service, service->name) &&
		    !JACO_FIND(service->mounts, service->n_mounts, .target, part->target))
			jaco_yaml_append_text(&cli->arena, list, NULL, list->pos,
					      jaco_arena_printf(&cli->arena, "%s:%s", part->volume,
								part->target));
	}
	return 0;
}

/* The stored file mounts the imported anonymous volumes through a list that the clone lacks. */
static void clone_add_imported(struct cli *cli, const struct jaco_service *service,
			       const struct jaco_yaml_node *old, struct jaco_yaml_node *own)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];
		struct jaco_yaml_node *list = jaco_yaml_get(own, "volumes");
		bool is_listed = false;

		if (mount->type != JACO_MOUNT_VOLUME || !mount->source ||
		    !jaco_yaml_get(jaco_yaml_get(old, JACO_ANONYMOUS_KEY), mount->source))
			continue;
		if (!list || list->kind != JACO_YAML_SEQ) {
			list = jaco_yaml_new(&cli->arena, JACO_YAML_SEQ, own->pos);
			jaco_yaml_set(&cli->arena, own, "volumes", own->pos, list);
		}
		for (size_t k = 0; k < list->n; k++) {
			const char *target = clone_mount_target(cli, list->entries[k].value);

			is_listed |= jaco_str_eq(jaco_compose_clean_path(&cli->arena, target),
						 mount->target);
		}
		if (!is_listed)
			jaco_yaml_append_text(&cli->arena, list, NULL, own->pos, mount->target);
	}
}

/* Reduce the service to a single standalone replica. */
static void clone_drop_keys(struct jaco_yaml_node *own)
{
	struct jaco_yaml_node *deploy = jaco_yaml_get(own, "deploy");

	(void)jaco_yaml_remove(own, "scale");
	for (size_t i = 0; i < JACO_ARRAY_SIZE(dropped); i++)
		(void)jaco_yaml_remove(own, dropped[i]);
	if (!deploy || deploy->kind != JACO_YAML_MAP)
		return;
	(void)jaco_yaml_remove(deploy, "labels");
	(void)jaco_yaml_remove(deploy, "mode");
	(void)jaco_yaml_remove(deploy, "replicas");
}

static void clone_rewrite_archive_mode(struct cli *cli, struct jaco_yaml_node *word)
{
	const char *value;
	size_t n;

	if (word->kind != JACO_YAML_SCALAR)
		return;
	value = strstr(word->text, "archive_mode=");
	value = value ? value : strstr(word->text, "archive-mode=");
	if (!value)
		return;
	value += strlen("archive_mode=");
	value += strspn(value, "'\"");
	n = strspn(value, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ1");
	if (n > 0)
		word->text = jaco_arena_printf(&cli->arena, "%.*soff%s", (int)(value - word->text),
					       word->text, value + n);
}

/* A copy of PostgreSQL must not write to the archive of the original.  No configuration file can
 * override an option of the command. */
static void clone_stop_archiving(struct cli *cli, const struct jaco_yaml_node *own)
{
	struct jaco_yaml_node *command = jaco_yaml_get(own, "command");

	if (!command)
		return;
	clone_rewrite_archive_mode(cli, command);
	for (size_t i = 0; i < command->n; i++)
		clone_rewrite_archive_mode(cli, command->entries[i].value);
}

static void clone_filter_dependencies(const struct clone *clone, struct jaco_yaml_node *own)
{
	struct jaco_yaml_node *list = jaco_yaml_get(own, "depends_on");
	size_t n = 0;

	for (size_t i = 0; list && i < list->n; i++) {
		const struct jaco_yaml_entry *one = &list->entries[i];

		if (clone_has(clone, one->key ? one->key : one->value->text))
			list->entries[n++] = *one;
	}
	if (n > 0)
		list->n = n;
	else
		(void)jaco_yaml_remove(own, "depends_on");
}

static struct jaco_yaml_node *clone_add_node(struct jaco_arena *arena, struct jaco_yaml_node *map,
					     const char *key, enum jaco_yaml_kind kind)
{
	struct jaco_yaml_node *node = jaco_yaml_new(arena, kind, map->pos);

	jaco_yaml_set(arena, map, key, map->pos, node);
	return node;
}

static struct jaco_yaml_node *clone_add_network(struct jaco_arena *arena,
						struct jaco_yaml_node *map)
{
	return clone_add_node(arena, clone_add_node(arena, map, "networks", JACO_YAML_MAP),
			      "default", JACO_YAML_MAP);
}

/* The services of an application find each other as before, on one network. */
static void clone_connect(const struct clone_file *file, const struct jaco_service *service,
			  const char *mode, struct jaco_yaml_node *own)
{
	struct jaco_arena *arena = &file->cli->arena;
	struct jaco_yaml_node *aliases;

	if (mode && jaco_str_starts(mode, "service:") &&
	    clone_has(file->clone, mode + strlen("service:"))) {
		jaco_yaml_set_text(arena, own, "network_mode", own->pos, mode);
		return;
	}
	aliases = clone_add_node(arena, clone_add_network(arena, own), "aliases", JACO_YAML_SEQ);
	for (size_t i = 0; i <= service->n_attachments; i++) {
		const struct jaco_strings *names =
			i ? &service->attachments[i - 1].aliases : &service->dns_names;

		for (size_t k = 0; k < names->n; k++)
			jaco_yaml_append_text(arena, aliases, NULL, own->pos, names->items[k]);
	}
}

static int clone_write_service(struct clone_file *file, const struct jaco_service *service,
			       struct jaco_yaml_node *services, struct jaco_err *err)
{
	struct jaco_yaml_node *own =
		jaco_yaml_get(jaco_yaml_get(file->old, "services"), service->name);
	const char *mode = jaco_yaml_text(own, "network_mode");
	struct cli *cli = file->cli;

	if (!own || own->kind != JACO_YAML_MAP)
		return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "there is no service %s",
				    service->name);
	own = jaco_yaml_copy(&cli->arena, own);
	clone_drop_keys(own);
	clone_filter_dependencies(file->clone, own);
	if (file->clone->n_parts > 1)
		clone_connect(file, service, mode, own);
	clone_stop_archiving(cli, own);
	clone_add_imported(cli, service, file->old, own);
	jaco_yaml_set_text(&cli->arena, own, "image", own->pos, service->image);
	jaco_yaml_append(&cli->arena, services, service->name, own->pos, own);
	return clone_replace_volumes(file, service, own, err);
}

static int clone_write_compose(struct cli *cli, const struct clone *clone, struct jaco_buf *out,
			       struct jaco_err *err)
{
	static const char *const files[] = {"configs", "secrets"};
	const struct wire_bin *compose = &clone->revision->compose;
	struct jaco_arena *arena = &cli->arena;
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	struct jaco_pos pos = clone->manifest->services->pos;
	struct jaco_yaml_node *root = jaco_yaml_new(arena, JACO_YAML_MAP, pos);
	struct jaco_yaml_node *services = clone_add_node(arena, root, "services", JACO_YAML_MAP);
	struct clone_file file = {
		.cli = cli,
		.clone = clone,
		.old = jaco_yaml_parse("compose.yaml", compose->data, compose->n, arena, &findings),
		.volumes = clone_add_node(arena, root, "volumes", JACO_YAML_MAP)};

	for (const struct clone_part *at = clone->parts; at < clone->parts + clone->n_parts; at++) {
		if (at->volume)
			clone_declare_volume(&file, at->volume);
		if (at->path)
			*JACO_ARENA_APPEND(arena, file.directories.items, file.directories.n) =
				(struct jaco_pair){at->path, at->volume};
	}
	for (size_t i = 0; i < clone->manifest->n_services; i++)
		if (clone_has(clone, clone->manifest->services[i].name) &&
		    clone_write_service(&file, &clone->manifest->services[i], services, err) < 0)
			return jaco_err_pass(err);
	if (clone->n_parts > 1)
		jaco_yaml_set_text(arena, clone_add_network(arena, root), "internal", pos, "true");
	for (size_t i = 0; i < JACO_ARRAY_SIZE(files); i++)
		if (jaco_yaml_get(file.old, files[i]))
			jaco_yaml_append(arena, root, files[i], pos,
					 jaco_yaml_get(file.old, files[i]));
	jaco_yaml_render(out, root);
	return 0;
}

/* Leftover volumes of a deployment with this name would be reused, so reject them too. */
int clone_check(struct cli *cli, const char *name, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	size_t n;

	if (jaco_name_check_deployment(name, err) < 0)
		return jaco_err_wrap(err, "--as");
	if (deployment_view_open(cli, &view, name, err) < 0)
		return -(int)err->code;
	(void)jaco_report_volumes(&view, name, &cli->arena, &n);
	return n ? jaco_err_set(
			   err, JACO_CONFLICT,
			   "volumes of an earlier deployment %s exist. Choose another name, or "
			   "delete them with: jaco delete %s --volumes",
			   name, name)
		 : 0;
}

/* Its command may need the files of a certificate, but the domain belongs to the original. */
static void clone_add_certificates(struct cli *cli, const struct jaco_service *service,
				   struct jaco_yaml_node *own)
{
	struct jaco_arena *arena = &cli->arena;
	struct jaco_yaml_node *list = jaco_yaml_new(arena, JACO_YAML_SEQ, own->pos);

	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *file = &service->files[i];
		struct jaco_yaml_node *one;

		if (!file->domain || !jaco_str_eq(file->name, JACO_FILE_KEY))
			continue;
		one = jaco_yaml_new(arena, JACO_YAML_MAP, own->pos);
		jaco_yaml_set_text(arena, one, "domain", own->pos, JACO_COPY_DOMAIN);
		jaco_yaml_set_text(arena, one, "target", own->pos,
				   jaco_arena_strndup(arena, file->target,
						      strlen(file->target) - strlen(file->name)));
		jaco_yaml_set_text(arena, one, "mode", own->pos,
				   jaco_arena_printf(arena, "0%o", file->mode));
		jaco_yaml_set_text(arena, one, "uid", own->pos, file->uid ? file->uid : "0");
		jaco_yaml_set_text(arena, one, "gid", own->pos, file->gid ? file->gid : "0");
		jaco_yaml_append(arena, list, NULL, own->pos, one);
	}
	if (list->n)
		jaco_yaml_append(arena, own, "certificates", own->pos, list);
}

static const char *clone_write_overlay(struct cli *cli, const struct clone *clone)
{
	struct jaco_arena *arena = &cli->arena;
	struct jaco_pos pos = clone->manifest->services->pos;
	struct jaco_yaml_node *root = jaco_yaml_new(arena, JACO_YAML_MAP, pos);
	struct jaco_yaml_node *services = clone_add_node(arena, root, "services", JACO_YAML_SEQ);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	for (size_t i = 0; i < clone->manifest->n_services; i++) {
		const struct jaco_service *service = &clone->manifest->services[i];
		struct jaco_yaml_node *own = jaco_yaml_new(arena, JACO_YAML_MAP, pos);

		if (!clone_has(clone, service->name))
			continue;
		jaco_yaml_set_text(arena, own, "name", pos, service->name);
		if (clone->filler) {
			jaco_yaml_set_text(arena, own, "placement", pos, "hosts");
			jaco_yaml_append_text(arena,
					      clone_add_node(arena, own, "hosts", JACO_YAML_SEQ),
					      NULL, pos, clone->filler->node);
		}
		clone_add_certificates(cli, service, own);
		jaco_yaml_append(arena, services, NULL, pos, own);
	}
	jaco_yaml_render(&text, root);
	return jaco_arena_printf(arena, "deployment: %s\nbackup: off\n%s", clone->name,
				 jaco_buf_str(&text));
}

int clone_create(struct cli *cli, const struct clone *clone, struct jaco_err *err)
{
	const char *jaco = clone_write_overlay(cli, clone);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct wire_apply req = {.jaco = {jaco, strlen(jaco)},
				 .message = clone->filler ? "loss open" : MESSAGE,
				 .secrets_of = clone->revision->deployment};

	if (clone_write_compose(cli, clone, &text, err) < 0)
		return -(int)err->code;
	req.compose = (struct wire_bin){text.data, text.n};
	return cli_call(cli, &wire_raftd_deploy_apply, &req, NULL, err);
}

bool clone_is_unused(struct cli *cli, const char *name)
{
	const char *prefix =
		jaco_keys_operation(&cli->arena, jaco_arena_printf(&cli->arena, "%s/", name));
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct wire_deployment record;

	if (!revision_current(cli, name, true, &record) ||
	    deployment_view_open(cli, &view, name, &ignored) < 0)
		return false;
	JACO_VIEW_FOREACH_RECORD(&view, prefix, wire_operation, one)
		if (one->switched && one->created == record.created)
			return false;
	return record.revision == JACO_MAX(record.born, UINT64_C(1)) &&
	       jaco_str_eq(record.message, MESSAGE);
}

void clone_delete(struct cli *cli, const char *name)
{
	struct wire_delete req = {.deployment = name, .volumes = true};
	struct jaco_err err = JACO_ERR_INIT;

	if (cli_call(cli, &wire_raftd_deploy_delete, &req, NULL, &err) < 0 ||
	    operate_remove_data(cli, name, true, &err) < 0)
		out_say(cli, "could not delete %s: %s", name, err.text);
}
