/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/golden/placement/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "tests/golden/placement/scene.h"

void words_die(const char *what, const char *text)
{
	fprintf(stderr, "story: %s: %s\n", what, text);
	exit(2);
}

uint64_t words_number(const char *text)
{
	uint64_t value;

	if (!jaco_str_to_u64(text, UINT64_MAX, &value))
		words_die("number", text);
	return value;
}

int64_t words_duration(const char *text)
{
	int64_t ms;

	if (!jaco_duration_parse(text, &ms))
		words_die("duration", text);
	return ms;
}

static const char *const *list(char *text, size_t *out_n)
{
	const char **items = jaco_arena_alloc_n(&scene.store, 64, sizeof(*items));
	char *save = NULL;

	*out_n = 0;
	for (char *item = strtok_r(text, ",", &save); item; item = strtok_r(NULL, ",", &save))
		items[(*out_n)++] = jaco_arena_strdup(&scene.store, item);
	return items;
}

void words_name(const char *text, const char **out_deployment, const char **out_name)
{
	const char *slash = strchr(text, '/');

	if (!slash)
		words_die("deployment/service", text);
	*out_deployment = jaco_arena_strndup(&scene.store, text, (size_t)(slash - text));
	*out_name = jaco_arena_strdup(&scene.store, slash + 1);
}

static bool node_flag(struct world_node *node, const char *word)
{
	if (strcmp(word, "unreachable") == 0) {
		node->is_reachable = false;
		node->unreachable_since_ms = scene.world.now_ms;
	} else if (strcmp(word, "down") == 0) {
		node->is_down = true;
	} else if (strcmp(word, "reachable") == 0) {
		node->is_reachable = true;
		node->is_down = false;
	} else if (strcmp(word, "no-engine") == 0) {
		node->has_engine = false;
		node->no_engine_since_ms = scene.world.now_ms;
	} else if (strcmp(word, "engine") == 0) {
		node->has_engine = true;
		node->no_engine_since_ms = 0;
	} else if (strcmp(word, "no-isolation") == 0) {
		node->has_isolation = false;
	} else if (strcmp(word, "overloaded") == 0) {
		node->is_overloaded = true;
	} else if (strcmp(word, "calm") == 0) {
		node->is_overloaded = false;
	} else if (strcmp(word, "absent") == 0 || strcmp(word, "back") == 0) {
		node->is_absent = word[0] == 'a';
	} else if (strcmp(word, "force") == 0) {
		node->drain_force = true;
	} else {
		return false;
	}
	return true;
}

static void node_option(struct world_node *node, char *word)
{
	char *value = strchr(word, '=');

	if (node_flag(node, word))
		return;
	if (!value)
		words_die("node option", word);
	*value++ = '\0';
	if (strcmp(word, "arch") == 0) {
		node->arch = jaco_arena_strdup(&scene.store, value);
	} else if (strcmp(word, "labels") == 0) {
		node->labels = list(value, &node->n_labels);
	} else if (strcmp(word, "intent") == 0) {
		node->intent = strcmp(value, "draining") == 0   ? JACO_NODE_INTENT_DRAINING
			       : strcmp(value, "cordoned") == 0 ? JACO_NODE_INTENT_CORDONED
								: JACO_NODE_INTENT_ACTIVE;
		node->drain_started_ms = scene.world.now_ms;
		node->drain_progress_ms = 0;
		node->drain_left = 0;
		node->drain_code = node->drain_message = "";
	} else if (strcmp(word, "limit") == 0) {
		node->drain_limit_ms = words_duration(value);
	} else if (strcmp(word, "cpu") == 0) {
		node->cpu_milli = words_number(value);
	} else if (strcmp(word, "memory") == 0) {
		node->memory_bytes = words_number(value);
	} else if (strcmp(word, "volumes") == 0) {
		node->volumes = (const char **)list(value, &node->n_volumes);
	} else {
		words_die("node option", word);
	}
}

static void rollout_option(struct world_service *service, const char *word, const char *value)
{
	if (strcmp(word, "parallel") == 0)
		service->parallel = (unsigned)words_number(value);
	else if (strcmp(word, "idle") == 0)
		service->sleep_ms = words_duration(value);
	else if (strcmp(word, "timeout") == 0)
		service->timeout = (struct jaco_deadline_timeout){words_duration(value), true};
	else if (strcmp(word, "start") == 0) /* as by default: only for a running container */
		service->timeout = (struct jaco_deadline_timeout){words_duration(value), false};
	else if (strcmp(word, "restores") == 0)
		service->restores = words_number(value);
	else if (strcmp(word, "drain") == 0)
		service->drain_ms = words_duration(value);
	else if (strcmp(word, "monitor") == 0)
		service->monitor_ms = words_duration(value);
	else if (strcmp(word, "delay") == 0)
		service->delay_ms = words_duration(value);
	else if (strcmp(word, "max_failure") == 0)
		service->max_failure_permille = (unsigned)words_number(value);
	else if (strcmp(word, "on_failure") == 0)
		service->on_failure = strcmp(value, "pause") == 0      ? JACO_ON_FAILURE_PAUSE
				      : strcmp(value, "continue") == 0 ? JACO_ON_FAILURE_CONTINUE
								       : JACO_ON_FAILURE_ROLLBACK;
	else
		words_die("service option", word);
	service->is_on_failure_written |= strcmp(word, "on_failure") == 0;
}

/* "db:service_healthy,migrate:service_completed_successfully" */
static void needs_option(struct world_service *service, char *value)
{
	size_t n;
	const char *const *items = list(value, &n);
	struct world_depend *depends = jaco_arena_alloc_n(&scene.store, n + 1, sizeof(*depends));

	for (size_t i = 0; i < n; i++) {
		char *name = jaco_arena_strdup(&scene.store, items[i]), *need = strchr(name, ':');

		if (!need)
			words_die("needs", name);
		*need++ = '\0';
		depends[i] = (struct world_depend){.service = name + (*name == '+'),
						   .restarts = *name == '+'}; /* restart: true */
		while (strcmp(jaco_enum_word(&jaco_depend_condition_enum, depends[i].need), need) !=
		       0)
			if (++depends[i].need > JACO_DEPEND_COMPLETED)
				words_die("needs", need);
	}
	service->depends = depends;
	service->n_depends = n;
}

/* The first of them makes a job of the service. */
static bool job_option(struct world_service *service, const char *word, const char *value)
{
	struct world_job *job = jaco_arena_alloc(&scene.store, sizeof(*job));

	*job = service->job ? *service->job : (struct world_job){.zone = "UTC"};
	if (strcmp(word, "schedule") == 0) {
		char *text = jaco_arena_strdup(&scene.store, value);

		for (char *at = text; *at; at++)
			*at = (char)(*at == '_' ? ' ' : *at);
		job->schedule = text;
		service->replicas = 0;
		service->is_one_shot = service->is_single = true;
	} else if (strcmp(word, "zone") == 0) {
		job->zone = jaco_arena_strdup(&scene.store, value);
	} else if (strcmp(word, "overlap") == 0) {
		job->overlap = (enum jaco_overlap)jaco_enum_find(&jaco_overlap_enum, value);
	} else if (strcmp(word, "missed") == 0) {
		job->skips_missed = strcmp(value, "skip") == 0;
	} else if (strcmp(word, "backup") == 0) {
		job->is_backup = true;
	} else if (strcmp(word, "retries") == 0) {
		job->retries = (unsigned)words_number(value);
	} else if (strcmp(word, "wakes") == 0) {
		job->needs = list(jaco_arena_strdup(&scene.store, value), &job->n_needs);
	} else if (strcmp(word, "asked") == 0) {
		job->asked = words_number(value);
	} else if (service->job && strcmp(word, "timeout") == 0) {
		job->timeout_ms = words_duration(value);
	} else {
		return false;
	}
	service->job = job;
	return true;
}

static void service_option(struct world_service *service, char *word)
{
	char *value = strchr(word, '=');

	if (value)
		*value++ = '\0';
	if (strcmp(word, "stateful") == 0) {
		service->is_stateful = service->is_stop_first = true;
	} else if (strcmp(word, "uploads") == 0) {
		service->is_stateful = true; /* and starts first */
	} else if (strcmp(word, "fails-over") == 0) {
		service->has_standby = service->fails_over = service->is_single = true;
	} else if (strcmp(word, "default-monitor") == 0) {
		service->is_monitor_default = true;
	} else if (strcmp(word, "together") == 0) {
		service->is_together = true;
	} else if (strcmp(word, "single") == 0) {
		service->is_single = service->is_stop_first = true;
	} else if (strcmp(word, "reschedule") == 0) {
		service->is_rescheduled = true;
	} else if (strcmp(word, "stop-first") == 0) {
		service->is_stop_first = true;
	} else if (strcmp(word, "alone") == 0) { /* but for jobs */
		service->shares_data = false;
	} else if (strcmp(word, "retired") == 0) {
		service->is_retired = true;
		service->replicas = 0;
	} else if (strcmp(word, "one-shot") == 0) {
		service->is_one_shot = true;
	} else if (strcmp(word, "job") == 0) {
		service->is_one_shot = service->is_job = true;
	} else if (strcmp(word, "undo") == 0) {
		service->is_undo = true;
	} else if (!value) {
		words_die("service option", word);
	} else if (strcmp(word, "replicas") == 0) {
		service->replicas = (unsigned)words_number(value);
	} else if (strcmp(word, "per_host") == 0) {
		service->per_host = (unsigned)words_number(value);
	} else if (strcmp(word, "placement") == 0) {
		int placement = jaco_enum_find(&jaco_placement_enum, value);

		if (placement < 0)
			words_die("placement", value);
		service->placement = (enum jaco_placement)placement;
	} else if (strcmp(word, "hosts") == 0) {
		service->hosts = list(value, &service->n_hosts);
	} else if (strcmp(word, "constraints") == 0) {
		service->constraints = list(value, &service->n_constraints);
	} else if (strcmp(word, "host_ports") == 0) {
		service->host_ports = list(value, &service->n_host_ports);
	} else if (strcmp(word, "image") == 0) {
		service->image = jaco_arena_strdup(&scene.store, value);
	} else if (strcmp(word, "platform") == 0) {
		service->platform = jaco_arena_strdup(&scene.store, value);
	} else if (strcmp(word, "max_per_node") == 0) {
		service->max_per_node = (unsigned)words_number(value);
	} else if (strcmp(word, "cpu") == 0) {
		service->cpu_milli = words_number(value);
	} else if (strcmp(word, "memory") == 0) {
		service->memory_bytes = words_number(value);
	} else if (strcmp(word, "volumes") == 0) {
		service->volumes = list(value, &service->n_volumes);
		service->shares_data = service->n_volumes && strstr(service->volumes[0], "shared");
		service->group = service->shares_data ? service->volumes[0] : NULL;
	} else if (strcmp(word, "data") == 0) {
		scene.moves[scene.n_moves++] = (struct scene_move){
			service->deployment, service->name, jaco_arena_strdup(&scene.store, value)};
		service->epoch = service->revision;
	} else if (strcmp(word, "holders") == 0) {
		service->holders = list(value, &service->n_holders);
	} else if (strcmp(word, "preferred") == 0) {
		service->preferred = list(value, &service->n_preferred);
	} else if (strcmp(word, "switched") == 0) {
		service->epoch = words_number(value);
	} else if (strcmp(word, "hash") == 0) {
		service->spec_hash = jaco_arena_strdup(&scene.store, value);
	} else if (strcmp(word, "revision") == 0) {
		service->previous_revision = service->revision;
		service->revision = words_number(value);
		service->is_undo = false;
		service->restores = 0;
	} else if (strcmp(word, "previous") == 0) { /* else the one before */
		service->previous_revision = words_number(value);
	} else if (strcmp(word, "network_of") == 0) {
		service->network_of = jaco_arena_strdup(&scene.store, value);
	} else if (strcmp(word, "needs") == 0) {
		needs_option(service, value);
	} else if (strcmp(word, "certified") == 0) {
		service->certified_ms = scene.world.now_ms;
	} else if (strcmp(word, "nonce") == 0) {
		service->nonce = words_number(value);
	} else if (!job_option(service, word, value)) {
		rollout_option(service, word, value);
	}
}

void words_node(struct world_node *node, char **save)
{
	for (char *word; (word = strtok_r(NULL, " ", save));)
		node_option(node, word);
}

void words_service(struct world_service *service, char **save)
{
	for (char *word; (word = strtok_r(NULL, " ", save));)
		service_option(service, word);
}

struct world_requests words_requests(char **save)
{
	int64_t now_ms = scene.world.now_ms;
	struct world_requests out = {.status = 500, .last_failed_ms = now_ms, .closed_ms = now_ms};
	uint64_t clients = UINT64_MAX;
	uint64_t missing = 0;
	int64_t takes_ms = 0;
	bool has_recovered = false, is_unknown = false;

	for (char *word; (word = strtok_r(NULL, " ", save));) {
		const char *value = word + strcspn(word, "=") + 1;

		if (jaco_str_starts(word, "ok="))
			out.ok = words_number(value);
		else if (jaco_str_starts(word, "failed="))
			out.failed = words_number(value);
		else if (jaco_str_starts(word, "for="))
			out.span_ms = words_duration(value);
		else if (jaco_str_starts(word, "status="))
			out.status = (unsigned)words_number(value);
		else if (jaco_str_starts(word, "closed="))
			out.closed_port = (unsigned)words_number(value);
		else if (strcmp(word, "recovered") == 0)
			has_recovered = true;
		else if (jaco_str_starts(word, "missing="))
			missing = words_number(value);
		else if (jaco_str_starts(word, "takes="))
			takes_ms = words_duration(value);
		else if (jaco_str_starts(word, "udp=") || jaco_str_starts(word, "bounces="))
			out.ports[0] = (struct world_port){.number = (uint16_t)words_number(value),
							   .is_udp = true,
							   .has_refused = word[0] == 'b'};
		else if (strcmp(word, "one-client") == 0)
			clients = 1;
		else if (strcmp(word, "never-served") == 0)
			is_unknown = true;
		else if (strcmp(word, "waiting") == 0)
			out.has_waiting = true;
		else if (strcmp(word, "hung") == 0)
			out.hung_ms = now_ms;
		else if (strcmp(word, "unchecked") == 0)
			out.is_check_due = true;
		else
			words_die("requests", word);
	}
	out.first_failed_ms = now_ms - out.span_ms;
	out.is_failing = out.failed && !has_recovered;
	out.sample = (struct world_sample){.ok = out.ok,
					   .served = out.ok - missing,
					   .missing = missing,
					   .failed = out.failed,
					   .regressed = is_unknown ? 0 : out.failed,
					   .datagrams = out.ports[0].is_udp ? 50 : 0,
					   .served_clients = out.ok > missing ? UINT64_MAX : 0,
					   .failed_clients = out.failed || missing ? clients : 0,
					   .slow_clients = takes_ms > WORLD_SLOW_MS ? clients : 0};
	for (unsigned i = 0; i < WORLD_SLOW_STEPS && takes_ms > WORLD_SLOW_MS << i; i++)
		out.sample.slow[i] = out.sample.served;
	return out;
}
