/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_part_path.c - any text as the value of --path. */
#include <stdint.h>
#include <string.h>

#include "cli/backup/part_path.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct jaco_mount mounts[] = {
		{.type = JACO_MOUNT_VOLUME, .source = "files", .target = "/srv/", .subpath = "a"},
		{.type = JACO_MOUNT_BIND, .source = "/host", .target = "/mnt"}};
	static struct jaco_service service = {.mounts = mounts, .n_mounts = 2};
	static const struct jaco_manifest manifest = {.services = &service, .n_services = 1};
	static const struct jaco_backup parts[] = {{.part = "files"}, {.path = "/host/files"}};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	char *text = jaco_arena_alloc(&arena, size + 1);

	memcpy(text, data, size);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(parts); i++) {
		struct jaco_err err = JACO_ERR_INIT;
		const char *path = part_path_resolve(&manifest, &parts[i], text, &arena, &err);

		JACO_ASSERT(!path || (*path && *path != '/' &&
				      !strstr(jaco_arena_printf(&arena, "/%s/", path), "/../")));
	}
	return 0;
}
