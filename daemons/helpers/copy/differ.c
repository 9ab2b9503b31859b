/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/copy/differ.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/sqlite_file.h"
#include "daemons/helpers/copy/stream.h"
#include "daemons/helpers/copy/visit.h"
#include "libjaco/base/arena.h"
#include "libjaco/base/le.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/path.h"
#include "libjaco/base/random.h"
#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"
#include "libjaco/base/tar.h"

#define NAMES_MAX    3
#define DIGESTS_MAX  (UINT64_C(1) << 30) /* bytes of memory */
#define DIGEST_BYTES 96                  /* of memory, beside the path */

struct digest {
	uint64_t hash;
	bool is_old; /* it was written before the switch */
};

/* A directory above the file at hand. */
struct differ_parent {
	struct stat st;
	size_t path_bytes;
	int fd;
	bool is_engine; /* it has the files of a database's engine */
	bool is_put[2]; /* into the archive, by is_changed */
};

struct differ {
	struct differ_parent *parents;
	size_t n_parents, cap_parents;
	uint64_t key[2], switched_ms;
	struct jaco_arena arena;
	struct jaco_strmap digests;
	struct jaco_buf out;
	uint64_t bytes, missing, changed, deleted;
	bool exports;
};

static void differ_cleanup(struct differ *differ)
{
	jaco_strmap_fini(&differ->digests);
	jaco_arena_fini(&differ->arena);
	jaco_buf_fini(&differ->out);
	jaco_free(differ->parents);
}

static int differ_write(const void *data, size_t n, struct jaco_err *err)
{
	return stream_write(STDOUT_FILENO, data, n) < 0 ? jaco_err_errno(err, "cannot send") : 0;
}

static int differ_mix(void *ctx, off_t offset, const void *data, size_t n, struct jaco_err *err)
{
	uint64_t *state = ctx;

	state[0] ^= (uint64_t)offset;
	state[0] = jaco_siphash(state, data, n);
	return 0;
}

static int differ_hash(const struct differ *differ, const struct visit *file, uint64_t *out,
		       struct jaco_err *err)
{
	uint64_t state[2] = {differ->key[0], differ->key[1]};
	uint8_t head[20];

	jaco_le_put(head, file->st.st_mode, 4);
	jaco_le_put(head + 4, file->st.st_uid, 4);
	jaco_le_put(head + 8, file->st.st_gid, 4);
	jaco_le_put(head + 12,
		    S_ISREG(file->st.st_mode) ? (uint64_t)file->st.st_size : file->st.st_rdev, 8);
	state[0] = jaco_siphash(state, head, sizeof(head));
	state[0] = jaco_siphash(state, file->target, strlen(file->target));
	if (visit_read(file, differ_mix, state, err) < 0)
		return jaco_err_pass(err);
	*out = state[0];
	return 0;
}

/* The engine sets the owner and mode of an empty volume's top directory. */
static bool differ_skips(const struct visit *file)
{
	return file->is_left || !strchr(file->path, '/');
}

/* --- the data in use --- */

static int differ_send(struct differ *differ, const struct record *record, struct jaco_err *err)
{
	record_write(&differ->out, record);
	if (differ->out.n < VISIT_BYTES && record->type != RECORD_END)
		return 0;
	if (differ_write(differ->out.data, differ->out.n, err) < 0)
		return jaco_err_pass(err);
	jaco_buf_reset(&differ->out);
	return 0;
}

static int differ_on_current(void *ctx, const struct visit *file, struct jaco_err *err)
{
	struct record record = {.type = RECORD_HASH,
				.path = file->path,
				.b = (uint64_t)JACO_MAX(file->st.st_mtim.tv_sec, (time_t)0) * 1000 +
				     (uint64_t)file->st.st_mtim.tv_nsec / 1000000};

	if (differ_skips(file))
		return 0;
	if (differ_hash(ctx, file, &record.a, err) < 0)
		return jaco_err_pass(err);
	return differ_send(ctx, &record, err);
}

int differ_list(int base, char **args, size_t n, struct jaco_err *err)
{
	jaco_auto(differ) struct differ differ = {.out = JACO_BUF_INIT};

	jaco_random_bytes(differ.key, sizeof(differ.key));
	record_write(&differ.out, &(struct record){RECORD_KEY, differ.key[0], differ.key[1]});
	if (visit_all(base, args, n, differ_on_current, &differ, err) < 0)
		return jaco_err_pass(err);
	return differ_send(&differ, &(struct record){.type = RECORD_END}, err);
}

/* --- the archive, with the long names and binary numbers of GNU tar --- */

static int differ_put_zeros(uint64_t n, struct jaco_err *err)
{
	static const char zeros[8 * JACO_TAR_BLOCK];

	for (; n > sizeof(zeros); n -= sizeof(zeros))
		if (differ_write(zeros, sizeof(zeros), err) < 0)
			return jaco_err_pass(err);
	return differ_write(zeros, n, err);
}

static int differ_put_data(void *ctx, off_t offset, const void *data, size_t n,
			   struct jaco_err *err)
{
	uint64_t *written = ctx;

	if (differ_put_zeros((uint64_t)offset - *written, err) < 0)
		return jaco_err_pass(err);
	*written = (uint64_t)offset + n;
	return differ_write(data, n, err);
}

static void differ_widen(char *field, size_t n, uint64_t value)
{
	if (value >> 3 * (n - 1) == 0)
		return;
	field[0] = (char)0x80;
	for (; n > 1; value >>= 8)
		field[--n] = (char)value;
}

/* Put @text into @field, and if it is too long, also into an entry of @type. */
static int differ_put_name(char field[static 100], char type, const char *text,
			   struct jaco_err *err)
{
	size_t n = strlen(text) + 1;
	struct jaco_tar_head head = jaco_tar_head(type, 0, 0, 0, n, 0);

	if (jaco_str_copy(field, sizeof(head.name), text))
		return 0;
	(void)jaco_str_copy(head.name, sizeof(head.name), "././@LongLink");
	jaco_tar_seal(&head);
	if (differ_write(&head, sizeof(head), err) < 0 || differ_write(text, n, err) < 0)
		return jaco_err_pass(err);
	return differ_put_zeros(-n % JACO_TAR_BLOCK, err);
}

/* Pipes and devices have no data. */
static int differ_put(const char *top, const struct visit *file, struct jaco_err *err)
{
	const struct stat *st = &file->st;
	uint64_t size = S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0;
	char type = S_ISDIR(st->st_mode) ? '5' : S_ISLNK(st->st_mode) ? '2' : '0';
	struct jaco_tar_head head = jaco_tar_head(type, st->st_mode, st->st_uid, st->st_gid, size,
						  (uint64_t)JACO_MAX(st->st_mtime, (time_t)0));
	char path[VISIT_PATH_MAX + 16];
	uint64_t written = 0;

	if (type == '0' && !S_ISREG(st->st_mode))
		return 0;
	(void)jaco_str_format(path, sizeof(path), "%s/%s", top, file->path);
	differ_widen(head.size, sizeof(head.size), size);
	differ_widen(head.uid, sizeof(head.uid), st->st_uid);
	differ_widen(head.gid, sizeof(head.gid), st->st_gid);
	if (differ_put_name(head.link, 'K', file->target, err) < 0 ||
	    differ_put_name(head.name, 'L', path, err) < 0)
		return jaco_err_pass(err);
	jaco_tar_seal(&head);
	if (differ_write(&head, sizeof(head), err) < 0)
		return jaco_err_pass(err);
	if (visit_read(file, differ_put_data, &written, err) < 0)
		return jaco_err_pass(err);
	return differ_put_zeros(size - written + -size % JACO_TAR_BLOCK, err);
}

/* Without its directories, tar would invent their owners, and copying them back would change those
 * of the data in use. */
static int differ_export_file(struct differ *differ, bool is_changed, const struct visit *file,
			      struct jaco_err *err)
{
	const char *top = is_changed ? "changed" : "missing";
	char path[VISIT_PATH_MAX + 1];

	for (size_t i = 0; i < differ->n_parents; i++) {
		struct differ_parent *parent = &differ->parents[i];

		if (parent->is_put[is_changed])
			continue;
		parent->is_put[is_changed] = true;
		(void)jaco_str_format(path, sizeof(path), "%.*s", (int)parent->path_bytes,
				      file->path);
		if (differ_put(top, &(struct visit){path, -1, parent->st, ""}, err) < 0)
			return jaco_err_pass(err);
	}
	return S_ISDIR(file->st.st_mode) ? 0 : differ_put(top, file, err);
}

/* --- the former copy --- */

static int differ_on_record(void *ctx, const struct record *record, const void *raw, size_t n,
			    struct jaco_err *err)
{
	struct differ *differ = ctx;
	struct digest digest = {record->a, record->b <= differ->switched_ms};

	if (record->type == RECORD_END)
		return 1;
	if (record->type != (differ->bytes ? RECORD_HASH : RECORD_KEY))
		return jaco_err_set(err, JACO_PARSE_FAILED, "received an unexpected record");
	differ->bytes += n + DIGEST_BYTES;
	if (differ->bytes > DIGESTS_MAX)
		return jaco_err_set(err, JACO_LIMIT_EXCEEDED, "there are too many files");
	if (record->type == RECORD_KEY) {
		differ->key[0] = record->a;
		differ->key[1] = record->b;
		return 0;
	}
	differ->deleted += digest.is_old;
	jaco_strmap_put(&differ->digests, jaco_arena_strdup(&differ->arena, record->path),
			jaco_arena_memdup(&differ->arena, &digest, sizeof(digest)));
	return 0;
}

static bool differ_is_engine_directory(const struct visit *directory)
{
	static const char *const marks[] = {"PG_VERSION", "ibdata1", "aria_log_control",
					    "WiredTiger"};
	struct stat st;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(marks); i++)
		if (fstatat(directory->fd, marks[i], &st, AT_SYMLINK_NOFOLLOW) == 0)
			return true;
	return jaco_str_eq(jaco_path_name(directory->path), "appendonlydir");
}

static bool differ_is_sqlite_part(const struct differ *differ, const struct visit *file)
{
	return S_ISREG(file->st.st_mode) &&
	       sqlite_file_is_part(differ->parents[differ->n_parents - 1].fd,
				   jaco_path_name(file->path));
}

/* An engine creates and removes files of its own all the time, and nobody can use one alone. */
static bool differ_is_engine_file(const struct differ *differ, const struct visit *file)
{
	if (differ->n_parents > 0 && differ->parents[differ->n_parents - 1].is_engine)
		return true;
	return differ_is_sqlite_part(differ, file) ||
	       (S_ISREG(file->st.st_mode) && jaco_str_ends(file->path, ".rdb"));
}

/* Returns 1 if the data in use has another @file, or none. */
static int differ_is_other(const struct differ *differ, const struct visit *file,
			   struct jaco_err *err)
{
	const struct digest *current = jaco_strmap_find(&differ->digests, file->path);
	uint64_t hash = 0;

	if (current && differ_hash(differ, file, &hash, err) < 0)
		return jaco_err_pass(err);
	return !current || hash != current->hash;
}

/* Open the logs of @file into @logs, if it is an SQLite database.  Returns their number. */
static size_t differ_open_logs(struct differ *differ, const struct visit *file,
			       struct visit logs[static SQLITE_FILE_LOGS])
{
	int dir = differ->parents[differ->n_parents - 1].fd;
	const char *name = jaco_path_name(file->path);
	size_t n = 0;

	if (!S_ISREG(file->st.st_mode) || !sqlite_file_is_database(dir, name))
		return 0;
	for (size_t i = 0; i < SQLITE_FILE_LOGS; i++) {
		const char *ending = sqlite_file_endings[i];
		struct visit log = {
			.path = jaco_arena_printf(&differ->arena, "%s%s", file->path, ending),
			.fd = openat(dir, sqlite_file_name(name, ending).text,
				     O_PATH | O_NOFOLLOW | O_CLOEXEC),
			.target = ""};

		if (log.fd >= 0 && fstat(log.fd, &log.st) == 0 && S_ISREG(log.st.st_mode) &&
		    log.st.st_size > 0)
			logs[n++] = log;
		else
			names_fd_cleanup(&log.fd);
	}
	return n;
}

/* Users copy missing/ into the data in use, so it has no part of a database that exists there. */
static int differ_export_whole(struct differ *differ, const struct visit *file,
			       struct jaco_err *err)
{
	struct visit files[1 + SQLITE_FILE_LOGS];
	bool is_changed = jaco_strmap_find(&differ->digests, file->path) ||
			  differ_is_engine_file(differ, file);
	size_t n = 1 + differ_open_logs(differ, file, files + 1);
	int rc = 0;

	files[0] = *file;
	for (size_t i = 0; rc == 0 && i < n; i++)
		rc = differ_is_other(differ, &files[i], err);
	for (size_t i = 0; rc > 0 && i < n; i++)
		if (differ_export_file(differ, is_changed, &files[i], err) < 0)
			rc = jaco_err_pass(err);
	for (size_t i = 1; i < n; i++)
		names_fd_cleanup(&files[i].fd);
	return JACO_MIN(rc, 0);
}

/* A name must not start a line of its own. */
static int differ_count_missing(struct differ *differ, const struct visit *file,
				struct jaco_err *err)
{
	if (differ_is_engine_file(differ, file)) {
		differ->changed += !file->has_children;
		return 0;
	}
	if (file->has_children || ++differ->missing > NAMES_MAX ||
	    dprintf(STDOUT_FILENO, "name %.*s\n", (int)strcspn(file->path, "\n"), file->path) >= 0)
		return 0;
	return jaco_err_errno(err, "cannot report the result");
}

static int differ_on_former(void *ctx, const struct visit *file, struct jaco_err *err)
{
	struct differ *differ = ctx;
	const struct digest *current = jaco_strmap_find(&differ->digests, file->path);
	int rc;

	if (file->is_left) {
		differ->n_parents--;
	} else if (S_ISDIR(file->st.st_mode)) {
		bool is_engine =
			differ_is_engine_file(differ, file) || differ_is_engine_directory(file);

		*JACO_APPEND(differ->parents, differ->n_parents, differ->cap_parents) =
			(struct differ_parent){file->st, strlen(file->path), file->fd, is_engine};
	}
	if (differ_skips(file))
		return 0;
	if (differ->exports)
		return differ_is_sqlite_part(differ, file) ? 0
							   : differ_export_whole(differ, file, err);
	if (!current)
		return differ_count_missing(differ, file, err);
	differ->deleted -= current->is_old;
	rc = differ_is_other(differ, file, err);
	differ->changed += rc > 0;
	return JACO_MIN(rc, 0);
}

static int differ_run(struct differ *differ, int base, char **args, size_t n, struct jaco_err *err)
{
	int rc = stream_read(STDIN_FILENO, differ_on_record, differ, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_UNAVAILABLE, "the list of files is incomplete");
	return rc < 0 ? rc : visit_all(base, args, n, differ_on_former, differ, err);
}

int differ_compare(int base, char **args, size_t n, uint64_t switched_ms, struct jaco_err *err)
{
	jaco_auto(differ) struct differ differ = {.switched_ms = switched_ms};

	if (differ_run(&differ, base, args, n, err) < 0)
		return jaco_err_pass(err);
	if (dprintf(STDOUT_FILENO, "compared %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", differ.missing,
		    differ.changed, differ.deleted) < 0)
		return jaco_err_errno(err, "cannot report the result");
	return 0;
}

int differ_export(int base, char **args, size_t n, struct jaco_err *err)
{
	jaco_auto(differ) struct differ differ = {.exports = true};

	if (differ_run(&differ, base, args, n, err) < 0)
		return jaco_err_pass(err);
	return differ_put_zeros(2 * JACO_TAR_BLOCK, err);
}
