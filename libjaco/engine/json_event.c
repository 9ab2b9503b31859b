/* SPDX-License-Identifier: Apache-2.0
 *
 * json_event.c - parses the engine's line-based streams: events and pull progress. */
#include "libjaco/engine/json.h"

#include <limits.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/engine/json_cursor.h"

enum engine_health engine_json_health(const char *text)
{
	if (jaco_str_eq(text, "healthy"))
		return ENGINE_HEALTH_GOOD;
	if (jaco_str_eq(text, "unhealthy"))
		return ENGINE_HEALTH_BAD;
	if (jaco_str_eq(text, "starting"))
		return ENGINE_HEALTH_STARTING;
	return ENGINE_HEALTH_NONE;
}

/* True for signals that normally do not terminate, such as a reload by "docker kill -s HUP". */
static bool event_is_harmless_signal(const struct json_cursor *attributes)
{
	static const char *const signals[] = {"1", "10", "12", "28"}; /* HUP, USR1, USR2, WINCH */
	char text[JACO_NAME_MAX + 1];

	json_cursor_name(attributes, "signal", text, sizeof(text));
	return jaco_str_is_in(text, signals, JACO_ARRAY_SIZE(signals));
}

/* Docker sends "health_status: healthy".  Podman sends "health_status" and a separate member. */
static void event_parse_health(const struct json_cursor *at, const char *action,
			       struct engine_event *out)
{
	static const char docker[] = "health_status: ";
	char text[JACO_NAME_MAX + 1];

	if (jaco_str_starts(action, docker))
		jaco_str_copy(text, sizeof(text), action + strlen(docker));
	else
		json_cursor_text(at, "HealthStatus", text, sizeof(text));
	out->health = engine_json_health(text);
}

static void event_parse_action(const struct json_cursor *at, const struct json_cursor *attributes,
			       struct engine_event *out)
{
	static const struct {
		const char *action;
		enum engine_event_what what;
	} actions[] = {
		{"create", ENGINE_EVENT_CREATE},   {"start", ENGINE_EVENT_START},
		{"kill", ENGINE_EVENT_KILL},       {"stop", ENGINE_EVENT_STOP},
		{"die", ENGINE_EVENT_DIE},         {"died", ENGINE_EVENT_DIE},
		{"destroy", ENGINE_EVENT_DESTROY}, {"remove", ENGINE_EVENT_DESTROY},
		{"pause", ENGINE_EVENT_PAUSE},     {"unpause", ENGINE_EVENT_PAUSE},
	};
	char text[JACO_NAME_MAX + 1];

	json_cursor_text(at, "Action", text, sizeof(text));
	for (size_t i = 0; i < JACO_ARRAY_SIZE(actions); i++)
		if (jaco_str_eq(actions[i].action, text))
			out->what = actions[i].what;
	if (jaco_str_starts(text, "health_status")) {
		out->what = ENGINE_EVENT_HEALTH;
		event_parse_health(at, text, out);
	}
	if (out->what == ENGINE_EVENT_KILL && event_is_harmless_signal(attributes))
		out->what = ENGINE_EVENT_OTHER;
	if (out->what == ENGINE_EVENT_DIE) {
		uint64_t code = 0;

		json_cursor_name(attributes, "exitCode", text, sizeof(text));
		if (jaco_str_to_u64(text, INT_MAX, &code))
			out->exit_code = (int)code;
	}
}

int engine_json_event(const char *data, size_t n, struct engine_event *out_event,
		      struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_event event = {.what = ENGINE_EVENT_OTHER};
	struct json_cursor actor, attributes;
	char type[JACO_NAME_MAX + 1];

	json_cursor_text(&at, "Type", type, sizeof(type));
	actor = json_cursor_enter(&at, "Actor");
	attributes = json_cursor_enter(&actor, "Attributes");
	if (jaco_str_eq(type, "container")) {
		json_cursor_name(&actor, "ID", event.container_id, sizeof(event.container_id));
		json_cursor_name(&attributes, "jaco.replica_id", event.replica_id,
				 sizeof(event.replica_id));
		event_parse_action(&at, &attributes, &event);
	}
	if (!json_cursor_is_ok(&at))
		return -(int)err->code;
	*out_event = event;
	return 0;
}

int engine_json_pull(const char *data, size_t n, struct engine_pull_line *out_line,
		     struct jaco_err *err)
{
	json_auto_t *root = json_cursor_load_object(data, n, err);
	struct json_cursor at = {.object = root, .where = "", .err = err};
	struct engine_pull_line line = {0};
	struct json_cursor progress;
	int64_t done, total;

	progress = json_cursor_enter(&at, "progressDetail");
	json_cursor_text(&at, "id", line.layer, sizeof(line.layer));
	json_cursor_text(&at, "status", line.status, sizeof(line.status));
	if (!line.status[0])
		json_cursor_text(&at, "stream", line.status, sizeof(line.status));
	json_cursor_text(&at, "error", line.error, sizeof(line.error));
	done = json_cursor_int(&progress, "current");
	total = json_cursor_int(&progress, "total");
	line.done_bytes = done > 0 ? (uint64_t)done : 0;
	line.total_bytes = total > 0 ? (uint64_t)total : 0;
	if (!json_cursor_is_ok(&at))
		return -(int)err->code;
	*out_line = line;
	return 0;
}
