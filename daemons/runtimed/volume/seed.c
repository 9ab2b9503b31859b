/* SPDX-License-Identifier: Apache-2.0
 *
 * seed.c - runs jaco-copy for each directory, since this daemon may not write there. */
#include "daemons/runtimed/volume/seed.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/helpers/copy/merge.h"
#include "daemons/helpers/copy/place.h"
#include "daemons/runtimed/helper/copier.h"
#include "daemons/runtimed/volume/unpack.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"
#include "libjaco/model/imageref.h"
#include "libjaco/model/manifest/compose/compose.h"

TAILQ_HEAD(seeds, seed);

struct seed {
	TAILQ_ENTRY(seed) entry;
	struct runtimed *rt;
	char path[JACO_PATH_MAX + 1];
	char image[JACO_IMAGE_MAX + 1]; /* with its files; "": it creates a jaco_node_path */
	char kept[JACO_PATH_MAX + 1];   /* see merge.h */
	struct copier *copier;
	bool is_done;
	struct backoff backoff;
	char error[JACO_ERR_TEXT_MAX];
};

/* False also if the sandbox of this daemon hides the directory; the helper then decides. */
static bool seed_sees_data(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *file;
	bool has_data = false, is_partial = false;

	if (!dir)
		return false;
	while (!is_partial && (file = readdir(dir))) {
		is_partial = jaco_str_eq(file->d_name, PLACE_SEEDING);
		has_data |= !jaco_str_eq(file->d_name, ".") && !jaco_str_eq(file->d_name, "..") &&
			    !jaco_str_eq(file->d_name, "lost+found") &&
			    !jaco_str_eq(file->d_name, MERGE_RECORD);
	}
	(void)closedir(dir);
	return has_data && !is_partial;
}

/* Likewise.  An empty directory of root may be one that the engine has created. */
static bool seed_sees_source(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 &&
	       (!S_ISDIR(st.st_mode) || st.st_uid != 0 || seed_sees_data(path));
}

static bool seed_sees_files(const struct jaco_directory *directory)
{
	char path[PATH_MAX], content[JACO_SENT_DIGITS + 1] = "";
	jaco_auto(jaco_fd) int fd = -1;

	(void)jaco_str_format(path, sizeof(path), "%s/" MERGE_RECORD, directory->path);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	return seed_sees_data(directory->path) &&
	       (read(fd, content, JACO_SENT_DIGITS) == JACO_SENT_DIGITS
			? jaco_str_starts(jaco_imageref_content(directory->seed), content)
			: !directory->is_edited);
}

/* @directory is NULL for a jaco_node_path. */
static struct seed *seed_get(struct runtimed *rt, const char *path,
			     const struct jaco_directory *directory)
{
	const char *image = directory ? directory->seed : "";
	struct seed *seed;

	TAILQ_FOREACH(seed, rt->parts.seed, entry)
		if (jaco_str_eq(seed->path, path) && jaco_str_eq(seed->image, image))
			return seed;
	seed = jaco_alloc(sizeof(*seed));
	seed->rt = rt;
	seed->is_done = directory ? seed_sees_files(directory) : seed_sees_source(path);
	(void)jaco_str_copy(seed->path, sizeof(seed->path), path);
	(void)jaco_str_copy(seed->image, sizeof(seed->image), image);
	TAILQ_INSERT_TAIL(rt->parts.seed, seed, entry);
	return seed;
}

static void seed_stop(struct seed *seed)
{
	copier_end(seed->copier);
	seed->copier = NULL;
	runtimed_poke(seed->rt);
}

static void seed_on_done(void *ctx, char *line)
{
	struct seed *seed = ctx;

	if (jaco_str_is_utf8(line, strlen(line)))
		(void)jaco_str_copy(seed->kept, sizeof(seed->kept), line);
	seed->is_done = true;
	seed_stop(seed);
}

static void seed_on_failure(void *ctx, const struct jaco_err *err)
{
	struct seed *seed = ctx;

	(void)jaco_str_format(seed->error, sizeof(seed->error), "cannot %s %.200s: %s",
			      seed->image[0] ? "write the files of" : "mount", seed->path,
			      err->text);
	backoff_fail(&seed->backoff, runtimed_now(seed->rt), BACKOFF_RESTART_MAX_MS);
	unpack_doubt(seed->rt);
	seed_stop(seed);
}

static void seed_run(struct seed *seed, const struct copier_spec *spec, bool may_start,
		     struct sent_wait *out)
{
	static const struct copier_ops ops = {.on_line = seed_on_done,
					      .on_failure = seed_on_failure};
	bool is_due = backoff_is_due(&seed->backoff, runtimed_now(seed->rt));

	*out = (struct sent_wait){.error = seed->error[0] ? seed->error : NULL,
				  .retry_ms = is_due ? 0 : seed->backoff.next_ms};
	if (may_start && is_due && !seed->copier)
		seed->copier = copier_begin(seed->rt, spec, &ops, seed);
}

static bool seed_directory(struct slot *slot, const struct jaco_mount *mount, bool may_start,
			   struct sent_wait *out)
{
	const struct jaco_directory *directory = mount->directory;
	struct seed *seed = seed_get(slot->rt, directory->path, directory);
	const char *volumes[2] = {NULL, directory->path};
	const char *args[] = {jaco_imageref_content(directory->seed), "edited"};
	struct copier_spec spec = {.task = "seed",
				   .volumes = volumes,
				   .n_volumes = 2,
				   .args = {args, directory->is_edited ? 2 : 1}};

	if (seed->kept[0] && jaco_str_eq(mount->source, directory->path) &&
	    !jaco_str_format(slot->kept, sizeof(slot->kept), "%s%s", mount->target, seed->kept))
		slot->kept[0] = '\0';
	if (seed->is_done)
		return true;
	volumes[0] = unpack_volume(slot->rt, directory->seed, may_start, out);
	if (volumes[0])
		seed_run(seed, &spec, may_start, out);
	return false;
}

/* The engine would create a directory that belongs to root, also for a file. */
static bool seed_create(const struct slot *slot, const struct jaco_node_path *one, bool may_start,
			struct sent_wait *out)
{
	struct seed *seed = seed_get(slot->rt, one->path, NULL);
	const char *name = strrchr(one->path, '/') + 1;
	char dir[JACO_PATH_MAX + 1], attrs[40];
	const char *volumes[] = {dir}, *args[] = {jaco_compose_path_type(one->type), name, attrs};
	struct copier_spec spec = {.task = "create",
				   .volumes = volumes,
				   .n_volumes = 1,
				   .has_host_users =
					   jaco_str_eq(slot->service->userns_mode, "host"),
				   .args = {args, JACO_ARRAY_SIZE(args)}};

	if (seed->is_done)
		return true;
	(void)jaco_str_copy(dir, sizeof(dir), one->path);
	if (one->type != JACO_PATH_DIRECTORY)
		dir[name - one->path] = '\0';
	(void)jaco_str_format(attrs, sizeof(attrs), "%u:%u:%u", one->uid, one->gid, one->mode);
	seed_run(seed, &spec, may_start, out);
	return false;
}

/* Does @slot mount @path, or something in it? */
static bool seed_is_mounted(const struct slot *slot, const char *path)
{
	for (size_t i = 0; slot->service && i < slot->service->n_mounts; i++)
		if (slot->service->mounts[i].type == JACO_MOUNT_BIND &&
		    jaco_path_is_below(slot->service->mounts[i].source, path))
			return true;
	return false;
}

/* Restores and backups must see the directory as it is. */
static const struct jaco_directory *seed_of_mount(const struct slot *slot, size_t index)
{
	const struct jaco_directory *directory = slot->service->mounts[index].directory;

	return directory && directory->seed && !slot->is_filling && !slot->service->backup
		       ? directory
		       : NULL;
}

bool seed_is_ready(struct slot *slot, bool may_start, struct sent_wait *out)
{
	const struct jaco_manifest *manifest = slot->spec->manifest;

	for (size_t i = 0; i < slot->service->n_mounts; i++)
		if (seed_of_mount(slot, i) &&
		    !seed_directory(slot, &slot->service->mounts[i], may_start, out))
			return false;
	for (size_t i = 0; !slot->is_filling && !slot->service->backup && i < manifest->n_paths;
	     i++) {
		const struct jaco_node_path *one = &manifest->paths[i];

		if (one->type != JACO_PATH_IMPORTED && seed_is_mounted(slot, one->path) &&
		    !seed_create(slot, one, may_start, out))
			return false;
	}
	return true;
}

/* A source that is mounted exists, so a release needs no helper for it. */
static bool seed_is_awaited(const struct seed *seed)
{
	const struct slot *slot;

	TAILQ_FOREACH(slot, &seed->rt->slots, entry)
		if (!seed->image[0] && seed_is_mounted(slot, seed->path))
			return true;
	TAILQ_FOREACH(slot, &seed->rt->slots, entry)
		for (size_t i = 0; slot->service && !slot->has_container &&
				   slot->intent == PLAN_RUN && i < slot->service->n_mounts;
		     i++) {
			const struct jaco_directory *directory = seed_of_mount(slot, i);

			if (directory && jaco_str_eq(directory->path, seed->path) &&
			    jaco_str_eq(directory->seed, seed->image))
				return true;
		}
	return false;
}

/* Forget the directories that no replica waits for: all of them if @is_all. */
static void seed_end_unused(struct runtimed *rt, bool is_all)
{
	for (struct seed *seed = TAILQ_FIRST(rt->parts.seed), *next; seed; seed = next) {
		next = TAILQ_NEXT(seed, entry);
		if (!is_all && (seed->copier || seed_is_awaited(seed)))
			continue;
		copier_end(seed->copier);
		TAILQ_REMOVE(rt->parts.seed, seed, entry);
		jaco_free(seed);
	}
}

static void seed_sweep(struct runtimed *rt, struct pass *pass)
{
	seed_end_unused(rt, false);
}

static void seed_close(struct runtimed *rt)
{
	seed_end_unused(rt, true);
}

static void seed_open(struct runtimed *rt)
{
	TAILQ_INIT(rt->parts.seed);
}

const struct part seed_part = {
	.size = sizeof(struct seeds), .open = seed_open, .sweep = seed_sweep, .close = seed_close};
