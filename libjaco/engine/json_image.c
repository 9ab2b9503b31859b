/* SPDX-License-Identifier: Apache-2.0
 *
 * json_image.c - parses the engine's JSON for images and for its own version and settings. */
#include "libjaco/engine/json.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/engine/json_cursor.h"
#include "libjaco/engine/json_out.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/recipe/binary_log.h"

/* "linux/arm/v7", as registries write it. */
static void parse_image_platform(const struct json_cursor *at, const char *arch_name,
				 const char *variant_name, char *out, size_t bytes)
{
	char os[16], arch[16], variant[16] = "";

	json_cursor_text(at, "Os", os, sizeof(os));
	json_cursor_text(at, arch_name, arch, sizeof(arch));
	if (variant_name)
		json_cursor_text(at, variant_name, variant, sizeof(variant));
	if (arch[0])
		jaco_str_format(out, bytes, "%s/%s%s%s", os[0] ? os : "linux", arch,
				variant[0] ? "/" : "", variant);
}

/* These details are optional: the image can run without them, so errors are ignored. */
static void parse_image_details(const json_t *object, struct engine_image *image)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct json_cursor at = {.object = object, .where = "", .err = &ignored};
	struct json_cursor root = json_cursor_enter(&at, "RootFS"),
			   metadata = json_cursor_enter(&at, "Metadata");
	const json_t *layers = json_cursor_array(&root, "Layers"), *layer;
	int64_t bytes = json_cursor_int(&at, "Size");
	size_t i;

	parse_image_platform(&at, "Architecture", "Variant", image->platform,
			     sizeof(image->platform));
	image->bytes = bytes > 0 ? (uint64_t)bytes : 0;
	image->created_ms = json_cursor_time(&at, "Created");
	image->named_ms = JACO_MAX(json_cursor_time(&metadata, "LastTagTime"), 0);
	json_array_foreach((json_t *)layers, i, layer)
	{
		if (image->n_layers < ENGINE_LAYERS_MAX && json_is_string(layer) &&
		    jaco_str_copy(image->layers[image->n_layers], ENGINE_ID_BYTES,
				  json_string_value(layer)))
			image->n_layers++;
	}
}

static bool is_same_repository(const char *path, const char *of)
{
	size_t n = strcspn(of, "@");

	return path && strncmp(path, of, n) == 0 && path[n] == '@';
}

/* "web@sha256:..."; NULL if the image has no digest. */
static const char *parse_repo_digest(const json_t *root)
{
	const char *first =
		json_string_value(json_array_get(json_object_get(root, "RepoDigests"), 0));

	return first && *first != '<' && strchr(first, '@') ? first : NULL;
}

/* True if the image was pulled from a registry as @digest; false if built locally or unknown.
 *
 * Docker's classic store has digests only for pulled images.  Podman has one for every image, and a
 * second one, of the index, for a multi-platform pull.  In the containerd store the id is a digest
 * too, and Identity records the pulls. */
static bool has_registry_origin(const json_t *root, const char *digest, const char *id,
				bool is_podman)
{
	const json_t *all = json_object_get(root, "RepoDigests");
	const json_t *pulls = json_object_get(json_object_get(root, "Identity"), "Pull");

	if (is_podman)
		return is_same_repository(json_string_value(json_array_get(all, 1)), digest);
	return !jaco_str_eq(strchr(digest, '@') + 1, id) || json_array_size(pulls) > 0;
}

/* Errors are ignored, so that one malformed image does not fail the listing. */
static void parse_listed_image(const json_t *entry, bool is_podman,
			       struct engine_listed_image *image)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct json_cursor at = {.object = entry, .where = "", .err = &ignored};
	const json_t *names = json_object_get(entry, "RepoTags"), *name;
	int64_t bytes = json_cursor_int(&at, "Size");
	const char *digest = parse_repo_digest(entry);
	size_t i;

	json_cursor_name(&at, "Id", image->id, sizeof(image->id));
	image->bytes = bytes > 0 ? (uint64_t)bytes : 0;
	image->created_ms = json_cursor_int(&at, "Created") * 1000;
	if (digest && has_registry_origin(entry, digest, image->id, is_podman))
		(void)jaco_str_copy(image->digest, sizeof(image->digest), digest);
	json_array_foreach((json_t *)names, i, name)
	{
		const char *text = json_string_value(name);

		if (text && *text != '<' && image->n_names < ENGINE_TAGS_MAX &&
		    jaco_str_copy(image->names[image->n_names], JACO_IMAGE_MAX + 1, text))
			image->n_names++;
	}
}

int engine_json_image_list(const char *data, size_t n, bool is_podman,
			   void (*each)(void *ctx, const struct engine_listed_image *image),
			   void *ctx, struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_list(data, n, err);
	json_t *entry;
	size_t i;

	if (!root)
		return -JACO_DOCKER_ERROR;
	json_array_foreach(root, i, entry)
	{
		struct engine_listed_image image = {.bytes = 0};

		parse_listed_image(entry, is_podman, &image);
		if (image.id[0])
			each(ctx, &image);
	}
	return 0;
}

/* pgautoupgrade has PGTARGET. */
struct engine_postgres engine_json_postgres(const json_t *config)
{
	const json_t *variables = json_object_get(config, "Env");
	struct engine_postgres out = {.major = 0};
	uint64_t major = 0;

	for (size_t i = 0; i < json_array_size(variables); i++) {
		const char *text = json_string_value(json_array_get(variables, i));

		if (text && jaco_str_starts(text, "PGTARGET="))
			return (struct engine_postgres){.major = 0};
		if (text && jaco_str_starts(text, "PG_MAJOR=") &&
		    jaco_str_to_u64(text + strlen("PG_MAJOR="), 999, &major))
			out.major = (uint32_t)major;
		if (text && jaco_str_starts(text, "PGDATA=/"))
			(void)jaco_str_copy(out.data, sizeof(out.data), text + strlen("PGDATA="));
	}
	return out;
}

/* NULL unless the list @key has exactly one word. */
static const char *parse_only_word(const json_t *config, const char *key)
{
	const json_t *list = json_object_get(config, key);

	return json_array_size(list) == 1 ? json_string_value(json_array_get(list, 0)) : NULL;
}

static void parse_image_mysql(const json_t *config, struct engine_image *image)
{
	const char *command = parse_only_word(config, "Cmd");

	if (jaco_binary_log_is_server(command) &&
	    jaco_str_eq(parse_only_word(config, "Entrypoint"), JACO_BINARY_LOG_ENTRY_POINT))
		(void)jaco_str_copy(image->mysql, sizeof(image->mysql), command);
}

/* Engines write an unset value as null, as an empty one, or not at all. */
static void parse_image_sum(const json_t *root, char out[static JACO_HASH_MAX + 1])
{
	static const char *const keys[] = {
		"Cmd",    "Entrypoint", "Env",  "ExposedPorts", "Healthcheck",
		"Labels", "StopSignal", "User", "Volumes",      "WorkingDir"};
	json_t *layers = json_object_get(json_object_get(root, "RootFS"), "Layers");
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	json_auto_t *parts = json_object();

	if (json_array_size(layers) == 0)
		return;
	json_object_set(parts, "Layers", layers);
	json_object_set(parts, "Architecture", json_object_get(root, "Architecture"));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++) {
		json_t *value = json_object_get(json_object_get(root, "Config"), keys[i]);

		if (json_array_size(value) + json_object_size(value) + json_string_length(value))
			json_object_set(parts, keys[i], value);
	}
	json_out_dump(parts, true, &text);
	jaco_sha256_text(text.data, text.n, out);
}

/* The value of MONGO_VERSION for the image "example.com/mongo:8"; or NULL. */
static const char *parse_version_variable(const json_t *config, const char *image)
{
	const json_t *variables = json_object_get(config, "Env");
	const char *name = strrchr(image, '/') ? strrchr(image, '/') + 1 : image;
	size_t n = strcspn(name, ":@");

	for (size_t i = 0; i < json_array_size(variables); i++) {
		const char *text = json_string_value(json_array_get(variables, i));
		size_t k = 0;

		while (text && k < n &&
		       jaco_ascii_lower(text[k]) == (jaco_ascii_is_alnum(name[k]) ? name[k] : '_'))
			k++;
		if (text && k == n && jaco_str_starts(text + n, "_VERSION="))
			return text + n + strlen("_VERSION=");
	}
	return NULL;
}

/* Labels come last: an image inherits them, so they may have the version of its base. */
static const char *parse_image_version(const json_t *root)
{
	static const char *const lists[] = {"RepoTags", "RepoDigests"};
	static const char *const keys[] = {"org.opencontainers.image.version",
					   "org.label-schema.version", "version"};
	const json_t *config = json_object_get(root, "Config"), *name;
	const char *text = NULL;
	size_t k;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(lists); i++)
		json_array_foreach(json_object_get(root, lists[i]), k,
				   name) if ((!text || !*text) && json_is_string(name)) text =
			parse_version_variable(config, json_string_value(name));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys) && (!text || !*text); i++)
		text = json_string_value(
			json_object_get(json_object_get(config, "Labels"), keys[i]));
	return text ? text : "";
}

static void parse_image_identity(const json_t *root, struct engine_image *image)
{
	const json_t *digests = json_object_get(root, "RepoDigests");
	const char *version = parse_image_version(root);

	for (size_t i = 0; i < json_array_size(digests); i++) {
		const char *text = json_string_value(json_array_get(digests, i));

		if (text && strchr(text, '@') && image->n_digests < ENGINE_DIGESTS_MAX &&
		    jaco_str_copy(image->digests[image->n_digests], JACO_IMAGE_MAX + 1, text))
			image->n_digests++;
	}
	json_cursor_copy_line(image->version, sizeof(image->version), version, strlen(version));
	jaco_str_make_utf8(image->version);
	parse_image_sum(root, image->sum);
}

int engine_json_image(const char *data, size_t n, bool is_podman, struct engine_image *out_image,
		      struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_image image = {.n_volumes = 0};
	struct json_cursor config, volumes;
	const char *path;
	const json_t *value;

	config = json_cursor_enter(&at, "Config");
	volumes = json_cursor_enter(&config, "Volumes");
	json_cursor_name(&at, "Id", image.id, sizeof(image.id));
	if (!image.id[0])
		json_cursor_fail(&at, "Id", "is missing");
	if (!json_cursor_is_ok(&at))
		return -(int)err->code;
	parse_image_details(root, &image);
	parse_image_identity(root, &image);
	image.postgres = engine_json_postgres(config.object);
	parse_image_mysql(config.object, &image);
	image.is_named = json_array_size(json_object_get(root, "RepoTags")) > 0;
	image.has_ports = json_object_size(json_object_get(config.object, "ExposedPorts")) > 0;
	path = parse_repo_digest(root);
	if (path)
		(void)jaco_str_copy(image.digest, sizeof(image.digest), path);
	image.is_from_registry = path && has_registry_origin(root, path, image.id, is_podman);
	json_object_foreach((json_t *)volumes.object, path, value)
	{
		if (image.n_volumes < ENGINE_VOLUMES_MAX && *path == '/' &&
		    jaco_str_copy(image.volumes[image.n_volumes], ENGINE_NAME_BYTES, path))
			image.n_volumes++;
	}
	*out_image = image;
	return 0;
}

/* Podman completes a name without a host with localhost, or with a registry of its settings. */
bool engine_json_digest_is_of(const char *listed, const char *name)
{
	char has[JACO_REGKEY_BYTES], wanted[JACO_REGKEY_BYTES];
	const char *path = strchr(listed, '/');

	if (!jaco_imageref_repository(listed, has) || !jaco_imageref_repository(name, wanted))
		return false;
	if (jaco_str_eq(has, wanted))
		return true;
	return path && !jaco_str_starts(has, JACO_BUILT) && !jaco_str_starts(has, "docker.io/") &&
	       jaco_str_starts(wanted, "docker.io/") && !jaco_str_starts(name, "docker.io/") &&
	       jaco_imageref_repository(path + 1, has) && jaco_str_eq(has, wanted);
}

bool engine_json_image_has_digest(const char *data, size_t n, const char *name)
{
	json_auto_t *root = json_loadb(data, n, JSON_ALLOW_NUL, NULL);
	const json_t *digests = json_object_get(root, "RepoDigests");

	for (size_t i = 0; i < json_array_size(digests); i++) {
		const char *listed = json_string_value(json_array_get(digests, i));

		if (listed && strchr(listed, '@') &&
		    jaco_str_eq(strchr(listed, '@'), strchr(name, '@')) &&
		    engine_json_digest_is_of(listed, name))
			return true;
	}
	return false;
}

int engine_json_version(const char *data, size_t n, struct engine_info *out_info,
			struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_info info = *out_info;
	const json_t *components, *entry;
	size_t i;

	json_cursor_text(&at, "Version", info.server_version, sizeof(info.server_version));
	parse_image_platform(&at, "Arch", NULL, info.platform, sizeof(info.platform));
	components = json_cursor_array(&at, "Components");
	json_array_foreach((json_t *)components, i, entry)
	{
		const char *name = json_string_value(json_object_get(entry, "Name"));

		if (name && strstr(name, "Podman"))
			info.is_podman = true;
	}
	if (!json_cursor_is_ok(&at))
		return -(int)err->code;
	*out_info = info;
	return 0;
}

/* With userns-remap, the data directory is named after the ids: "/var/lib/docker/UID.GID". */
static void parse_remap(const json_t *root, const char *dir, struct engine_info *info)
{
	const json_t *options = json_object_get(root, "SecurityOptions");
	char path[ENGINE_NAME_BYTES], *slash, *dot;
	bool is_remapped = false;
	uint64_t uid, gid;

	info->first_uid = info->first_gid = 0;
	for (size_t i = 0; i < json_array_size(options); i++)
		is_remapped |=
			jaco_str_eq(json_string_value(json_array_get(options, i)), "name=userns");
	(void)jaco_str_copy(path, sizeof(path), dir);
	slash = strrchr(path, '/');
	dot = slash ? strchr(slash, '.') : NULL;
	if (!is_remapped || !dot)
		return;
	*dot = '\0';
	if (jaco_str_to_u64(slash + 1, UINT32_MAX, &uid) &&
	    jaco_str_to_u64(dot + 1, UINT32_MAX, &gid)) {
		info->first_uid = (uint32_t)uid;
		info->first_gid = (uint32_t)gid;
	}
}

/* Such an engine takes an archive with holes, says nothing, and gives the image away with the same
 * holes. */
static bool has_containerd_store(const json_t *root)
{
	const json_t *pair;
	size_t i;

	json_array_foreach(json_object_get(root, "DriverStatus"), i, pair)
	{
		const char *name = json_string_value(json_array_get(pair, 0));
		const char *value = json_string_value(json_array_get(pair, 1));

		if (jaco_str_eq(name, "driver-type") && value &&
		    jaco_str_starts(value, "io.containerd."))
			return true;
	}
	return false;
}

/* A containerd started by the engine keeps its data in the engine's directory.  We cannot read the
 * configuration of the system's containerd, so assume the default, which is rarely changed. */
int engine_json_info(const char *data, size_t n, struct engine_info *info,
		     char out_dir[static ENGINE_NAME_BYTES], struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	const char *address =
		json_string_value(json_object_get(json_object_get(root, "Containerd"), "Address"));

	json_cursor_name(&at, "DockerRootDir", out_dir, ENGINE_NAME_BYTES);
	if (info->is_remap_unknown) {
		parse_remap(root, out_dir, info);
		info->is_remap_unknown = false;
		info->is_classic = !has_containerd_store(root);
	}
	info->image_dir[0] = '\0';
	if (has_containerd_store(root) && jaco_str_eq(address, "/run/containerd/containerd.sock"))
		jaco_str_copy(info->image_dir, sizeof(info->image_dir), ENGINE_CONTAINERD_DIR);
	return jaco_err_pass(err);
}

int engine_json_descriptor(const char *data, size_t n, char out_digest[static ENGINE_ID_BYTES],
			   struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err}, descriptor;

	if (!root)
		return -JACO_DOCKER_ERROR;
	descriptor = json_cursor_enter(&at, "Descriptor");
	json_cursor_name(&descriptor, "digest", out_digest, ENGINE_ID_BYTES);
	if (!out_digest[0])
		json_cursor_fail(&descriptor, "digest", "is missing");
	return -(int)err->code;
}
