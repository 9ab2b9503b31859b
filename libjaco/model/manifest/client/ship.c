/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/manifest/client/ship.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/client/client.h"
#include "libjaco/model/manifest/compose/compose.h"

#define SHIPPED_BYTES_MAX (128 * 1024)
#define SHIPPED_TOTAL_MAX (384 * 1024)
#define SHIPPED_FILES_MAX 100 /* of one directory */
#define SHIPPED_DEPTH_MAX 8

static bool ship_is_text(const struct jaco_document *document)
{
	return jaco_str_is_utf8(document->data, document->n) &&
	       !memchr(document->data, '\0', document->n);
}

void jaco_client_set_content(struct jaco_client *client, struct jaco_yaml_node *blob,
			     const struct jaco_document *document)
{
	char *text;

	if (ship_is_text(document)) {
		text = jaco_arena_strndup(client->arena, document->data, document->n);
	} else {
		text = jaco_arena_alloc(client->arena, JACO_BASE64_BYTES(document->n));
		jaco_base64_encode(text, (const uint8_t *)document->data, document->n);
		jaco_yaml_set_text(client->arena, blob, JACO_ENCODING_KEY, blob->pos, "base64");
	}
	jaco_yaml_set_text(client->arena, blob, "content", blob->pos, text);
}

/* "/srv/app/nginx.conf:/etc/nginx/nginx.conf:ro,z" */
static struct jaco_ship_source ship_read_short(struct jaco_client *client, const char *text)
{
	size_t n = strcspn(text, ":");
	const char *rest = text[n] ? text + n + 1 : "";
	size_t m = strcspn(rest, ":");
	const char *options = rest[m] ? rest + m + 1 : "";
	struct jaco_ship_source out = {.path = jaco_arena_strndup(client->arena, text, n),
				       .target = jaco_arena_strndup(client->arena, rest, m)};

	while (*options) {
		size_t length = strcspn(options, ",");

		out.is_read_only |= length == 2 && strncmp(options, "ro", 2) == 0;
		options += length + (options[length] == ',');
	}
	return out;
}

bool jaco_ship_is_true(const char *text)
{
	return text && jaco_str_eq_nocase(text, "true");
}

static struct jaco_ship_source ship_read_long(const struct jaco_yaml_node *item)
{
	const char *target = jaco_yaml_text(item, "target");

	return (struct jaco_ship_source){
		.path = jaco_yaml_text(item, "source"),
		.target = target ? target : "",
		.is_read_only = jaco_ship_is_true(jaco_yaml_text(item, "read_only"))};
}

struct jaco_ship_source jaco_ship_read_source(struct jaco_client *client,
					      const struct jaco_yaml_node *item)
{
	struct jaco_ship_source out = item->kind == JACO_YAML_MAP
					      ? ship_read_long(item)
					      : ship_read_short(client, item->text);

	out.is_script = jaco_path_is_below(out.target, "/docker-entrypoint-initdb.d");
	return out;
}

/* What a container would see of one source. */
struct parcel {
	size_t n, bytes, n_directories;
	struct {
		const char *path, *target;
		uint32_t mode;
	} *files;
};

/* False when it cannot be sent: too much, or not only files and directories. */
static bool ship_pack(struct jaco_client *client, const char *path, const char *target,
		      unsigned depth, struct parcel *parcel)
{
	const struct jaco_manifest_options *options = client->options;
	struct jaco_strings names = {0};
	struct jaco_file_info info;
	int found = options->look(options->read_ctx, path, &info);

	if (found > 0 && !(info.mode & 0004))
		return false; /* its owner would not come along */
	if (found > 0) {
		parcel->files = jaco_arena_append(client->arena, parcel->files, parcel->n,
						  sizeof(*parcel->files));
		parcel->files[parcel->n].path = path;
		parcel->files[parcel->n].target = target;
		parcel->files[parcel->n++].mode = info.mode;
		parcel->bytes += JACO_MIN(info.bytes, (uint64_t)SHIPPED_BYTES_MAX + 1);
		return parcel->n <= SHIPPED_FILES_MAX && parcel->bytes <= SHIPPED_BYTES_MAX;
	}
	if (found < 0 || depth == SHIPPED_DEPTH_MAX || !options->list ||
	    ++parcel->n_directories > SHIPPED_FILES_MAX ||
	    options->list(options->read_ctx, path, client->arena, &names) < 0)
		return false;
	for (size_t i = 0; i < names.n; i++)
		if (!ship_pack(client, jaco_client_join(client->arena, path, names.items[i]),
			       jaco_client_join(client->arena, target, names.items[i]), depth + 1,
			       parcel))
			return false;
	return true;
}

/* Nobody asked for files without :ro.  They may not make a document too large, so they share their
 * bound with whatever was read for it. */
static bool ship_collect(struct jaco_client *client, const struct jaco_ship_source *source,
			 struct parcel *parcel)
{
	size_t n_before = source->is_read_only ? client->n_shipped : client->n_bytes;

	return *source->target && client->options->look &&
	       ship_pack(client, source->path, source->target, 0, parcel) && parcel->n > 0 &&
	       n_before + parcel->bytes <= SHIPPED_TOTAL_MAX;
}

bool jaco_ship_fits(struct jaco_client *client, const struct jaco_ship_source *source)
{
	struct parcel parcel = {0};

	return ship_collect(client, source, &parcel);
}

struct jaco_yaml_node *jaco_ship_make_mount(struct jaco_client *client, struct jaco_pos pos,
					    const char *type, const char *target)
{
	struct jaco_yaml_node *map = jaco_yaml_new(client->arena, JACO_YAML_MAP, pos);

	jaco_yaml_set_text(client->arena, map, "type", map->pos, type);
	jaco_yaml_set_text(client->arena, map, "target", map->pos, target);
	return map;
}

const char *jaco_ship_read_target(struct jaco_client *client, const struct jaco_yaml_node *item)
{
	struct jaco_ship_source source = item->kind == JACO_YAML_SCALAR
						 ? ship_read_short(client, item->text)
						 : ship_read_long(item);

	/* an anonymous volume has only a target: "/app/cache" or "/app/cache:ro" */
	return item->kind == JACO_YAML_SCALAR && *source.target != '/' ? source.path
								       : source.target;
}

bool jaco_ship_is_hidden(struct jaco_client *client, const struct jaco_yaml_node *volumes,
			 const char *dir, const char *path)
{
	for (size_t i = 0; i < volumes->n; i++) {
		const char *other = jaco_ship_read_target(client, volumes->entries[i].value);

		if (strcmp(other, dir) != 0 && jaco_path_is_below(other, dir) &&
		    jaco_path_is_below(path, other))
			return true;
	}
	return false;
}

static bool ship_is_below_tmpfs(const struct jaco_yaml_node *tmpfs, const char *target)
{
	size_t n = !tmpfs ? 0 : tmpfs->kind == JACO_YAML_SEQ ? tmpfs->n : 1;

	for (size_t i = 0; i < n; i++) {
		const struct jaco_yaml_node *item =
			tmpfs->kind == JACO_YAML_SEQ ? tmpfs->entries[i].value : tmpfs;
		size_t length = item->kind == JACO_YAML_SCALAR ? strcspn(item->text, ":") : 0;

		if (length > 0 && strncmp(target, item->text, length) == 0 &&
		    (target[length] == '/' || item->text[length - 1] == '/'))
			return true;
	}
	return false;
}

/* Can the container write the file that is sent to @target?  Where its root is locked, or another
 * mount lies over the place, runtimed mounts the file to be read. */
static bool ship_is_writable(struct jaco_client *client, const struct jaco_yaml_node *service,
			     const char *target)
{
	const struct jaco_yaml_node *volumes = jaco_yaml_get(service, "volumes");

	if (jaco_ship_is_true(jaco_yaml_text(service, "read_only")) ||
	    ship_is_below_tmpfs(jaco_yaml_get(service, "tmpfs"), target))
		return false;
	for (size_t i = 0; i < volumes->n; i++) {
		const char *other = jaco_ship_read_target(client, volumes->entries[i].value);

		if (strcmp(other, target) != 0 && jaco_path_is_below(target, other))
			return false;
	}
	return true;
}

/* A deployed one that is writable stays so, or the same files would replace its containers. */
static bool ship_has_writable_tmpfs(const struct jaco_client *client, const char *name,
				    const char *target)
{
	const struct jaco_manifest *deployed = jaco_client_deployed(client);
	const struct jaco_service *old = deployed ? jaco_manifest_service(deployed, name) : NULL;
	const struct jaco_mount *before;

	target = jaco_compose_clean_path(client->arena, target);
	before = old ? JACO_FIND(old->mounts, old->n_mounts, .target, target) : NULL;
	return before && before->type == JACO_MOUNT_TMPFS && !before->read_only;
}

bool jaco_ship_mount(struct jaco_client *client, const struct jaco_yaml_entry *service, size_t at,
		     bool is_read_only)
{
	struct jaco_yaml_node *volumes = jaco_yaml_get(service->value, "volumes");
	struct jaco_yaml_node *item = volumes->entries[at].value;
	struct jaco_ship_source source = jaco_ship_read_source(client, item);
	struct parcel parcel = {0};
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_document *documents;
	bool is_file, is_copy = !is_read_only && !source.is_script;

	if (source.is_read_only != is_read_only || !ship_collect(client, &source, &parcel))
		return false;
	is_file = parcel.files[0].path == source.path;
	if (is_copy && (!is_file || !ship_is_writable(client, service->value, source.target)))
		return false;
	documents = jaco_arena_alloc_n(client->arena, parcel.n, sizeof(*documents));
	for (size_t i = 0; i < parcel.n; i++)
		if (jaco_client_fetch(client, parcel.files[i].path, &documents[i], &ignored) < 0)
			return false;
	/* a database, or a file that waits for its first line, except in a preview */
	if (is_copy &&
	    (documents[0].n == 0 ? !client->options->preview : !ship_is_text(&documents[0])))
		return false;
	client->n_shipped += parcel.bytes;
	if (!is_file)
		*item = *jaco_ship_make_mount(client, item->pos, "tmpfs", source.target);
	if (!is_file && is_read_only &&
	    !ship_has_writable_tmpfs(client, service->key, source.target))
		jaco_yaml_set_text(client->arena, item, "read_only", item->pos, "true");
	for (size_t i = 0; i < parcel.n; i++) {
		struct jaco_yaml_node *file;

		if (!is_file &&
		    jaco_ship_is_hidden(client, volumes, source.target, parcel.files[i].target))
			continue;
		file = jaco_ship_make_mount(client, item->pos, "bind", parcel.files[i].target);
		jaco_yaml_set_text(client->arena, file, "source", file->pos, parcel.files[i].path);
		jaco_client_set_content(client, file, &documents[i]);
		jaco_yaml_set_text(client->arena, file, "x-jaco-mode", file->pos,
				   jaco_arena_printf(client->arena, "%04o", parcel.files[i].mode));
		if (is_copy && !client->options->preview)
			jaco_yaml_set_text(client->arena, file, "x-jaco-kept", file->pos,
					   jaco_client_relative(client, source.path));
		if (is_file)
			*item = *file;
		else
			jaco_yaml_append(client->arena, volumes, NULL, item->pos, file);
	}
	return true;
}
