/* SPDX-License-Identifier: Apache-2.0
 *
 * events.c - see fanotify(7).  The structures are copied out, since they are not aligned. */
#include "daemons/helpers/copy/events.h"

#include <limits.h>
#include <linux/fanotify.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/strmap.h"

#define HANDLE_AT         sizeof(struct fanotify_event_info_fid)
#define HANDLE_HEAD_BYTES 8 /* its length and its type */
#define OF_NAMES          (FAN_CREATE | FAN_DELETE | FAN_MOVE)

uint64_t events_make_id(const struct events_parser *parser, const void *handle, size_t n)
{
	return jaco_siphash(parser->seed, handle, n) | 1ULL << 63;
}

static bool events_is_name(const char *name, size_t room)
{
	size_t n = strnlen(name, room);

	return n > 0 && n < room && n <= NAME_MAX && !strchr(name, '/') && !jaco_str_eq(name, "..");
}

/* True if the record @info names the subject of its event, and not just where a file was opened. */
static bool events_parse_info(const struct events_parser *parser, uint64_t mask, const char *info,
			      const struct fanotify_event_info_header *header)
{
	struct event event = {.name = "", .is_closed = mask & FAN_CLOSE_WRITE};
	size_t end = HANDLE_AT + HANDLE_HEAD_BYTES;
	uint32_t handle_bytes;

	if (header->len < end)
		return false;
	memcpy(&handle_bytes, info + HANDLE_AT, sizeof(handle_bytes));
	if (handle_bytes == 0 || handle_bytes > header->len - end)
		return false;
	end += handle_bytes;
	if (header->info_type == FAN_EVENT_INFO_TYPE_DFID_NAME) {
		if (!events_is_name(info + end, header->len - end))
			return false;
		event.name = jaco_str_eq(info + end, ".") ? "" : info + end;
	} else if (header->info_type != FAN_EVENT_INFO_TYPE_FID &&
		   header->info_type != FAN_EVENT_INFO_TYPE_DFID) {
		return false;
	}
	if ((*event.name != '\0') != ((mask & OF_NAMES) != 0))
		return false;
	event.id = events_make_id(parser, info + HANDLE_AT, end - HANDLE_AT);
	parser->each(parser->ctx, &event);
	return true;
}

static bool events_parse_infos(const struct events_parser *parser, uint64_t mask, const char *at,
			       size_t n)
{
	struct fanotify_event_info_header header;
	bool has_subject = false;

	for (; n >= sizeof(header); at += header.len, n -= header.len) {
		memcpy(&header, at, sizeof(header));
		if (header.len < sizeof(header) || header.len > n)
			return false;
		has_subject |= events_parse_info(parser, mask, at, &header);
	}
	return has_subject;
}

bool events_parse(const struct events_parser *parser, const void *data, size_t n)
{
	struct fanotify_event_metadata head;

	for (const char *at = data; n >= sizeof(head); at += head.event_len, n -= head.event_len) {
		memcpy(&head, at, sizeof(head));
		if (head.vers != FANOTIFY_METADATA_VERSION || head.metadata_len < sizeof(head) ||
		    head.event_len < head.metadata_len || head.event_len > n ||
		    (head.mask & FAN_Q_OVERFLOW))
			return false;
		if (head.pid != parser->own_pid && head.mask != (FAN_OPEN | FAN_ONDIR) &&
		    !events_parse_infos(parser, head.mask, at + head.metadata_len,
					head.event_len - head.metadata_len))
			return false;
	}
	return n == 0;
}
