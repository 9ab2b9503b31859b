/* SPDX-License-Identifier: Apache-2.0
 *
 * files.c - rows of what the container sees as files: volumes, tmpfs, its root. */
#include "libjaco/engine/create/row.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/engine/create/tar.h"
#include "libjaco/engine/json_out.h"
#include "libjaco/model/manifest/data/edits.h"
#include "libjaco/model/manifest/data/mounts.h"
#include "libjaco/model/recipe/recipe.h"

static json_t *bind_text(const struct jaco_mount *m)
{
	struct jaco_buf text = JACO_BUF_INIT;
	json_t *bind;

	jaco_buf_printf(&text, "%s:%s:%s", m->source, m->target, m->read_only ? "ro" : "rw");
	if (m->selinux)
		jaco_buf_printf(&text, ",%s", m->selinux);
	if (m->propagation)
		jaco_buf_printf(&text, ",%s", m->propagation);
	bind = json_string(jaco_buf_str(&text));
	jaco_buf_fini(&text);
	return bind;
}

static bool is_preview(const struct create_out *o)
{
	return o->in->manifest && o->in->manifest->preview_of;
}

/* Replicas of a preview may have the ids of those of a deleted deployment, but not their data. */
static void name_own_volume(const struct create_out *o, const char *path,
			    char out[static JACO_REPLICA_VOLUME_BYTES])
{
	const char *whose = o->in->volumes_of ? o->in->volumes_of : o->in->replica_id;
	char deployment[JACO_DEPLOYMENT_MAX + sizeof("preview:")];

	(void)jaco_str_format(deployment, sizeof(deployment), "%s%s",
			      is_preview(o) ? "preview:" : "", o->in->deployment);
	jaco_replica_volume_render(out, deployment, whose, path);
}

static json_t *volume_options(const struct create_out *o, const struct jaco_mount *m)
{
	const struct jaco_volume *volume =
		m->source ? jaco_manifest_volume(o->in->manifest, m->source) : NULL;
	json_t *options = json_object();

	if (m->no_copy)
		json_object_set_new(options, "NoCopy", json_true());
	json_out_str(options, "Subpath", m->subpath);
	if (!m->is_external) {
		json_t *labels = volume ? json_out_pairs(&volume->labels) : json_object();

		json_out_str(labels, "jaco.deployment", o->in->deployment);
		json_out_str(labels, "jaco.volume", m->source ? m->source : m->target);
		json_out_str(labels, "jaco.cluster_id", o->in->cluster_id);
		if (is_preview(o))
			json_out_str(labels, "jaco.preview", "true");
		if (o->in->now_ms)
			json_object_set_new(labels, "jaco.created",
					    json_sprintf("%lld", (long long)o->in->now_ms));
		json_object_set_new(options, "Labels", labels);
		if (volume && volume->driver_opts.n > 0)
			json_object_set_new(options, "DriverConfig",
					    json_pack("{s:s, s:o}", "Name", "local", "Options",
						      json_out_pairs(&volume->driver_opts)));
	}
	return options;
}

static json_t *mount_object(const struct create_out *o, const struct jaco_mount *m)
{
	json_t *mount = json_object(), *options = json_object();
	const char *whose = o->in->volumes_of ? o->in->volumes_of : o->in->replica_id;
	char own[JACO_REPLICA_VOLUME_BYTES];

	json_out_str(mount, "Target", m->target);
	if (m->read_only)
		json_object_set_new(mount, "ReadOnly", json_true());
	switch (m->type) {
	case JACO_MOUNT_BIND:
		json_out_str(mount, "Type", "bind");
		json_out_str(mount, "Source", m->source);
		json_out_str(options, "Propagation", m->propagation);
		json_object_set_new(mount, "BindOptions", options);
		break;
	case JACO_MOUNT_VOLUME:
		json_decref(options);
		json_out_str(mount, "Type", "volume");
		name_own_volume(o, m->target, own);
		if (!m->source && !*whose)
			break;
		json_out_str(mount, "Source", m->source ? m->engine_name : own);
		json_object_set_new(mount, "VolumeOptions", volume_options(o, m));
		break;
	case JACO_MOUNT_TMPFS:
		json_out_str(mount, "Type", "tmpfs");
		json_out_set_i64(options, "SizeBytes", m->tmpfs_bytes);
		json_out_set_i64(options, "Mode", m->tmpfs_mode);
		json_object_set_new(mount, "TmpfsOptions", options);
		break;
	case JACO_MOUNT_IMAGE:
		json_out_str(mount, "Type", "image");
		json_out_str(mount, "Source", m->source);
		json_out_str(options, "Subpath", m->subpath);
		json_object_set_new(mount, "ImageOptions", options);
		break;
	}
	return mount;
}

/* Labelled for SELinux, which keeps containers from our files otherwise; only Binds can say so, and
 * they end a path at a colon. */
static void bind_file(const struct create_out *o, size_t index, json_t *binds, json_t *mounts)
{
	const struct jaco_file *file = &o->service->files[index];
	const char *dir = file->is_kept ? o->in->edits_dir : o->in->files_dir;
	bool is_writable = file->is_kept && !file->is_read_only;
	char name[JACO_EDITS_NAME_BYTES];
	json_t *mount;

	if (file->is_kept)
		jaco_edits_name(o->service, file, name);
	else
		(void)jaco_str_format(name, sizeof(name), "%zu", index);
	if (!strchr(file->target, ':')) {
		json_array_append_new(binds, json_sprintf("%s/%s:%s:%s,z", dir, name, file->target,
							  is_writable ? "rw" : "ro"));
		return;
	}
	mount = json_pack("{s:s, s:s, s:b}", "Type", "bind", "Target", file->target, "ReadOnly",
			  !is_writable);
	json_object_set_new(mount, "Source", json_sprintf("%s/%s", dir, name));
	json_array_append_new(mounts, mount);
}

static bool is_mounted(const struct jaco_service *service, const char *path)
{
	return JACO_FIND(service->mounts, service->n_mounts, .target, path) ||
	       JACO_FIND(service->tmpfs, service->n_tmpfs, .target, path);
}

static bool files_is_declared(const struct engine_image *image, const char *target)
{
	for (size_t i = 0; i < image->n_volumes; i++) {
		const char *path = image->volumes[i];

		if (jaco_str_starts(path, target) &&
		    !path[strlen(target) + strspn(path + strlen(target), "/")])
			return true;
	}
	return false;
}

/* Many files mount the time zone, and not every distribution has both of its files.  The engine
 * would create a directory of that name, which breaks the container and programs of the host. */
bool create_omits_mount(const struct create_input *in, const struct jaco_mount *m)
{
	if (m->is_withdrawn)
		return in->image && !files_is_declared(in->image, m->target);
	return m->type == JACO_MOUNT_BIND && in->is_file && jaco_mounts_is_time_zone(m->source) &&
	       !in->is_file(m->source);
}

/* What the image declares and the manifest does not mention.  The engine would make a new volume of
 * its own for each container, and the next one would begin without data; docker compose hands them
 * on. */
static void put_image_volumes(struct create_out *o, json_t *mounts)
{
	for (size_t i = 0; i < o->in->image->n_volumes; i++) {
		struct jaco_mount mount = {.type = JACO_MOUNT_VOLUME};
		char path[ENGINE_NAME_BYTES];
		size_t n;

		jaco_str_copy(path, sizeof(path), o->in->image->volumes[i]);
		for (n = strlen(path); n > 1 && path[n - 1] == '/';)
			path[--n] = '\0';
		mount.target = path;
		if (!is_mounted(o->service, path))
			json_array_append_new(mounts, mount_object(o, &mount));
	}
}

/* A bind whose source may be missing goes into Binds: the engine then creates the directory, which
 * Mounts does only from API 1.42 on.  SELinux relabelling exists in Binds alone. */
static void put_volumes(struct create_out *o)
{
	json_t *binds = json_array(), *mounts = json_array();

	for (size_t i = 0; i < o->service->n_mounts; i++) {
		const struct jaco_mount *m = &o->service->mounts[i];

		if (create_omits_mount(o->in, m))
			continue;
		if (m->type == JACO_MOUNT_BIND && (m->create_host_path || m->selinux))
			json_array_append_new(binds, bind_text(m));
		else
			json_array_append_new(mounts, mount_object(o, m));
	}
	put_image_volumes(o, mounts);
	/* It is removed with the container, unless a power cut makes the engine forget that. */
	if (jaco_recipe_may_copy(o->service->backup) && !o->in->needs_no_copy)
		json_object_set_new(o->root, "Volumes", json_pack("{s:{}}", JACO_BACKUP_COPY));
	for (size_t i = 0; i < o->service->n_files; i++)
		if (!tar_reaches(o->service, &o->service->files[i]))
			bind_file(o, i, binds, mounts);
	/* Writable, for an image that runs a resolver writes its own address into it. */
	if (o->in->resolv_conf)
		json_array_append_new(binds,
				      json_sprintf("%s:/etc/resolv.conf:%sz", o->in->resolv_conf,
						   o->service->read_only ? "ro," : ""));
	json_out_list(o->host, "Binds", binds);
	json_out_list(o->host, "Mounts", mounts);
}

static void put_tmpfs(struct create_out *o)
{
	json_t *map;

	if (o->service->n_tmpfs == 0)
		return;
	map = json_object();
	for (size_t i = 0; i < o->service->n_tmpfs; i++)
		json_out_str(map, o->service->tmpfs[i].target, o->service->tmpfs[i].options);
	json_object_set_new(o->host, "Tmpfs", map);
}

static void put_root(struct create_out *o)
{
	if (o->service->read_only)
		json_object_set_new(o->host, "ReadonlyRootfs", json_true());
	json_out_set_pairs(o->host, "StorageOpt", &o->service->storage_opt);
}

const struct create_row create_files_rows[] = {
	{"volumes", put_volumes}, {"configs", NULL}, /* those that are bound */
	{"secrets", NULL},        {"tmpfs", put_tmpfs}, {"read_only", put_root},
	{"storage_opt", NULL},    {NULL, NULL},
};
