/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/helpers/files/relay.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

#define OFFSET_MASK ((UINT64_C(1) << RELAY_OFFSET_BITS) - 1)
#define AHEAD_MS    60000 /* beyond the end of the log, a time was set by a session */

struct relay {
	const struct relay_spec *spec;
	FILE *out;
	size_t n_written;
	int64_t last_ms;
	bool is_done;
};

void relay_close(struct binlog *log)
{
	if (log->data)
		(void)munmap((void *)log->data, log->n);
	log->data = NULL;
}

bool relay_open(const char *path, struct binlog *out, struct jaco_err *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	void *data = MAP_FAILED;
	struct stat st;

	*out = (struct binlog){.n = 0};
	if (fd >= 0 && fstat(fd, &st) == 0)
		data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (data == MAP_FAILED)
		jaco_err_errno(err, "cannot read it");
	if (fd >= 0)
		close(fd);
	return data != MAP_FAILED && binlog_open(out, data, (size_t)st.st_size, err) >= 0;
}

int relay_print_end(const char *path, struct jaco_err *err)
{
	struct binlog_transaction one;
	struct binlog log;
	uint32_t number;
	int rc;

	if (!binlog_parse_name(path, &number))
		return jaco_err_set(err, JACO_PARSE_FAILED, "the copy has no binary log");
	for (rc = relay_open(path, &log, err) ? 1 : -1; rc > 0;)
		rc = binlog_next(&log, &one, err);
	relay_close(&log);
	if (rc < 0)
		return jaco_err_wrap(err, "file %" PRIu32 " of the binary log", number);
	printf("%" PRIu64 "\n", (uint64_t)number << RELAY_OFFSET_BITS | log.at);
	return 0;
}

static void relay_announce(const struct relay *relay, size_t bytes)
{
	if (!relay->spec->file)
		printf("relay %zu\n", bytes);
}

static void relay_write(struct relay *relay, const void *data, size_t n)
{
	(void)fwrite(data, 1, n, relay->out);
	relay->n_written += n;
}

/* Visit the transactions to replay, and print them if @is_printed.  Adds their bytes to *@bytes. */
static int relay_walk(struct relay *relay, struct binlog *log, bool is_printed, size_t *bytes,
		      struct jaco_err *err)
{
	const struct relay_spec *spec = relay->spec;
	struct binlog_transaction one;
	int rc;

	while ((rc = binlog_next(log, &one, err)) > 0) {
		bool is_dated = one.time_ms <= spec->until_ms + AHEAD_MS;

		if (is_dated && one.time_ms > spec->at_ms && spec->at_ms < spec->until_ms) {
			relay->is_done = true;
			return 0;
		}
		if (is_printed)
			relay_write(relay, log->data + one.at, one.n);
		if (is_printed && spec->file)
			printf("%" PRIu32 "-%" PRIu32 "-%" PRIu64 " %d %zu\n", one.domain,
			       one.server, one.sequence, one.is_atomic, relay->n_written);
		relay->last_ms = JACO_MAX(JACO_MIN(one.time_ms, spec->until_ms), 1);
		*bytes += one.n;
	}
	return rc;
}

/* The log may end within a transaction.  A copy may have seen the end of its file. */
static bool relay_is_cut(const struct relay_spec *spec, uint64_t number,
			 const struct binlog *before, const struct binlog *after)
{
	if (number == spec->to >> RELAY_OFFSET_BITS)
		return after->n < (spec->to & OFFSET_MASK);
	return after->at != after->n || (!after->is_closed && before->at < before->n);
}

/* Each file begins with its format, since checksums can be turned on and off. */
static int relay_print_file(struct relay *relay, struct binlog *log, uint64_t number,
			    struct jaco_err *err)
{
	const struct relay_spec *spec = relay->spec;
	bool is_first = number == spec->from >> RELAY_OFFSET_BITS;
	size_t bytes = log->format_bytes;
	struct binlog trial;

	log->at = is_first ? spec->from & OFFSET_MASK : log->at;
	trial = *log;
	if (relay_walk(relay, &trial, false, &bytes, err) < 0)
		return jaco_err_pass(err);
	if (!relay->is_done && relay_is_cut(spec, number, log, &trial))
		return jaco_err_set(err, JACO_PARSE_FAILED, "it is cut off after byte %zu",
				    trial.at);
	if (bytes == log->format_bytes) /* a replay reports only the ends of transactions */
		return 0;
	relay_announce(relay, bytes);
	for (size_t i = 0; i < log->format_bytes; i++)
		relay_write(relay,
			    &(uint8_t){log->data[BINLOG_MAGIC_BYTES + i] &
				       ~(i == BINLOG_FLAGS_AT ? BINLOG_IN_USE : 0)},
			    1);
	return relay_walk(relay, log, true, &bytes, err);
}

int relay_print(const struct relay_spec *spec, struct jaco_err *err)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct relay relay = {
		.spec = spec, .out = spec->file ?: stdout, .is_done = spec->from >= spec->to};
	const char *last;

	relay_announce(&relay, BINLOG_MAGIC_BYTES);
	relay_write(&relay, BINLOG_MAGIC, BINLOG_MAGIC_BYTES);
	for (uint64_t number = spec->from >> RELAY_OFFSET_BITS;
	     !relay.is_done && number <= spec->to >> RELAY_OFFSET_BITS; number++) {
		const char *path = jaco_arena_printf(&arena, "%s%08" PRIu64, spec->prefix, number);
		struct binlog log;
		int rc = relay_open(path, &log, err) ? relay_print_file(&relay, &log, number, err)
						     : -1;

		relay_close(&log);
		if (rc < 0)
			return jaco_err_wrap(err, "file %" PRIu64 " of the binary log", number);
	}
	last = jaco_arena_printf(&arena, "%" PRId64 "\n", relay.last_ms);
	if (!spec->file)
		printf("last %zu\n%s", strlen(last), last);
	return fflush(NULL) != 0 || ferror(stdout) || ferror(relay.out)
		       ? jaco_err_errno(err, "cannot write the relay log")
		       : 0;
}
