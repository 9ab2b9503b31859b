/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/migrate.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/imaged/store/durable.h"
#include "daemons/imaged/store/prune.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/io/fs.h"

#define FILE_MAX (4U << 20)

struct migrate {
	struct jaco_arena *arena;
	const char *state_dir;
};

static const char *migrate_join(const struct migrate *m, const char *dir, const char *name)
{
	return jaco_arena_printf(m->arena, "%s/%s", dir, name);
}

/* The file @name in runtimed's counterpart of @dir. */
static const char *migrate_old_path(const struct migrate *m, const char *dir, const char *name)
{
	return jaco_arena_printf(m->arena, "%s/../runtimed/%s", dir, name);
}

static int migrate_write(const char *path, const char *text, struct jaco_err *err)
{
	return jaco_fs_replace(path, text, strlen(text), 0600, err);
}

/* A mark is an empty file, and its absence counts too. */
static int migrate_mark(const struct migrate *m, const char *dir, const char *name,
			struct jaco_err *err)
{
	const char *path = migrate_join(m, dir, name);
	struct stat st;

	if (stat(migrate_old_path(m, dir, name), &st) == 0) /* access(2) ignores capabilities */
		return migrate_write(path, "", err);
	if (unlink(path) < 0 && errno != ENOENT)
		return jaco_err_errno(err, "cannot remove %s", path);
	return 0;
}

/* The receipt has the hash of the original, and is written last.  An undone upgrade removes it with
 * the state directory.
 * @run_dir: for the ledger, the directory of its boot mark; else NULL. */
static int migrate_file(const struct migrate *m, const char *dir, const char *name,
			const char *run_dir, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT, last = JACO_BUF_INIT;
	const char *receipt = jaco_arena_printf(m->arena, "%s/%s.migrated", m->state_dir, name);
	const char *hash;

	if (jaco_fs_read(migrate_old_path(m, dir, name), FILE_MAX, &text, NULL) < 0)
		return 0;
	hash = jaco_arena_printf(m->arena, "%016" PRIx64 "\n",
				 jaco_hash(JACO_HASH_START, text.data, text.n));
	if (jaco_fs_read(receipt, FILE_MAX, &last, NULL) >= 0 &&
	    jaco_str_eq(jaco_buf_str(&last), hash))
		return 0;
	if (run_dir && (migrate_mark(m, dir, DURABLE_WRITE_MARK, err) < 0 ||
			migrate_mark(m, run_dir, DURABLE_BOOT_MARK, err) < 0))
		return jaco_err_pass(err);
	if (migrate_write(migrate_join(m, dir, name), jaco_buf_str(&text), err) < 0 ||
	    migrate_write(receipt, hash, err) < 0)
		return jaco_err_pass(err);
	jaco_log_info("record copied from runtimed", KV_STR(path, migrate_join(m, dir, name)));
	return 0;
}

void migrate_records(const struct jaco_daemon *daemon)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct migrate m = {.arena = &arena, .state_dir = daemon->state_dir};
	const char *run_dir = migrate_join(&m, daemon->run_dir, daemon->spec->name);
	struct jaco_err err = JACO_ERR_INIT;

	if (migrate_file(&m, daemon->state_dir, DURABLE_LEDGER, run_dir, &err) < 0 ||
	    migrate_file(&m, daemon->cache_dir, PRUNE_LIST, NULL, &err) < 0)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot copy the records of runtimed", &err);
}
