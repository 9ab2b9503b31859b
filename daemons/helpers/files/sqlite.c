/* SPDX-License-Identifier: Apache-2.0
 *
 * sqlite.c - runs the b-tree part of PRAGMA quick_check, without the database's own schema.
 *
 * A schema may need the collations, functions and modules of its application, or a newer SQLite.
 * So each tree is declared as a plain table first. */
#include "daemons/helpers/files/sqlite.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <grp.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/helpers/copy/names.h"
#include "daemons/helpers/copy/sqlite_file.h"
#include "libjaco/base/str.h"

#define MAGIC        "SQLite format 3"
#define RESERVED_AT  20 /* in the header: the bytes of each page that an extension uses */
#define RESERVED_MAX 12 /* encryption needs more */
#define TREE_REPORT  "*** in database main ***\n"
#define NOBODY       65534

static const char plain_schema[] =
	"PRAGMA writable_schema = ON; PRAGMA locking_mode = EXCLUSIVE; PRAGMA temp_store = MEMORY;"
	"BEGIN;"
	"DELETE FROM sqlite_master WHERE coalesce(rootpage, 0) = 0;"
	"UPDATE sqlite_master SET type = 'table', name = 't' || rowid, tbl_name = 't' || rowid,"
	" sql = 'CREATE TABLE t' || rowid || '(x)';"
	"PRAGMA writable_schema = RESET";

/* The linker puts this in the place of dlopen(3), which a static program cannot use. */
void *sqlite_refuse_library(const char *path, int flags) __asm__("__wrap_dlopen");

void *sqlite_refuse_library(const char *path, int flags)
{
	return NULL;
}

/* The number of reserved bytes; negative if @path is no database. */
static int sqlite_read_header(const char *path)
{
	jaco_auto(names_fd) int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	unsigned char header[RESERVED_AT + 1];

	if (read(fd, header, sizeof(header)) != sizeof(header) ||
	    memcmp(header, MAGIC, sizeof(MAGIC)) != 0)
		return -1;
	return header[RESERVED_AT];
}

/* Wasted space loses no data, and old versions of SQLite have left some in many databases. */
static int sqlite_judge_report(const char *report, struct jaco_err *err)
{
	for (const char *at = report; *at; at += *at == '\n') {
		char line[200];
		size_t n = strcspn(at, "\n");

		(void)jaco_str_format(line, sizeof(line), "%.*s", (int)n, at);
		if (!strstr(line, "never used") && !strstr(line, "Fragmentation of"))
			return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s", line);
		at += n;
	}
	return 1;
}

/* The report on the trees is the first row.  What follows it judges the rows by the schema, which
 * is wrong by now. */
static int sqlite_check_trees(sqlite3 *db, struct jaco_err *err)
{
	sqlite3_stmt *check = NULL;
	const char *report;
	int rc = sqlite3_exec(db, plain_schema, NULL, NULL, NULL);

	if (rc == SQLITE_OK)
		rc = sqlite3_prepare_v2(db, "PRAGMA quick_check", -1, &check, NULL);
	if (rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB)
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s", sqlite3_errstr(rc));
	if (rc != SQLITE_OK)
		return 0;
	rc = sqlite3_step(check);
	report = rc == SQLITE_ROW ? (const char *)sqlite3_column_text(check, 0) : NULL;
	if (report && jaco_str_starts(report, TREE_REPORT))
		rc = sqlite_judge_report(report + strlen(TREE_REPORT), err);
	else
		rc = rc == SQLITE_ROW || rc == SQLITE_CORRUPT;
	(void)sqlite3_finalize(check);
	return rc;
}

/* Returns 1 if the database is sound, and 0 if that is not known. */
static int sqlite_check(const char *path, struct jaco_err *err)
{
	sqlite3 *db = NULL;
	int rc = 0;

	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK)
		rc = sqlite_check_trees(db, err);
	(void)sqlite3_close(db);
	return rc;
}

/* A hostile container has written the files, and this one has the keys of the storage.  An engine
 * may withhold the capability for chroot(2). */
static int sqlite_confine(const char *directory, struct jaco_err *err)
{
	struct stat st;

	if (chdir(directory) < 0 || stat(".", &st) < 0 || (chroot(".") < 0 && errno != EPERM))
		return jaco_err_errno(err, "%s", directory);
	if (st.st_uid == NOBODY && getuid() == 0 &&
	    (setgroups(0, NULL) < 0 || setgid(NOBODY) < 0 || setuid(NOBODY) < 0))
		return jaco_err_errno(err, "cannot give up the rights of root");
	return 0;
}

/* The first read rolls back a journal.  Neither step needs the schema. */
static bool sqlite_apply_logs(const char *path)
{
	int reserved = sqlite_read_header(path), n_frames = 0, n_applied = 0;
	sqlite3 *db = NULL;
	bool is_applied = reserved >= 0 && reserved <= RESERVED_MAX &&
			  sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK &&
			  sqlite3_exec(db, "PRAGMA locking_mode = EXCLUSIVE; PRAGMA schema_version",
				       NULL, NULL, NULL) == SQLITE_OK &&
			  sqlite3_wal_checkpoint_v2(db, "main", SQLITE_CHECKPOINT_FULL, &n_frames,
						    &n_applied) == SQLITE_OK;

	return sqlite3_close(db) == SQLITE_OK && is_applied && n_applied == n_frames;
}

int sqlite_join(const char *directory, const char *name, struct jaco_err *err)
{
	jaco_auto(names_fd) int dir = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
	bool is_database = sqlite_file_is_database(dir, name);

	if (sqlite_confine(directory, err) < 0)
		return jaco_err_pass(err);
	puts(!is_database || sqlite_apply_logs(sqlite_file_name("./", name).text) ? "whole"
										  : "apart");
	return 0;
}

int sqlite_run(const char *directory, struct jaco_err *err)
{
	char here[] = ".", *roots[] = {here, NULL};
	size_t n_sound = 0, n_unknown = 0;
	const FTSENT *entry;
	FTS *walk;
	int rc = 0;

	if (sqlite_confine(directory, err) < 0)
		return jaco_err_pass(err);
	walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	if (!walk)
		return jaco_err_errno(err, "%s", directory);
	while (rc >= 0 && (entry = fts_read(walk))) {
		int reserved = entry->fts_info == FTS_F ? sqlite_read_header(entry->fts_path) : -1;

		if (reserved < 0)
			continue;
		rc = reserved > RESERVED_MAX ? 0 : sqlite_check(entry->fts_path, err);
		if (rc < 0)
			jaco_err_wrap(err, "the SQLite database %.200s is damaged",
				      entry->fts_path + strlen("./"));
		n_sound += rc > 0;
		n_unknown += rc == 0;
	}
	(void)fts_close(walk);
	if (rc >= 0)
		printf("%zu %zu\n", n_sound, n_unknown);
	return JACO_MIN(rc, 0);
}
