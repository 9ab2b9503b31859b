/* SPDX-License-Identifier: Apache-2.0
 *
 * Which mounts of a database a restore replaces. */
#include "libjaco/model/manifest/data/mounts.h"

#include "tests/lib/test.h"

#define VOLUME(name, path)                                                                         \
	{                                                                                          \
		.type = JACO_MOUNT_VOLUME, .source = (name), .target = (path)                      \
	}
#define BIND(from, path)                                                                           \
	{                                                                                          \
		.type = JACO_MOUNT_BIND, .source = (from), .target = (path)                        \
	}

JT_CASE(a_directory_is_data_only_without_a_named_volume)
{
	struct jaco_mount mounts[] = {BIND("/srv/data", "/var/lib/mysql"),
				      BIND("/srv/conf", "/etc/mysql/conf.d"),
				      BIND("/srv/logs", "/var/log/mysql"),
				      BIND("/tmp", "/exchange"),
				      VOLUME(NULL, "/etcetera"),
				      VOLUME("sockets", "/run/mysqld"),
				      VOLUME("data", "/data")};
	struct jaco_service db = {.mounts = mounts, .n_mounts = JACO_ARRAY_SIZE(mounts) - 1};

	JT_EQ(jaco_mounts_role(&db, &mounts[0]), JACO_MOUNTS_DATA);
	JT_EQ(jaco_mounts_role(&db, &mounts[1]), JACO_MOUNTS_INPUT);
	JT_EQ(jaco_mounts_role(&db, &mounts[2]), JACO_MOUNTS_SCRATCH);
	JT_EQ(jaco_mounts_role(&db, &mounts[3]), JACO_MOUNTS_FOREIGN);
	JT_EQ(jaco_mounts_role(&db, &mounts[4]), JACO_MOUNTS_ANONYMOUS);
	JT_EQ(jaco_mounts_role(&db, &mounts[5]), JACO_MOUNTS_SCRATCH);
	db.n_mounts++;
	JT_EQ(jaco_mounts_role(&db, &mounts[0]), JACO_MOUNTS_FOREIGN);
	JT_EQ(jaco_mounts_role(&db, &mounts[6]), JACO_MOUNTS_DATA);
}

JT_CASE(a_database_needs_a_mount_that_can_be_replaced)
{
	struct jaco_volume volume = {.name = "data"};
	const struct jaco_manifest manifest = {.volumes = &volume, .n_volumes = 1};
	struct jaco_mount mount = VOLUME("data", "/data");
	const struct jaco_service db = {.name = "db", .mounts = &mount, .n_mounts = 1};
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_mounts_check(&manifest, &db, &err), &err);
	mount.subpath = "db";
	JT_FAILS_WITH(jaco_mounts_check(&manifest, &db, &err), VALIDATION_FAILED,
		      "db writes to /data, which cannot be replaced because it has a subpath. "
		      "Use a plain volume or a host directory",
		      &err);
	mount.source = NULL;
	JT_FAILS_WITH(jaco_mounts_check(&manifest, &db, &err), VALIDATION_FAILED,
		      "db has no named volume or host directory, so its data cannot be replaced. "
		      "Add one to the compose file",
		      &err);
}

JT_MAIN(JT_RUN(a_directory_is_data_only_without_a_named_volume),
	JT_RUN(a_database_needs_a_mount_that_can_be_replaced))
