/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/clone.h"

#include <string.h>

#include "cli/command/deployment_view.h"
#include "cli/commands.h"
#include "cli/follow/revision.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"
#include "libjaco/model/manifest/yaml/yaml.h"
#include "libjaco/model/name.h"
#include "libjaco/status/report/report.h"

#define MESSAGE "backup restore"

/* Service keys that refer to other services or could conflict with them. */
static const char *const dropped[] = {
	"build",  "container_name", "depends_on",   "expose",       "external_links", "ipc",
	"labels", "links",          "mac_address",  "network_mode", "networks",       "pid",
	"ports",  "profiles",       "volumes_from",
};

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

/* The service's data mount at @target, or NULL.  Files such as /etc/localtime are not data. */
static const struct jaco_mount *clone_find_data_mount(const struct jaco_service *service,
						      const char *target)
{
	for (size_t i = 0; i < service->n_mounts; i++) {
		const struct jaco_mount *mount = &service->mounts[i];

		if (jaco_str_eq(mount->target, target) &&
		    (mount->type == JACO_MOUNT_VOLUME ||
		     (mount->type == JACO_MOUNT_BIND && !mount->read_only &&
		      !jaco_str_starts(mount->source, "/etc/"))))
			return mount;
	}
	return NULL;
}

/* Replace each data mount with a new volume, and declare it in @volumes. */
static int clone_replace_volumes(struct cli *cli, const struct jaco_service *service,
				 struct jaco_yaml_node *own, struct jaco_yaml_node *volumes,
				 const struct clone_filler *filler, struct jaco_err *err)
{
	struct jaco_yaml_node *list = jaco_yaml_get(own, "volumes");

	for (size_t i = 0; list && i < list->n; i++) {
		const char *target = jaco_compose_clean_path(
			&cli->arena, clone_mount_target(cli, list->entries[i].value));
		const struct jaco_mount *mount = clone_find_data_mount(service, target);
		const char *name, *text;

		if (!mount)
			continue;
		name = mount->type == JACO_MOUNT_VOLUME && mount->source
			       ? mount->source
			       : jaco_arena_printf(&cli->arena, "data%zu", i);
		if (filler && !jaco_yaml_get(volumes, name) &&
		    filler->fill(filler->ctx, mount, name, err) < 0)
			return jaco_err_pass(err);
		text = jaco_arena_printf(&cli->arena, "%s:%s", name, target);
		list->entries[i].value = jaco_yaml_new_text(&cli->arena, text, list->pos);
		jaco_yaml_set(&cli->arena, volumes, name, list->pos,
			      jaco_yaml_new(&cli->arena, JACO_YAML_MAP, list->pos));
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

static int clone_write_compose(struct cli *cli, const struct jaco_service *service,
			       const struct wire_bin *compose, const struct clone_filler *filler,
			       struct jaco_buf *out, struct jaco_err *err)
{
	static const char *const files[] = {"configs", "secrets"};
	struct jaco_arena *arena = &cli->arena;
	struct jaco_findings findings = JACO_FINDINGS_INIT(arena);
	struct jaco_yaml_node *old =
		jaco_yaml_parse("compose.yaml", compose->data, compose->n, arena, &findings);
	struct jaco_yaml_node *own = jaco_yaml_get(jaco_yaml_get(old, "services"), service->name);
	struct jaco_yaml_node *root, *services, *volumes;
	struct jaco_pos pos = service->pos;

	if (!own || own->kind != JACO_YAML_MAP)
		return jaco_err_set(err, JACO_UNKNOWN_SERVICE, "there is no service %s",
				    service->name);
	root = jaco_yaml_new(arena, JACO_YAML_MAP, pos);
	services = jaco_yaml_new(arena, JACO_YAML_MAP, pos);
	volumes = jaco_yaml_new(arena, JACO_YAML_MAP, pos);
	clone_drop_keys(own);
	clone_stop_archiving(cli, own);
	clone_add_imported(cli, service, old, own);
	if (clone_replace_volumes(cli, service, own, volumes, filler, err) < 0)
		return jaco_err_pass(err);
	jaco_yaml_set_text(arena, own, "image", pos, service->image);
	jaco_yaml_append(arena, services, service->name, pos, own);
	jaco_yaml_append(arena, root, "services", pos, services);
	jaco_yaml_append(arena, root, "volumes", pos, volumes);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(files); i++)
		if (jaco_yaml_get(old, files[i]))
			jaco_yaml_append(arena, root, files[i], pos, jaco_yaml_get(old, files[i]));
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

/* @node may be NULL. */
static const char *clone_write_overlay(struct cli *cli, const struct jaco_service *service,
				       const char *name, const char *node)
{
	struct jaco_arena *arena = &cli->arena;
	struct jaco_pos pos = service->pos;
	struct jaco_yaml_node *root = jaco_yaml_new(arena, JACO_YAML_MAP, pos);
	struct jaco_yaml_node *services = jaco_yaml_new(arena, JACO_YAML_SEQ, pos);
	struct jaco_yaml_node *own = jaco_yaml_new(arena, JACO_YAML_MAP, pos);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;

	jaco_yaml_set_text(arena, own, "name", pos, service->name);
	if (node) {
		struct jaco_yaml_node *hosts = jaco_yaml_new(arena, JACO_YAML_SEQ, pos);

		jaco_yaml_append_text(arena, hosts, NULL, pos, node);
		jaco_yaml_set_text(arena, own, "placement", pos, "hosts");
		jaco_yaml_append(arena, own, "hosts", pos, hosts);
	}
	clone_add_certificates(cli, service, own);
	jaco_yaml_append(arena, services, NULL, pos, own);
	jaco_yaml_append(arena, root, "services", pos, services);
	jaco_yaml_render(&text, root);
	return jaco_arena_printf(arena, "deployment: %s\nbackup: off\n%s", name,
				 jaco_buf_str(&text));
}

int clone_create(struct cli *cli, const struct jaco_service *service,
		 const struct wire_revision *revision, const char *name,
		 const struct clone_filler *filler, struct jaco_err *err)
{
	const char *jaco = clone_write_overlay(cli, service, name, filler ? filler->node : NULL);
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct wire_apply req = {.jaco = {jaco, strlen(jaco)},
				 .message = filler ? "loss open" : MESSAGE,
				 .secrets_of = revision->deployment};

	if (clone_write_compose(cli, service, &revision->compose, filler, &text, err) < 0)
		return -(int)err->code;
	req.compose = (struct wire_bin){text.data, text.n};
	return cli_call(cli, &wire_raftd_deploy_apply, &req, NULL, err);
}

bool clone_is_unused(struct cli *cli, const char *name)
{
	struct wire_deployment record;

	return revision_current(cli, name, true, &record) &&
	       record.revision == JACO_MAX(record.born, UINT64_C(1)) &&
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
