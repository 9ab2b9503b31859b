/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/stack_tasks.h"

#include <string.h>
#include <strings.h>
#include <time.h>

#include "cli/command/program.h"
#include "cli/import/import.h"
#include "libjaco/base/auto.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"

#define FORMAT  "{{.CurrentState}}|{{.DesiredState}}|{{.Name}}|{{.Node}}"
#define CONTAINER "Spec/TaskTemplate/ContainerSpec/"
#define STEP_MS 500
#define SLACK_S   60 /* added to the service's stop grace period */
#define GRACE_S   10 /* the engine's default grace period */

/* --- tasks --- */

static bool task_state_is_in(const char *state, const char *const *states)
{
	while (*states && !jaco_str_starts(state, *states))
		states++;
	return *states;
}

/* @state: e.g. "Running 5 minutes ago". */
static bool task_has_ended(const char *state, const char *wanted)
{
	static const char *const ends[] = {"Complete", "Shutdown", "Failed", "Rejected",
					   "Remove",   "Orphaned", NULL};
	static const char *const begins[] = {"New", "Allocated", "Pending", NULL};

	/* a task that has not started never will once its desired state is terminal */
	return task_state_is_in(state, ends) ||
	       (task_state_is_in(state, begins) && task_state_is_in(wanted, ends));
}

bool stack_tasks_next(char **text, struct stack_task *out)
{
	char *line;

	while ((line = strsep(text, "\n"))) {
		const char *state = strsep(&line, "|"), *wanted = strsep(&line, "|");
		const char *name = strsep(&line, "|");

		if (!line || task_has_ended(state, wanted))
			continue;
		*out = (struct stack_task){.name = name, .node = line};
		return true;
	}
	return false;
}

static int tasks_list(const char *engine, const char *service, bool has_ids, struct jaco_buf *out,
		      struct jaco_err *err)
{
	const char *const argv[] = {engine,     "service", "ps",    "--no-trunc",
				    "--format", FORMAT,    service, has_ids ? "--no-resolve" : NULL,
				    NULL};

	return import_read(argv, out, err);
}

/* --- nodes --- */

/* @place: e.g. "10.0.0.1:7000" or "[fd00::1]:7000". */
static bool tasks_address_matches(const char *place, const char *address)
{
	size_t n = strlen(address);
	bool is_bracketed = place && *place == '[';

	if (!place || n == 0)
		return false;
	place += is_bracketed;
	return strncmp(place, address, n) == 0 && place[n] == (is_bracketed ? ']' : ':');
}

bool stack_tasks_is_member(const struct wire_node *node, const char *name, const char *address)
{
	if (tasks_address_matches(node->peer_addr, address) ||
	    tasks_address_matches(node->api_addr, address))
		return true;
	for (size_t i = 0; i < node->wg_endpoints.n; i++)
		if (tasks_address_matches(node->wg_endpoints.v[i], address))
			return true;
	return *name && strcasecmp(node->host, name) == 0;
}

static bool tasks_node_is_member(struct cli *cli, const struct wire_ranged *members,
				 const char *name, const char *address)
{
	struct wire_node node;

	for (size_t i = 0; i < members->entries.n; i++) {
		const struct wire_bin *value = &members->entries.v[i].value;

		if (jaco_unpack(&wire_node_desc, value->data, value->n, &cli->arena, &node, NULL) >=
			    0 &&
		    stack_tasks_is_member(&node, name, address))
			return true;
	}
	return false;
}

struct place {
	const char *engine;
	char id[128], *name; /* of this machine's Swarm node */
	struct wire_ranged members;
};

static int task_check_node(struct cli *cli, const struct place *here, const struct stack_task *task,
			   struct jaco_err *err)
{
	const char *const argv[] = {
		here->engine, "node", "inspect", "-f", "{{.Status.Addr}}|{{.Description.Hostname}}",
		task->node,   NULL};
	char text[512], *name = text;
	const char *address;

	if (!*task->node || jaco_str_eq(task->node, here->id))
		return 0;
	if (!program_first_line(argv, text, sizeof(text)))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s cannot identify node %.64s",
				    here->engine, task->node);
	address = strsep(&name, "|");
	name = name ? name : "";
	/* if the host name equals ours, only the address identifies the machine */
	if (tasks_node_is_member(cli, &here->members, jaco_str_eq(name, here->name) ? "" : name,
				 address))
		return 0;
	(void)jaco_err_set(err, JACO_CONFLICT,
			   "%.200s runs on %.200s (%.64s), which is not a node of the cluster, so "
			   "its data would stay there",
			   task->name, name, address);
	jaco_err_detail(err, "hint",
			"add %.200s to the cluster with the command that jaco node "
			"issue-join-token prints, then run this command again",
			name);
	return -(int)err->code;
}

static bool tasks_service_has_data(const json_t *service)
{
	const json_t *mount;
	size_t i;

	json_array_foreach(import_get(service, CONTAINER "Mounts"), i, mount)
	{
		if (!jaco_str_eq(import_text(mount, "Type"), "tmpfs"))
			return true;
	}
	return false;
}

static int tasks_check_service(struct cli *cli, const struct place *here, const json_t *service,
			       struct jaco_err *err)
{
	const char *name = import_text(service, "Spec/Name");
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct stack_task task;
	char *at;

	if (!tasks_service_has_data(service))
		return 0;
	if (tasks_list(here->engine, name, true, &text, err) < 0)
		return -(int)err->code;
	at = (char *)jaco_buf_str(&text);
	while (stack_tasks_next(&at, &task)) {
		task.name = name; /* with --no-resolve, task names contain only ids */
		if (task_check_node(cli, here, &task, err) < 0)
			return -(int)err->code;
	}
	return 0;
}

int stack_tasks_check(struct cli *cli, const char *engine, const json_t *services,
		      struct jaco_err *err)
{
	const char *const argv[] = {engine, "info", "-f", "{{.Swarm.NodeID}}|{{.Name}}", NULL};
	const struct wire_range req = {.prefix = "/node/"};
	struct place here = {.engine = engine};
	const json_t *service;
	size_t i;

	if (!program_first_line(argv, here.id, sizeof(here.id)))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s info failed", engine);
	here.name = here.id;
	(void)strsep(&here.name, "|");
	if (cli_call(cli, &wire_raftd_kv_range, &req, &here.members, err) < 0)
		return -(int)err->code;
	json_array_foreach(services, i, service) if (tasks_check_service(cli, &here, service, err) <
						     0) return -(int)err->code;
	return 0;
}

static void tasks_add_volume(const json_t *mount, struct jaco_buf *out)
{
	const json_t *labels = import_get(mount, "VolumeOptions/Labels");
	const char *name = import_text(mount, "Source");

	if (*name && json_object_get(labels, "com.docker.stack.namespace"))
		jaco_buf_printf(out, "%s\n", name);
}

void stack_tasks_volumes(const json_t *services, struct jaco_buf *out)
{
	const json_t *service, *mount;
	size_t i, k;

	json_array_foreach(services, i, service)
		json_array_foreach(import_get(service, CONTAINER "Mounts"), k, mount)
			tasks_add_volume(mount, out);
}

/* --- waiting for shutdown --- */

static int tasks_wait_service(const char *engine, const json_t *service, struct jaco_err *err)
{
	const char *name = import_text(service, "Spec/Name");
	const json_t *grace = import_get(service, CONTAINER "StopGracePeriod");
	int64_t limit_s = SLACK_S + (grace ? json_integer_value(grace) / 1000000000 : GRACE_S);
	const struct jaco_time end = jaco_time_add_ms(jaco_time_now(), limit_s * 1000);
	const struct timespec step = {.tv_nsec = STEP_MS * 1000000L};

	for (;;) {
		jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
		struct stack_task task;
		char *at;

		if (tasks_list(engine, name, false, &text, err) < 0)
			return -(int)err->code;
		at = (char *)jaco_buf_str(&text);
		if (!stack_tasks_next(&at, &task))
			return 0;
		if (!jaco_time_before(jaco_time_now(), end))
			return jaco_err_set(err, JACO_TIMEOUT,
					    "%.200s is still running on %.200s after %lld s, so "
					    "its data cannot be used",
					    task.name, *task.node ? task.node : "no node",
					    (long long)limit_s);
		(void)nanosleep(&step, NULL);
	}
}

int stack_tasks_wait(const char *engine, const json_t *services, struct jaco_err *err)
{
	const json_t *service;
	size_t i;

	json_array_foreach(services, i, service) if (tasks_wait_service(engine, service, err) <
						     0) return -(int)err->code;
	return 0;
}
