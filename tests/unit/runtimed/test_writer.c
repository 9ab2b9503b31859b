/* SPDX-License-Identifier: Apache-2.0
 *
 * test_writer.c - whether a container writes to a volume or a host directory. */
#include "daemons/runtimed/slot/slot.h"

#include "tests/lib/test.h"

#define DATA "/srv/shop/data"

/* clang-format off */
#define BIND(path, ...)   {.type = JACO_MOUNT_BIND, .source = (path), __VA_ARGS__}
#define VOLUME(name, ...) {.type = JACO_MOUNT_VOLUME, .engine_name = (name), __VA_ARGS__}
#define RO                .read_only = true
#define VERDICTS(own, other) JACO_WRITER_##own, JACO_WRITER_##other

static const struct row {
	const char *name, *data;
	enum jaco_writer own, other; /* the deployment of the container */
	size_t n_mounts;
	struct jaco_mount mounts[2];
} rows[] = {
	{"no mount", DATA, VERDICTS(NO, NO), 0},
	{"the volume", "db", VERDICTS(YES, YES), 1, {VOLUME("db")}},
	{"the volume, read-only", "db", VERDICTS(NO, NO), 1, {VOLUME("db", RO)}},
	{"a copy of the volume", "db", VERDICTS(NO, NO), 1, {VOLUME("db.0.1")}},
	{"an anonymous volume", "db", VERDICTS(NO, NO), 1, {VOLUME(NULL)}},
	{"a directory with the volume's name", "db", VERDICTS(NO, NO), 1, {BIND("/db")}},
	{"tmpfs", DATA, VERDICTS(NO, NO), 1, {{.type = JACO_MOUNT_TMPFS}}},
	{"the directory", DATA, VERDICTS(YES, YES), 1, {BIND(DATA)}},
	{"the directory, read-only", DATA, VERDICTS(READS, READS), 1, {BIND(DATA, RO)}},
	{"a part of it", DATA, VERDICTS(YES, YES), 1, {BIND(DATA "/uploads")}},
	{"a part of it, read-only", DATA, VERDICTS(READS, READS), 1, {BIND(DATA "/uploads", RO)}},
	{"its parent, as in .:/app", DATA, VERDICTS(YES, NO), 1, {BIND("/srv/shop")}},
	{"its parent, read-only", DATA, VERDICTS(NO, NO), 1, {BIND("/srv/shop", RO)}},
	{"the root", DATA, VERDICTS(NO, NO), 1, {BIND("/")}},
	{"a longer name", DATA, VERDICTS(NO, NO), 1, {BIND(DATA "base")}},
	{"a shorter name", DATA, VERDICTS(NO, NO), 1, {BIND("/srv/shop/dat")}},
	{"reads, then writes", DATA, VERDICTS(YES, YES), 2, {BIND(DATA, RO), BIND(DATA "/tmp")}},
	{"writes, then reads", DATA, VERDICTS(YES, READS), 2, {BIND("/srv"), BIND(DATA, RO)}},
};
/* clang-format on */

static enum jaco_writer decide(const struct jaco_service *service, bool is_own, const char *data)
{
	static struct slot slot = {.deployment = "shop"};

	slot.service = service;
	return slot_writes(&slot, is_own ? "shop" : "other", data);
}

JT_CASE(each_row_gets_its_verdict)
{
	for (const struct row *row = rows; row < rows + JACO_ARRAY_SIZE(rows); row++) {
		struct jaco_mount mounts[] = {row->mounts[0], row->mounts[1]};
		struct jaco_service service = {.mounts = mounts, .n_mounts = row->n_mounts};
		enum jaco_writer own = decide(&service, true, row->data);
		enum jaco_writer other = decide(&service, false, row->data);

		if (own != row->own || other != row->other)
			fail_msg("%s: own %d, other %d", row->name, own, other);
	}
}

JT_CASE(an_unknown_container_of_the_deployment_may_write)
{
	JT_EQ(decide(NULL, true, DATA), JACO_WRITER_MAYBE);
	JT_EQ(decide(NULL, false, DATA), JACO_WRITER_NO);
}

JT_MAIN(JT_RUN(each_row_gets_its_verdict), JT_RUN(an_unknown_container_of_the_deployment_may_write))
