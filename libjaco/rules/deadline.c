/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/deadline.h"

#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"

#define AT_ONCE_MS 6000   /* the old release serves within 15 s, after a look and its start */
#define SOON_MS    25000  /* the sixth exit in a row comes after 30 s */
#define WRONG_MS   45000  /* 30 s without work, and the old release serves within a minute */
#define MINUTE_MS  60000  /* for faults that often end by themselves */
#define BLIND_MS   180000 /* it may be a slow start, but its predecessor has left */
#define TIMEOUT_MS INT64_MAX

enum deadline_effect {
	DEADLINE_CAPPED,   /* a written timeout can only shorten it: waiting changes nothing */
	DEADLINE_REPLACED, /* a written timeout takes its place */
};

static const struct deadline_row {
	const char *name;
	int64_t ms;
	enum deadline_effect effect;
	const char *text;
} deadline_rows[JACO_DEADLINE_END] = {
	/* clang-format off */
	[JACO_DEADLINE_EXITS]         = {"exits",         AT_ONCE_MS, DEADLINE_CAPPED,   "a new container keeps exiting"},
	[JACO_DEADLINE_LACKS]         = {"lacks",         AT_ONCE_MS, DEADLINE_CAPPED,   "a node lacks what a new container needs"},
	[JACO_DEADLINE_FIRST_EXITS]   = {"first_exits",   SOON_MS,    DEADLINE_REPLACED, "a first container keeps exiting"},
	[JACO_DEADLINE_KEPT_PORT]     = {"kept_port",     SOON_MS,    DEADLINE_CAPPED,   "the new port of a route is closed"},
	[JACO_DEADLINE_UNREACHABLE]   = {"unreachable",   WRONG_MS,   DEADLINE_REPLACED, "a new container listens, but cannot be reached"},
	[JACO_DEADLINE_ERRING]        = {"erring",        WRONG_MS,   DEADLINE_REPLACED, "a new container answers its check with status 500"},
	[JACO_DEADLINE_ABSENT]        = {"absent",        MINUTE_MS,  DEADLINE_REPLACED, "a new container has not been created"},
	[JACO_DEADLINE_EXCUSED_EXITS] = {"excused_exits", MINUTE_MS,  DEADLINE_REPLACED, "a new container keeps exiting, maybe for lack of another service"},
	[JACO_DEADLINE_WARM_UP]       = {"warm_up",       MINUTE_MS,  DEADLINE_REPLACED, "a new container serves worse than the old release"},
	[JACO_DEADLINE_UNCHECKED]     = {"unchecked",     BLIND_MS,   DEADLINE_REPLACED, "a proxy cannot reach a new container that has no check"},
	[JACO_DEADLINE_START]         = {"start",         TIMEOUT_MS, DEADLINE_REPLACED, "a new container is still starting"},
	[JACO_DEADLINE_WORKING]       = {"working",       TIMEOUT_MS, DEADLINE_REPLACED, "a new container does not serve yet, but may be at work"},
	/* clang-format on */
};

int64_t jaco_deadline_ms(enum jaco_deadline_symptom symptom, struct jaco_deadline_timeout timeout)
{
	const struct deadline_row *row = &deadline_rows[symptom];

	return timeout.is_written && row->effect == DEADLINE_REPLACED
		       ? timeout.ms
		       : JACO_MIN(row->ms, timeout.ms);
}

const char *jaco_deadline_name(enum jaco_deadline_symptom symptom)
{
	return deadline_rows[symptom].name;
}

enum jaco_deadline_symptom jaco_deadline_parse(const char *name)
{
	for (enum jaco_deadline_symptom i = JACO_DEADLINE_NONE; i < JACO_DEADLINE_END; i++)
		if (jaco_str_eq(deadline_rows[i].name, name))
			return i;
	return JACO_DEADLINE_NONE;
}

const char *jaco_deadline_describe(enum jaco_deadline_symptom symptom)
{
	return deadline_rows[symptom].text;
}
