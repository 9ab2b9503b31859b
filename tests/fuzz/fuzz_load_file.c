/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_load_file.c - adds to and reads a file of the load that has arbitrary content. */
#include <sys/mman.h>

#include "daemons/hookd/history/load_file.h"
#include "libjaco/base/assert.h"
#include "libjaco/io/sock.h"

#define NOW_S (1500 * 60) /* its minute has the first row */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	jaco_auto(jaco_fd) int fd = memfd_create("load", MFD_CLOEXEC);
	const struct load_entry entries[] = {{.name = LOAD_FILE_NODE}, {.name = "shop/web"}};
	const struct load_span span = load_file_span(NOW_S, NOW_S + 1, 0, NOW_S);
	struct jaco_err err = JACO_ERR_INIT;
	const struct load_name *names;
	struct load_sums sums;
	size_t n;

	JACO_ASSERT(jaco_fd_write(fd, data, size, -1) >= 0 && span.n == 1);
	JACO_ASSERT(load_file_add(fd, NOW_S, entries, JACO_ARRAY_SIZE(entries), &err) >= 0);
	names = load_file_names(fd, &arena, &n);
	for (size_t i = 0; i < n; i++) {
		load_file_read(fd, i, names[i].text, &span, &sums);
		for (int k = 0; k < LOAD_SUMS; k++)
			JACO_ASSERT(sums.v[k] >= 0 && sums.v[k] < 1e19);
	}
	return 0;
}
