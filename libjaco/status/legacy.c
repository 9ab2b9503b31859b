/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/legacy.h"

#include <string.h>

#include "libjaco/base/str.h"

#define LOGIN   "the login at "
#define NETWORK "engine network "

struct jaco_reported jaco_legacy_split(const char *text, struct jaco_arena *arena)
{
	const char *remedy = strstr(text, "; ");
	size_t n = remedy ? (size_t)(remedy - text) : strlen(text);
	char *summary = jaco_arena_strndup(arena, text, n), *colon = strstr(summary, ": ");

	if (colon)
		*colon = '\0';
	return (struct jaco_reported){.summary = summary,
				      .detail = colon ? colon + 2 : NULL,
				      .remedy = text[n] ? text + n + 2 : NULL};
}

struct jaco_reported jaco_legacy_alarm(const char *text, struct jaco_arena *arena)
{
	size_t n = strcspn(text, ": ");
	bool has_node = jaco_str_starts(text + n, ": ");
	struct jaco_reported out = jaco_legacy_split(has_node ? text + n + 2 : text, arena);

	if (has_node) {
		out.id = JACO_FAULTS_STATE_DIFFERS;
		out.subject = jaco_arena_strndup(arena, text, n);
	} else if (jaco_str_starts(text, "no majority")) {
		out.id = JACO_FAULTS_NO_MAJORITY;
	} else if (jaco_str_starts(text, LOGIN)) {
		text += strlen(LOGIN);
		out.id = JACO_FAULTS_LOGIN_EXPIRES;
		out.subject = jaco_arena_strndup(arena, text, strcspn(text, " "));
	}
	return out;
}

/* The end of @text that quotes a container which exited or is unhealthy, or NULL. */
static const char *legacy_find_output(const char *text)
{
	static const char *const words[] = {"exited with status ", "ended by signal ", "unhealthy"};
	const char *first = NULL;

	for (size_t i = 0; text && i < JACO_ARRAY_SIZE(words); i++) {
		const char *at = strstr(text, words[i]);

		if (at && (!first || at < first))
			first = at;
	}
	first = first ? strchrnul(first, ':') : "";
	return jaco_str_starts(first, ": ") ? first + 2 : NULL;
}

const char *jaco_legacy_read_output(const struct wire_fault *fault, const char *message)
{
	return fault ? fault->output : legacy_find_output(message);
}

const char *jaco_legacy_read_line(const struct wire_fault *fault, const char *message,
				  struct jaco_arena *arena)
{
	const char *output = jaco_legacy_read_output(
		fault, message ? jaco_arena_strndup(arena, message, strcspn(message, "\n")) : NULL);

	return output ? jaco_arena_strndup(arena, output, strcspn(output, "\n")) : NULL;
}

static enum jaco_faults_id legacy_classify(const char *message)
{
	static const struct {
		const char *words;
		enum jaco_faults_id id;
	} rows[] = {
		{"the mounted files jaco.local/", JACO_FAULTS_FILES_ABSENT},
		{"and this node runs", JACO_FAULTS_OTHER_PLATFORM},
		{"is not on this node", JACO_FAULTS_IMAGE_ABSENT},
		{"ran out of memory", JACO_FAULTS_OUT_OF_MEMORY},
		{"paused by docker pause", JACO_FAULTS_PAUSED},
		{"was not created by JACO", JACO_FAULTS_NETWORK_FOREIGN},
		{"belongs to another cluster", JACO_FAULTS_NETWORK_IN_USE},
		{"engine has another container named", JACO_FAULTS_NAME_TAKEN},
		{", not on port ", JACO_FAULTS_WRONG_PORT},
		{"(the program listens on ", JACO_FAULTS_LOOPBACK_ONLY},
		{"no connection to port", JACO_FAULTS_NO_CONNECTION},
		{"unhealthy", JACO_FAULTS_UNHEALTHY},
		{"disconnected from its network", JACO_FAULTS_DISCONNECTED},
		{"still making container", JACO_FAULTS_STILL_CREATING},
	};

	if (jaco_str_starts(message, "exited with status ") ||
	    jaco_str_starts(message, "ended by signal "))
		return JACO_FAULTS_EXITED;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(rows); i++)
		if (strstr(message, rows[i].words))
			return rows[i].id;
	return JACO_FAULTS_NONE;
}

struct wire_fault *jaco_legacy_replica(const char *message, struct jaco_arena *arena)
{
	enum jaco_faults_id id = message ? legacy_classify(message) : JACO_FAULTS_NONE;
	const char *name = id ? strstr(message, NETWORK) : NULL;
	struct wire_pair network = {.key = "network"};
	struct wire_fault fault = {.code = jaco_faults_rows[id].code,
				   .output = legacy_find_output(message)};

	if (name) {
		name += strlen(NETWORK);
		network.value = jaco_arena_strndup(arena, name, strcspn(name, " "));
		fault.values =
			(struct wire_dict){jaco_arena_memdup(arena, &network, sizeof(network)), 1};
	}
	return id ? jaco_arena_memdup(arena, &fault, sizeof(fault)) : NULL;
}

struct wire_change jaco_legacy_change(const struct wire_change *row)
{
	static const char *const nouns[JACO_SUBJECT_END] = {
		[JACO_SUBJECT_SERVICE] = "service ", [JACO_SUBJECT_JOB] = "job ",
		[JACO_SUBJECT_ROUTE] = "route ",     [JACO_SUBJECT_PORT] = "port ",
		[JACO_SUBJECT_NETWORK] = "network ", [JACO_SUBJECT_PAGE] = "error page "};
	struct wire_change out = *row;

	out.subject = JACO_SUBJECT_OTHER;
	for (enum jaco_subject subject = 0; subject < JACO_SUBJECT_END; subject++)
		if (nouns[subject] && jaco_str_starts(row->object, nouns[subject])) {
			out.subject = subject;
			out.name = row->object + strlen(nouns[subject]);
		}
	return out;
}

static uint32_t legacy_parse_number(const char **text)
{
	uint32_t number = 0;

	for (; **text >= '0' && **text <= '9'; ++*text)
		number = number * 10 + (uint32_t)(**text - '0');
	return number;
}

/* "9000/tcp", "9000-9100/udp at 127.0.0.1" */
struct wire_change_ports *jaco_legacy_ports(const char *name, struct jaco_arena *arena)
{
	struct wire_change_ports ports = {.first = legacy_parse_number(&name)};
	const char *at = strstr(name, " at ");

	ports.last = ports.first;
	if (*name == '-') {
		name++;
		ports.last = legacy_parse_number(&name);
	}
	ports.protocol = jaco_str_starts(name, "/udp") ? JACO_PROTOCOL_UDP : JACO_PROTOCOL_TCP;
	ports.local = at != NULL;
	ports.address = at ? at + strlen(" at ") : NULL;
	return *name == '/' ? jaco_arena_memdup(arena, &ports, sizeof(ports)) : NULL;
}
