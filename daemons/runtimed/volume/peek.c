/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/volume/peek.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/data/pieces.h"

#define BARE_MAX 32 /* directories */

struct peek {
	atomic_int n_owners; /* the caller, and the thread until it has a result */
	char *path;
	enum jaco_content content;
	uint64_t id;
	bool is_shared, is_file;
};

/* Has the directory @name in @parent only directories?  The engine creates such trees for mounts.
 * A file, a tree that is closed to root, and one of more than *@n_left entries count as data. */
static bool peek_is_bare(int parent, const char *name, int flags, unsigned *n_left)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *file;
	bool is_bare = dir != NULL;

	while (is_bare && (file = readdir(dir)))
		if (!jaco_str_eq(file->d_name, ".") && !jaco_str_eq(file->d_name, "..") &&
		    !jaco_str_eq(file->d_name, "lost+found"))
			is_bare = (*n_left)-- > 0 &&
				  peek_is_bare(fd, file->d_name, O_NOFOLLOW, n_left);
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
				 : peek_is_bare(AT_FDCWD, peek->path, 0, &n_left))
		peek->content = JACO_CONTENT_EMPTY;
}

static void *peek_run(void *peek)
{
	peek_look(peek);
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
	jaco_free(peek);
}
