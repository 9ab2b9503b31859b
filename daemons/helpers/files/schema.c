/* SPDX-License-Identifier: Apache-2.0
 *
 * schema.c - see schema.h.
 *
 * A hostile container has written the database, and this process may use the engine's socket.  So
 * it gives up almost all system calls before SQLite reads its two descriptors. */
#include "daemons/helpers/files/schema.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <regex.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/model/recipe/schema.h"

#define SECONDS_MAX 2
#define HEAP_MAX    (64 << 20)
#define WAL_FD      3
#define PATH        "/db" /* the name that SQLite is given */

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#else
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

#define ALLOW(call)                                                                                \
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1),                                     \
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

/* The kind, the object, and what is hashed.  A virtual table needs its module to be inspected. */
static const char parts[] =
	"WITH tables AS (SELECT name AS own, 'table ' || name AS object FROM sqlite_master"
	"  WHERE type = 'table' AND rootpage AND name NOT GLOB 'sqlite_*') "
	"SELECT iif((\"notnull\" OR pk) AND dflt_value IS NULL, 's', 'a'), object,"
	"  printf('%s %s %d %s %d', name, type, \"notnull\", dflt_value, pk)"
	"  FROM tables, pragma_table_xinfo(own) "
	"UNION ALL SELECT iif(\"unique\", 's', 'a'), object, printf('%s %s',"
	"  (SELECT group_concat(name) FROM pragma_index_info(list.name)),"
	"  (SELECT sql FROM sqlite_master WHERE name = list.name))"
	"  FROM tables, pragma_index_list(own) AS list "
	"UNION ALL SELECT 's', object, printf('%s %s %s %s', \"table\", \"from\", \"to\", "
	"on_delete)"
	"  FROM tables, pragma_foreign_key_list(own) "
	"UNION ALL SELECT 's', 'table ' || tbl_name, sql FROM sqlite_master WHERE NOT rootpage "
	"UNION ALL SELECT 'm', 'user_version', user_version FROM pragma_user_version";

static int database_fd = -1, wal_fd = -1;

/* --- the files, as SQLite sees them --- */

static int schema_on_open(const char *path, int flags, int mode)
{
	errno = ENOENT;
	return jaco_str_eq(path, PATH) ? database_fd : jaco_str_eq(path, PATH "-wal") ? wal_fd : -1;
}

static int schema_on_stat(const char *path, struct stat *st)
{
	int fd = schema_on_open(path, O_RDONLY, 0);

	return fd < 0 ? -1 : fstat(fd, st);
}

/* It allows fstat(2) of any path, which glibc uses for descriptors too. */
static int schema_confine(struct jaco_err *err)
{
	struct sock_filter rules[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		ALLOW(read),
		ALLOW(pread64),
		ALLOW(lseek),
		ALLOW(write),
		ALLOW(fstat),
		ALLOW(newfstatat),
		ALLOW(brk),
		ALLOW(mmap),
		ALLOW(mremap),
		ALLOW(munmap),
		ALLOW(exit_group),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
	};
	struct sock_fprog filter = {JACO_ARRAY_SIZE(rules), rules};

	(void)alarm(SECONDS_MAX);
	(void)sqlite3_hard_heap_limit64(HEAP_MAX);
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) < 0)
		return jaco_err_errno(err, "cannot install a seccomp filter");
	return 0;
}

/* In exclusive mode, SQLite indexes the WAL in its own memory.  The VFS takes no real lock. */
static int schema_open(sqlite3 **db)
{
	sqlite3_vfs *vfs = sqlite3_vfs_find("unix-none");
	int rc;

	(void)vfs->xSetSystemCall(vfs, "open", (sqlite3_syscall_ptr)schema_on_open);
	(void)vfs->xSetSystemCall(vfs, "stat", (sqlite3_syscall_ptr)schema_on_stat);
	(void)vfs->xSetSystemCall(vfs, "lstat", (sqlite3_syscall_ptr)schema_on_stat);
	rc = sqlite3_open_v2(wal_fd < 0 ? "file:" PATH "?immutable=1" : "file:" PATH, db,
			     SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, vfs->zName);
	return rc ? rc
		  : sqlite3_exec(*db,
				 "PRAGMA trusted_schema = OFF; PRAGMA locking_mode = EXCLUSIVE;"
				 "PRAGMA temp_store = MEMORY",
				 NULL, NULL, NULL);
}

/* --- the lines --- */

static const char *schema_get_text(sqlite3_stmt *row, int column)
{
	const char *text = (const char *)sqlite3_column_text(row, column);

	return text ? text : "";
}

static void schema_print(const char *kind, uint64_t hash, const char *prefix, const char *name)
{
	printf("%s %" PRIx64 " %s%.*s\n", kind, hash, prefix, (int)strcspn(name, "\r\n"), name);
}

static int schema_list_parts(sqlite3 *db)
{
	sqlite3_stmt *row = NULL;

	if (sqlite3_prepare_v2(db, parts, -1, &row, NULL) != SQLITE_OK)
		return sqlite3_errcode(db);
	while (sqlite3_step(row) == SQLITE_ROW)
		schema_print(schema_get_text(row, 0),
			     jaco_hash_text(JACO_HASH_START, schema_get_text(row, 2)), "",
			     schema_get_text(row, 1));
	return sqlite3_finalize(row);
}

/* No pragma lists them.  A wrong guess only adds a line that stays the same. */
static void schema_list_checks(const char *table, const char *sql)
{
	while ((sql = strcasestr(sql, "check"))) {
		size_t n = 0;

		sql += strlen("check");
		sql += strspn(sql, " \t\r\n");
		for (size_t depth = 0; *sql == '(' && sql[n] && (n == 0 || depth > 0); n++)
			depth += (size_t)((sql[n] == '(') - (sql[n] == ')'));
		if (n > 0)
			schema_print("s", jaco_hash(JACO_HASH_START, sql, n), "table ", table);
		sql += n;
	}
}

static int schema_list_rows(sqlite3 *db, const char *table)
{
	char *query = sqlite3_mprintf("SELECT * FROM \"%w\"", table);
	sqlite3_stmt *row = NULL;
	int rc = sqlite3_prepare_v2(db, query, -1, &row, NULL);
	uint64_t sum = 0;
	size_t n = 0;

	sqlite3_free(query);
	if (rc != SQLITE_OK)
		return rc;
	for (; n < JACO_SCHEMA_APPLIED_ROWS && sqlite3_step(row) == SQLITE_ROW; n++) {
		uint64_t hash = JACO_HASH_START;

		for (int i = 0; i < sqlite3_column_count(row); i++)
			hash = jaco_hash_text(jaco_hash_text(hash, ","), schema_get_text(row, i));
		sum += hash;
	}
	if (n < JACO_SCHEMA_APPLIED_ROWS)
		schema_print("m", sum, "table ", table);
	return sqlite3_finalize(row);
}

static bool schema_matches(const char *name, const char *pattern)
{
	regex_t regex;
	bool is_match;

	if (regcomp(&regex, pattern, REG_EXTENDED | REG_ICASE | REG_NOSUB) != 0)
		return false;
	is_match = regexec(&regex, name, 0, NULL, 0) == 0;
	regfree(&regex);
	return is_match;
}

static int schema_list_tables(sqlite3 *db)
{
	sqlite3_stmt *row = NULL;
	int rc = sqlite3_prepare_v2(
		db, "SELECT name, sql FROM sqlite_master WHERE type = 'table' AND rootpage", -1,
		&row, NULL);

	while (rc == SQLITE_OK && sqlite3_step(row) == SQLITE_ROW) {
		const char *table = schema_get_text(row, 0);

		schema_list_checks(table, schema_get_text(row, 1));
		if (schema_matches(table, JACO_SCHEMA_APPLIED) &&
		    !schema_matches(table, JACO_SCHEMA_NOT_APPLIED))
			rc = schema_list_rows(db, table);
	}
	return rc ? rc : sqlite3_finalize(row);
}

/* The database is never closed, which would try a checkpoint. */
int schema_run(struct jaco_err *err)
{
	sqlite3 *db = NULL;
	struct stat st;

	wal_fd = fstat(WAL_FD, &st) == 0 && st.st_size > 0 ? WAL_FD : -1;
	database_fd = dup(STDIN_FILENO); /* SQLite refuses the three standard descriptors */
	if (schema_confine(err) < 0)
		return jaco_err_pass(err);
	if (schema_open(&db) || schema_list_parts(db) || schema_list_tables(db))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s", sqlite3_errmsg(db));
	return 0;
}
