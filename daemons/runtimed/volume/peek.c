/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/peek.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/str.h"
#include "libjaco/io/interface.h"
#include "libjaco/model/manifest/data/pieces.h"

#define BARE_MAX    32     /* directories */
#define MATCHED_MAX 100000 /* names that are compared with a pattern */
#define INSIDE_MAX  64     /* threads of peek_begin_inside(), since they may hang */

static atomic_int n_inside;

struct peek {
	atomic_int n_owners; /* the caller, and the thread until it has a result */
	char *path, *inner, *pattern;
	bool is_volume;
	enum jaco_content content;
	uint64_t id;
	bool is_shared, is_file;
};

/* Has the directory @name in @parent only directories?  The engine creates such trees for mounts.
 * A file, a tree that is closed to root, and one of more than *@n_left entries count as data. */
static bool peek_is_bare(int parent, const char *name, int flags, bool skips_placeholders,
			 unsigned *n_left)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *file;
	bool is_bare = dir != NULL;

	while (is_bare && (file = readdir(dir)))
		if (!jaco_str_eq(file->d_name, ".") && !jaco_str_eq(file->d_name, "..") &&
		    !jaco_str_eq(file->d_name, "lost+found") &&
		    !(skips_placeholders && jaco_path_is_placeholder(file->d_name)))
			is_bare = (*n_left)-- > 0 && peek_is_bare(fd, file->d_name, O_NOFOLLOW,
								  skips_placeholders, n_left);
	if (dir)
		(void)closedir(dir);
	else if (fd >= 0)
		(void)close(fd);
	return is_bare;
}

bool peek_is_shared(const char *path)
{
	static const uint32_t types[] = {NFS_SUPER_MAGIC,  CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
					 CEPH_SUPER_MAGIC, FUSE_SUPER_MAGIC, V9FS_MAGIC};
	struct statfs st;

	if (statfs(path, &st) < 0)
		return false;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(types); i++)
		if ((uint32_t)st.f_type == types[i])
			return true;
	return false;
}

/* With PrivateDevices=, systemd mounts a /dev of its own, read-only. */
static bool peek_is_hidden(const char *path)
{
	struct statvfs st;

	if (jaco_str_starts(path, "/dev/"))
		return statvfs("/dev", &st) < 0 || (st.f_flag & ST_RDONLY);
	return jaco_pieces_is_hidden(path);
}

/* File systems reuse the numbers of inodes, and the numbers of devices change with a reboot. */
static void peek_look(struct peek *peek)
{
	struct statx st;
	uint64_t facts[3] = {0};
	unsigned n_left = BARE_MAX;

	if (statx(AT_FDCWD, peek->path, 0, STATX_BASIC_STATS | STATX_BTIME, &st) < 0) {
		if ((errno == ENOENT || errno == ENOTDIR) && !peek_is_hidden(peek->path))
			peek->content = JACO_CONTENT_MISSING;
		return;
	}
	facts[0] = st.stx_ino;
	if (st.stx_mask & STATX_BTIME) {
		facts[1] = (uint64_t)st.stx_btime.tv_sec;
		facts[2] = st.stx_btime.tv_nsec;
	}
	peek->id = jaco_hash(JACO_HASH_START, facts, sizeof(facts)) >> 12; /* exact in JSON */
	peek->is_shared = peek_is_shared(peek->path);
	peek->is_file = S_ISREG(st.stx_mode);
	peek->content = JACO_CONTENT_FILLED;
	if (S_ISREG(st.stx_mode) ? st.stx_size == 0
				 : peek_is_bare(AT_FDCWD, peek->path, 0, false, &n_left))
		peek->content = JACO_CONTENT_EMPTY;
}

static enum jaco_content peek_look_at_address(const char *ip)
{
	char text[JACO_ADDR_TEXT_BYTES];
	struct jaco_addr addr;

	if (!jaco_str_format(text, sizeof(text), strchr(ip, ':') ? "[%s]:1" : "%s:1", ip) ||
	    jaco_addr_parse(&addr, text, 0, NULL) < 0)
		return JACO_CONTENT_UNKNOWN;
	return jaco_interface_can_bind(&addr) ? JACO_CONTENT_FILLED : JACO_CONTENT_MISSING;
}

static void *peek_run(void *ctx)
{
	struct peek *peek = ctx;
	const char *ip = jaco_pieces_find_address(peek->path);

	if (ip)
		peek->content = peek_look_at_address(ip);
	else
		peek_look(peek);
	peek_end(peek);
	return NULL;
}

/* Has @parent a file with content that matches @pattern?  Redis writes temp-* and renames it. */
static enum jaco_content peek_match(int parent, const char *name, const char *pattern, int *n_left)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	enum jaco_content content = JACO_CONTENT_EMPTY;
	const char *rest = strchrnul(pattern, '/');
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *file;
	char first[NAME_MAX];
	struct stat st;

	if (!dir) {
		if (fd >= 0)
			(void)close(fd);
		return JACO_CONTENT_UNKNOWN;
	}
	(void)jaco_str_format(first, sizeof(first), "%.*s", (int)(rest - pattern), pattern);
	while (content == JACO_CONTENT_EMPTY && (file = readdir(dir))) {
		if (--*n_left < 0)
			content = JACO_CONTENT_UNKNOWN;
		else if (*file->d_name == '.' || jaco_str_starts(file->d_name, "temp-") ||
			 fnmatch(first, file->d_name, 0) != 0 ||
			 fstatat(fd, file->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
			continue;
		else if (*rest && S_ISDIR(st.st_mode))
			content = peek_match(fd, file->d_name, rest + 1, n_left);
		else if (!*rest && st.st_size > 0)
			content = JACO_CONTENT_FILLED;
	}
	(void)closedir(dir);
	return content;
}

/* A container writes these files, so a link could lead anywhere on the node.  The volume of a
 * plugin has no directory in the engine. */
static enum jaco_content peek_look_inside(struct peek *peek)
{
	jaco_auto(jaco_fd) int fd = open(peek->path, O_PATH | O_CLOEXEC);
	char *rest = peek->inner, *name;
	struct stat st;

	if (fd < 0)
		return errno == ENOENT && !peek->is_volume && !peek_is_hidden(peek->path)
			       ? JACO_CONTENT_MISSING
			       : JACO_CONTENT_UNKNOWN;
	while ((name = strsep(&rest, "/"))) {
		int next;

		if (!*name)
			continue;
		if (jaco_str_eq(name, ".."))
			return JACO_CONTENT_UNKNOWN;
		next = openat(fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
		if (next < 0)
			return errno == ENOENT ? JACO_CONTENT_EMPTY : JACO_CONTENT_UNKNOWN;
		(void)close(fd);
		fd = next;
	}
	if (fstat(fd, &st) < 0 || S_ISLNK(st.st_mode))
		return JACO_CONTENT_UNKNOWN;
	if (peek->pattern)
		return peek_match(fd, ".", peek->pattern, &(int){MATCHED_MAX});
	if (S_ISREG(st.st_mode) ? st.st_size == 0
				: peek_is_bare(fd, ".", 0, true, &(unsigned){BARE_MAX}))
		return JACO_CONTENT_EMPTY;
	return JACO_CONTENT_FILLED;
}

static void *peek_run_inside(void *ctx)
{
	struct peek *peek = ctx;

	peek->content = peek_look_inside(peek);
	atomic_fetch_sub(&n_inside, 1);
	peek_end(peek);
	return NULL;
}

bool peek_start_thread(void *(*run)(void *ctx), void *ctx)
{
	sigset_t all, before;
	pthread_t thread;
	bool has_started;

	sigfillset(&all); /* signals belong to the loop's thread */
	pthread_sigmask(SIG_BLOCK, &all, &before);
	has_started = pthread_create(&thread, NULL, run, ctx) == 0;
	if (has_started)
		pthread_detach(thread);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return has_started;
}

struct peek *peek_begin(struct runtimed *rt, const char *path)
{
	struct peek *peek = jaco_alloc(sizeof(*peek));

	atomic_init(&peek->n_owners, 2);
	peek->path = jaco_strdup(path);
	if (!peek_start_thread(peek_run, peek))
		atomic_store(&peek->n_owners, 1);
	return peek;
}

struct peek *peek_begin_inside(struct runtimed *rt, const struct wire_volume_peek *query)
{
	struct peek *peek = jaco_alloc(sizeof(*peek));
	char path[PATH_MAX] = "";

	if (query->volume && *engine_get_data_dir(rt->engine))
		(void)jaco_str_format(path, sizeof(path), "%s/volumes/%s/_data",
				      engine_get_data_dir(rt->engine), query->volume);
	atomic_init(&peek->n_owners, 2);
	peek->is_volume = query->volume != NULL;
	peek->path = jaco_strdup(query->volume ? path : query->path);
	peek->inner = query->inner ? jaco_strdup(query->inner) : NULL;
	peek->pattern = query->pattern ? jaco_strdup(query->pattern) : NULL;
	if (atomic_fetch_add(&n_inside, 1) >= INSIDE_MAX ||
	    !peek_start_thread(peek_run_inside, peek)) {
		atomic_fetch_sub(&n_inside, 1);
		atomic_store(&peek->n_owners, 1);
	}
	return peek;
}

bool peek_read(const struct peek *peek, struct wire_obs_place *out)
{
	if (atomic_load(&peek->n_owners) > 1)
		return false;
	out->content = peek->content;
	out->id = peek->id;
	out->shared = peek->is_shared;
	out->file = peek->is_file;
	return true;
}

void peek_end(struct peek *peek)
{
	if (!peek || atomic_fetch_sub(&peek->n_owners, 1) > 1)
		return;
	jaco_free(peek->path);
	jaco_free(peek->inner);
	jaco_free(peek->pattern);
	jaco_free(peek);
}
