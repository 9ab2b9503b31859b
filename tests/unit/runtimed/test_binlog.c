/* SPDX-License-Identifier: Apache-2.0
 *
 * The files are of MariaDB 10.11 and MySQL 8.4.  Each has DDL, a row that says COMMIT, a savepoint,
 * a row of MyISAM and an XA transaction, and was then rotated. */
#include "daemons/helpers/files/binlog.h"

#include "libjaco/base/auto.h"
#include "libjaco/io/fs.h"
#include "tests/lib/test.h"

#define TRANSACTIONS 7

static const char *const paths[] = {CORPUS "/mariadb", CORPUS "/mysql"};

struct scan {
	struct binlog log;
	struct binlog_transaction v[TRANSACTIONS + 1];
	size_t n;
	struct jaco_err err;
};

static int scan(const void *data, size_t n, struct scan *out)
{
	int rc;

	*out = (struct scan){.err = JACO_ERR_INIT};
	rc = binlog_open(&out->log, data, n, &out->err);
	while (rc >= 0 && (rc = binlog_next(&out->log, &out->v[out->n], &out->err)) > 0)
		JT_TRUE(++out->n <= TRANSACTIONS);
	return rc;
}

static void load(size_t i, struct jaco_buf *file, struct scan *whole)
{
	JT_OK(jaco_fs_read(paths[i], 1 << 20, file, &whole->err), &whole->err);
	JT_OK(scan(file->data, file->n, whole), &whole->err);
}

static void transactions_are_found_with_their_times(void **state)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++) {
		jaco_auto(jaco_buf) struct jaco_buf file = JACO_BUF_INIT;
		struct scan whole = {.n = 0};

		load(i, &file, &whole);
		JT_EQ(whole.n, TRANSACTIONS);
		JT_EQ(whole.log.at, file.n);
		JT_TRUE(whole.log.is_closed);
		if (i == 0) { /* only MariaDB takes the time that the session has set */
			JT_EQ(whole.v[1].time_ms, INT64_C(1700000000999));
			JT_EQ(whole.v[2].time_ms, INT64_C(1700000005999));
		} else {
			JT_EQ(whole.v[0].time_ms / 100000, INT64_C(17994596));
			JT_TRUE(whole.v[0].time_ms < whole.v[TRANSACTIONS - 1].time_ms);
		}
	}
}

static void cut_file_has_only_its_whole_transactions(void **state)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++) {
		jaco_auto(jaco_buf) struct jaco_buf file = JACO_BUF_INIT;
		struct scan whole = {.n = 0}, cut;
		size_t n_whole = 0;

		load(i, &file, &whole);
		for (size_t n = whole.v[0].at; n < file.n; n++) {
			n_whole +=
				n == whole.v[n_whole].at + whole.v[n_whole].n && n_whole < whole.n;
			JT_OK(scan(file.data, n, &cut), &cut.err);
			JT_EQ(cut.n, n_whole);
			JT_FALSE(cut.log.is_closed);
			JT_TRUE(n_whole == whole.n || cut.log.at <= whole.v[n_whole].at);
		}
	}
}

static void damage_of_any_byte_is_located(void **state)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(paths); i++) {
		jaco_auto(jaco_buf) struct jaco_buf file = JACO_BUF_INIT;
		struct scan whole = {.n = 0}, damaged;

		load(i, &file, &whole);
		for (size_t at = BINLOG_MAGIC_BYTES; at < file.n; at++) {
			file.data[at] ^= 0x10;
			JT_FAILS_WITH(scan(file.data, file.n, &damaged), PARSE_FAILED,
				      "the event at byte ", &damaged.err);
			file.data[at] ^= 0x10;
		}
	}
}

JT_MAIN(JT_RUN(transactions_are_found_with_their_times),
	JT_RUN(cut_file_has_only_its_whole_transactions), JT_RUN(damage_of_any_byte_is_located))
