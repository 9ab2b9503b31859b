/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_volumes.c - volumes:, tmpfs: and devices:. */
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/compose/compose.h"

#define VOLUME_REMEDY "write \"name:/path\", \"/host/path:/path\" or \"name:/path:ro\""

/* No volume's name has a slash: "data/config" is one below the file's directory. */
static bool is_path(const char *source)
{
	return *source == '.' || *source == '~' || strchr(source, '/');
}

static void add_mount(struct jaco_read *read, struct jaco_service *service, struct jaco_mount mount)
{
	mount.order = (uint32_t)service->n_mounts;
	*JACO_ARENA_APPEND(read->arena, service->mounts, service->n_mounts) = mount;
}

/* Paths that begin with "." or "~" are made absolute by the client.  A server that still sees one
 * cannot know what they are relative to. */
static void finish_bind(struct jaco_read *read, struct jaco_mount *mount)
{
	if (*mount->source == '/') /* else left as written: for placement hosts only (resolve.c) */
		mount->source = jaco_compose_clean_path(read->arena, mount->source);
}

static bool check_target(struct jaco_read *read, struct jaco_mount *mount)
{
	if (!mount->target || *mount->target != '/')
		return jaco_read_error(read, mount->pos, VOLUME_REMEDY,
				       "the path in the container must be absolute, not \"%.80s\"",
				       mount->target ? mount->target : "");
	mount->target = jaco_compose_clean_path(read->arena, mount->target);
	return true;
}

static const char *const propagation[] = {"private", "rprivate", "shared",
					  "rshared", "slave",	 "rslave"};

static void read_option(struct jaco_read *read, struct jaco_mount *mount, const char *option)
{
	static const char *const usual[] = {"", "rw", "cached", "delegated", "consistent"};

	if (strcmp(option, "ro") == 0 || strcmp(option, "readonly") == 0) {
		mount->read_only = true;
		return;
	}
	if (strcmp(option, "z") == 0 || strcmp(option, "Z") == 0) {
		mount->selinux = option;
		return;
	}
	if (strcmp(option, "nocopy") == 0 || strcmp(option, "volume-nocopy") == 0) {
		mount->no_copy = true;
		return;
	}
	if (jaco_str_is_in(option, propagation, JACO_ARRAY_SIZE(propagation))) {
		mount->propagation = option;
		return;
	}
	if (!jaco_str_is_in(option, usual, JACO_ARRAY_SIZE(usual)))
		jaco_read_warn(read, mount->pos, "unknown volume option \"%.40s\" is ignored",
			       option);
}

/* In "/data:ro" the second part is a mode; in "/data:srv" a path that lacks its slash. */
static bool is_mode(struct jaco_arena *arena, const char *text)
{
	static const char *const modes[] = {"ro", "rw", "z", "Z", "nocopy", "readonly"};
	const char *first = jaco_arena_strndup(arena, text, strcspn(text, ","));

	return jaco_str_is_in(first, modes, JACO_ARRAY_SIZE(modes)) ||
	       jaco_str_is_in(first, propagation, JACO_ARRAY_SIZE(propagation));
}

static void read_short(struct jaco_read *read, struct jaco_service *service,
		       const struct jaco_yaml_node *node)
{
	struct jaco_mount mount = {.type = JACO_MOUNT_VOLUME, .pos = node->pos};
	char *text = jaco_arena_strdup(read->arena, node->text);
	char *colon = strchr(text, ':');
	char *mode = NULL;

	if (colon && colon == text + 1 && jaco_ascii_is_alnum(text[0]) && text[2] == '\\') {
		jaco_read_error(read, node->pos, VOLUME_REMEDY, "\"%.80s\" is a Windows path",
				node->text);
		return;
	}
	mount.target = text;
	if (colon) {
		*colon++ = '\0';
		mode = strchr(colon, ':');
		if (mode)
			*mode++ = '\0';
		else if (*text == '/' && is_mode(read->arena, colon)) {
			mode = colon; /* of an anonymous volume */
			colon = NULL;
		}
	}
	if (colon) {
		mount.source = text;
		mount.target = colon;
		if (!*text) {
			jaco_read_error_empty(read, node, VOLUME_REMEDY,
					      "the source is missing before the colon in \"%.80s\"",
					      node->text);
			return;
		}
		if (is_path(text)) {
			mount.type = JACO_MOUNT_BIND;
			mount.create_host_path = true;
		}
	}
	if (!check_target(read, &mount))
		return;
	for (char *save = NULL, *option = mode ? strtok_r(mode, ",", &save) : NULL; option;
	     option = strtok_r(NULL, ",", &save))
		read_option(read, &mount, option);
	if (mount.type == JACO_MOUNT_BIND)
		finish_bind(read, &mount);
	add_mount(read, service, mount);
}

struct long_mount {
	const char *type;
	struct jaco_mount mount;
	const char *encoding;     /* of content: */
	struct jaco_opt_i64 mode; /* the same */
	const char *kept;         /* the same */
};

static void fill_type(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct long_mount *form = out;

	if (!jaco_read_text(read, node, &form->type) || !form->type)
		return;
	form->mount.is_sent = strcmp(form->type, JACO_SENT_TYPE) == 0;
	if (strcmp(form->type, "bind") == 0)
		form->mount.type = JACO_MOUNT_BIND;
	else if (strcmp(form->type, "volume") == 0)
		form->mount.type = JACO_MOUNT_VOLUME;
	else if (strcmp(form->type, "tmpfs") == 0)
		form->mount.type = JACO_MOUNT_TMPFS;
	else if (strcmp(form->type, "image") == 0 || form->mount.is_sent)
		form->mount.type = JACO_MOUNT_IMAGE;
	else
		jaco_read_error(read, node->pos, "use bind, volume, tmpfs or image",
				"mount type \"%.40s\" is not supported", form->type);
}

static void fill_propagation(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char **text = out;

	jaco_fill_text(read, node, out);
	if (*text && !jaco_str_is_in(*text, propagation, JACO_ARRAY_SIZE(propagation)))
		jaco_read_mistake(read, node->pos, "use rprivate, rshared or rslave",
				  "\"%.40s\" is not a propagation mode", *text);
}

static void fill_selinux(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const char **text = out;

	jaco_fill_text(read, node, out);
	if (*text && strcmp(*text, "z") != 0 && strcmp(*text, "Z") != 0)
		jaco_read_mistake(read, node->pos, "use z or Z",
				  "\"%.40s\" is not an SELinux label", *text);
}

static const struct jaco_key_row bind_rows[] = {
	{"create_host_path", JACO_HONOURED, jaco_fill_bool,
	 offsetof(struct jaco_mount, create_host_path)},
	{"propagation", JACO_HONOURED, fill_propagation, offsetof(struct jaco_mount, propagation)},
	{"recursive", JACO_IGNORED, NULL},
	{"selinux", JACO_HONOURED, fill_selinux, offsetof(struct jaco_mount, selinux)},
	{NULL},
};

static const struct jaco_key_row volume_rows[] = {
	{"labels", JACO_IGNORED, NULL, 0, "labels of a mount are ignored; label the volume"},
	{"nocopy", JACO_HONOURED, jaco_fill_bool, offsetof(struct jaco_mount, no_copy)},
	{"subpath", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_mount, subpath), NULL},
	{NULL},
};

static const struct jaco_key_row tmpfs_rows[] = {
	{"mode", JACO_HONOURED, jaco_compose_fill_mode, offsetof(struct jaco_mount, tmpfs_mode)},
	{"size", JACO_HONOURED, jaco_fill_size, offsetof(struct jaco_mount, tmpfs_bytes)},
	{NULL},
};

static const struct jaco_key_row image_rows[] = {
	{"subpath", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_mount, subpath), NULL},
	{NULL},
};

static const struct jaco_key_row mount_rows[] = {
	{"bind", JACO_HONOURED, .rows = bind_rows, .text = "bind options",
	 .offset = offsetof(struct long_mount, mount)},
	{"consistency", JACO_SILENT, NULL},
	{"content", JACO_SILENT, NULL}, /* read_long() */
	{"image", JACO_HONOURED, .rows = image_rows, .text = "image options",
	 .offset = offsetof(struct long_mount, mount)},
	{"is_directory", JACO_SILENT, NULL},
	{"read_only", JACO_HONOURED, jaco_fill_bool,
	 offsetof(struct long_mount, mount) + offsetof(struct jaco_mount, read_only)},
	{"source", JACO_HONOURED, jaco_fill_text,
	 offsetof(struct long_mount, mount) + offsetof(struct jaco_mount, source)},
	{"target", JACO_HONOURED, jaco_fill_text,
	 offsetof(struct long_mount, mount) + offsetof(struct jaco_mount, target)},
	{"tmpfs", JACO_HONOURED, .rows = tmpfs_rows, .text = "tmpfs options",
	 .offset = offsetof(struct long_mount, mount)},
	{"type", JACO_HONOURED, fill_type},
	{"volume", JACO_HONOURED, .rows = volume_rows, .text = "volume options",
	 .offset = offsetof(struct long_mount, mount)},
	{"x-jaco-encoding", JACO_HONOURED, jaco_fill_text, offsetof(struct long_mount, encoding)},
	{"x-jaco-kept", JACO_HONOURED, jaco_fill_text, offsetof(struct long_mount, kept)},
	{"x-jaco-mode", JACO_HONOURED, jaco_compose_fill_mode, offsetof(struct long_mount, mode)},
	{NULL},
};

/* The file that is to be there, beside its source: an extension of Coolify; and what the client has
 * sent along, which has a mode. */
static void add_content(struct jaco_read *read, struct jaco_service *service,
			const struct long_mount *form, const struct jaco_yaml_node *content)
{
	const struct jaco_mount *mount = &form->mount;
	struct jaco_file file = {.name = mount->target,
				 .target = mount->target,
				 .is_kept = form->kept || (!form->mode.is_set && !mount->read_only),
				 .is_read_only = mount->read_only,
				 .source = form->kept,
				 .mode = form->mode.is_set ? (uint32_t)form->mode.value : 0644,
				 .pos = mount->pos};

	if (!jaco_read_is_scalar(read, content) ||
	    !jaco_compose_take_content(read, mount->pos, content->text, form->encoding,
				       &file.content, &file.content_bytes))
		return;
	jaco_compose_add_file(read, service, &file);
}

static void read_long(struct jaco_read *read, struct jaco_service *service,
		      const struct jaco_yaml_node *node)
{
	struct long_mount form = {
		.mount = {.type = JACO_MOUNT_VOLUME, .pos = node->pos, .create_host_path = true}};
	const struct jaco_yaml_node *content = jaco_yaml_get(node, "content");
	const struct jaco_yaml_node *source = jaco_yaml_get(node, "source");
	size_t n_before = read->findings->n_errors;

	jaco_read_rows(read, node, mount_rows, &form, "a volume");
	if (read->findings->n_errors > n_before)
		return;
	if (!form.type && form.mount.source && is_path(form.mount.source))
		form.mount.type = JACO_MOUNT_BIND;
	if (form.mount.type == JACO_MOUNT_TMPFS)
		form.mount.source = NULL;
	if (form.mount.type != JACO_MOUNT_BIND)
		form.mount.create_host_path = false;
	if (!check_target(read, &form.mount))
		return;
	if (content) {
		add_content(read, service, &form, content);
		return;
	}
	if (form.mount.type == JACO_MOUNT_BIND) {
		if (!form.mount.source) {
			jaco_read_error_empty(read, source ? source : node,
					      "add source: with a path of the host",
					      "a bind mount needs a source");
			return;
		}
		if (!is_path(form.mount.source))
			form.mount.source =
				jaco_arena_printf(read->arena, "./%s", form.mount.source);
		finish_bind(read, &form.mount);
	}
	if (form.mount.type == JACO_MOUNT_IMAGE &&
	    (!form.mount.source || !jaco_imageref_is_valid(form.mount.source))) {
		jaco_read_error_empty(read, source ? source : node,
				      "write one such as registry.example.com/assets:1.2",
				      "the source of an image mount must be an image");
		return;
	}
	if (form.mount.is_sent && (!jaco_imageref_sent(form.mount.source) || form.mount.subpath)) {
		jaco_read_error(read, node->pos, "mount a relative path with :ro instead",
				"only the jaco command writes mounts of type " JACO_SENT_TYPE);
		return;
	}
	form.mount.read_only |= form.mount.type == JACO_MOUNT_IMAGE;
	if (form.mount.type == JACO_MOUNT_VOLUME && source && source->empty && !form.mount.source)
		jaco_read_warn(read, source->pos,
			       "variable %.100s is empty: an anonymous volume is used",
			       source->empty);
	add_mount(read, service, form.mount);
}

void jaco_compose_fill_volumes(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node) ||
	    !jaco_compose_check_count(read, node, COMPOSE_MOUNTS_MAX, "volumes of one service"))
		return;
	jaco_compose_read_forms(read, node, &service->s, read_short, read_long);
}

/* SERVICE[:ro|:rw]; "container:NAME" is somebody else's. */
static bool read_from(struct jaco_read *read, const struct jaco_yaml_node *node,
		      struct compose_from *out)
{
	const char *colon;

	if (jaco_read_is_unset(node))
		jaco_read_skip_empty(read, node);
	if (!jaco_read_is_scalar(read, node) || jaco_read_is_unset(node))
		return false;
	if (jaco_str_starts(node->text, "container:"))
		return jaco_read_error(read, node->pos,
				       "name a service of this file, or mount its volume by name",
				       "volumes of \"%.80s\" are not shared", node->text);
	colon = strchr(node->text, ':');
	if (colon && strcmp(colon, ":ro") != 0 && strcmp(colon, ":rw") != 0)
		return jaco_read_error(read, node->pos, "write ro or rw",
				       "\"%.40s\" is not a mode of volumes_from", colon + 1);
	*out = (struct compose_from){
		.service = colon ? jaco_arena_strndup(read->arena, node->text,
						      (size_t)(colon - node->text))
				 : node->text,
		.is_read_only = colon && colon[2] == 'o',
		.pos = node->pos,
	};
	return true;
}

void jaco_compose_fill_volumes_from(struct jaco_read *read, const struct jaco_yaml_node *node,
				    void *out)
{
	struct compose_service *service = out;

	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node))
		return;
	service->volumes_from =
		jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(*service->volumes_from));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		service->n_volumes_from += read_from(
			read, entry->value, &service->volumes_from[service->n_volumes_from]);
}

void jaco_compose_fill_tmpfs(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;
	struct jaco_strings items;

	if (!jaco_read_strings(read, node, &items))
		return;
	jaco_strings_sort(&items, true);
	service->s.tmpfs = jaco_arena_alloc_n(read->arena, items.n + 1, sizeof(struct jaco_tmpfs));
	service->s.n_tmpfs = 0;
	for (size_t i = 0; i < items.n; i++) {
		const char *colon = strchr(items.items[i], ':');
		size_t n = colon ? (size_t)(colon - items.items[i]) : strlen(items.items[i]);
		struct jaco_tmpfs tmpfs = {
			.target = jaco_arena_strndup(read->arena, items.items[i], n),
			.options = colon ? colon + 1 : "",
		};

		if (*tmpfs.target != '/') {
			jaco_read_error(read, node->pos, "write an absolute path such as /run",
					"tmpfs path \"%.80s\" is not absolute", tmpfs.target);
			continue;
		}
		tmpfs.target = jaco_compose_clean_path(read->arena, tmpfs.target);
		service->s.tmpfs[service->s.n_tmpfs++] = tmpfs;
	}
}

/* -- devices ------------------------------------------------------------------------------ */

static int compare_devices(const void *a, const void *b)
{
	const struct jaco_device *left = a;
	const struct jaco_device *right = b;
	int by_target = strcmp(left->target, right->target);

	return by_target ? by_target : strcmp(left->source, right->source);
}

static bool split_device(struct jaco_arena *arena, const char *text, struct jaco_device *out)
{
	char *copy = jaco_arena_strdup(arena, text);
	char *target = strchr(copy, ':');
	char *permissions = NULL;

	if (target)
		*target++ = '\0';
	if (target)
		permissions = strchr(target, ':');
	if (permissions)
		*permissions++ = '\0';
	/* "/dev/x:rwm": the second part may be the permissions */
	if (target && !permissions && *target != '/' && strspn(target, "rwm") == strlen(target)) {
		permissions = target;
		target = NULL;
	}
	out->source = copy;
	out->target = target && *target ? target : copy;
	out->permissions = permissions && *permissions ? permissions : "rwm";
	return *copy == '/' && *out->target == '/' &&
	       strspn(out->permissions, "rwm") == strlen(out->permissions);
}

static const struct jaco_key_row device_rows[] = {
	{"permissions", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_device, permissions)},
	{"source", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_device, source)},
	{"target", JACO_HONOURED, jaco_fill_text, offsetof(struct jaco_device, target)},
	{NULL},
};

static bool read_device(struct jaco_read *read, const struct jaco_yaml_node *node,
			struct jaco_device *out)
{
	const char *equals;

	*out = (struct jaco_device){.permissions = "rwm"};
	if (node->kind == JACO_YAML_MAP) {
		jaco_read_rows(read, node, device_rows, out, "a device");
		if (!out->source)
			return jaco_read_error(read, node->pos, "add source: /dev/...",
					       "a device needs a source");
		if (!out->target)
			out->target = out->source;
		if (!out->permissions)
			out->permissions = "rwm";
		out->is_cdi = *out->source != '/';
		return true;
	}
	if (jaco_read_is_unset(node))
		jaco_read_skip_empty(read, node);
	if (!jaco_read_is_scalar(read, node) || jaco_read_is_unset(node))
		return false;
	equals = strchr(node->text, '=');
	if (*node->text != '/' && equals && strchr(node->text, '/')) {
		*out = (struct jaco_device){.source = node->text,
					    .target = node->text,
					    .permissions = "rwm",
					    .is_cdi = true};
		return true;
	}
	if (!split_device(read->arena, node->text, out))
		return jaco_read_error(read, node->pos, "write \"/dev/x:/dev/x:rwm\"",
				       "\"%.80s\" is not a device", node->text);
	return true;
}

void jaco_compose_fill_devices(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct compose_service *service = out;
	size_t kept = 0;

	if (jaco_read_is_unset(node) || !jaco_read_is_seq(read, node))
		return;
	service->s.devices =
		jaco_arena_alloc_n(read->arena, node->n + 1, sizeof(struct jaco_device));
	for (const struct jaco_yaml_entry *entry = NULL; jaco_read_next(read, node, &entry);)
		kept += read_device(read, entry->value, &service->s.devices[kept]);
	service->s.n_devices = kept;
	if (kept > 1)
		qsort(service->s.devices, kept, sizeof(struct jaco_device), compare_devices);
}
