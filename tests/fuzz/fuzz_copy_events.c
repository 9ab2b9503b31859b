/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_copy_events.c - any bytes as events of fanotify: no reported name leaves its directory. */
#include <string.h>

#include "daemons/helpers/copy/events.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_event(void *ctx, const struct event *event)
{
	JACO_ASSERT(event->id != 0 && !strchr(event->name, '/'));
	JACO_ASSERT(strcmp(event->name, ".") != 0 && strcmp(event->name, "..") != 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	(void)events_parse(&(struct events_parser){.own_pid = 1, .each = check_event}, data, size);
	return 0;
}
