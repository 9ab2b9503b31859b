/* SPDX-License-Identifier: Apache-2.0
 *
 * program.c - models tests/images/kit/judged.c, the program in every container.
 *
 * It adds a mark to its data when it starts, and on request.  Between the marks it writes all the
 * time, so each entry of a disk also has the time of its newest write.
 *
 * Only the model has these settings:
 *
 *   MODE=crash       it exits, as it does in an image with "broken" in its name
 *   MODE=errors      it fails most requests
 *   MODE=loopback    it listens on 127.0.0.1
 *   ERRS_MS=N        it answers all requests and HTTP checks with 500 for so long after its start
 *   CPU_MS=N         it uses a processor for so long
 *   WRITES_MS=N      it writes to an old file for so long
 *   OUTSIDE_DB=1     it has a connection to a database outside the cluster
 *   CONVERTS=PATH    its image converts that mount, and an older image exits on it */
#include <string.h>

#include "daemons/runtimed/decide/procfs.h"
#include "daemons/runtimed/change/vitals.h"
#include "daemons/runtimed/slot/diagnose.h"
#include "daemons/runtimed/slot/probe.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/request.h"

#define TASK_MS 2000 /* that a task or a crashing program runs; twice that at most */
#define OK_EACH 5 /* with MODE=errors, one of so many requests succeeds */

static unsigned n_marks;

static bool program_is_running(const json_t *container)
{
	return sim_number(container, "state") == ENGINE_RUNNING;
}

static bool program_has_role(const json_t *container, const char *role)
{
	return !sim_number(container, "rejects") &&
	       jaco_str_eq(sim_text(json_object_get(container, "env"), "ROLE"), role);
}

static bool program_has_mode(const json_t *container, const char *mode)
{
	return jaco_str_eq(sim_text(json_object_get(container, "env"), "MODE"), mode);
}

static int64_t program_setting(const json_t *container, const char *name)
{
	return sim_parse(json_object_get(container, "env"), name);
}

static int64_t program_age_ms(const json_t *container)
{
	return jaco_time_wall_ms() - sim_number(container, "started");
}

static bool program_is_within(const json_t *container, const char *setting)
{
	return program_age_ms(container) < program_setting(container, setting);
}

bool program_is_ready(const json_t *container)
{
	return program_is_running(container) && program_has_role(container, "server") &&
	       program_age_ms(container) >= program_setting(container, "START_DELAY_MS");
}

bool program_listens(const json_t *container, uint32_t port)
{
	return program_is_ready(container) && program_setting(container, "PORT") == port &&
	       !program_has_mode(container, "loopback");
}

bool diagnose_list_listeners(const struct slot *slot, struct procfs_listeners *out)
{
	const json_t *container = json_object_get(node_of(slot->rt)->containers, slot->c.id);

	*out = (struct procfs_listeners){.n = program_is_ready(container)};
	return out->n == 0 ||
	       jaco_str_format(out->v[0], sizeof(out->v[0]), "%s:%u",
			       program_has_mode(container, "loopback") ? "127.0.0.1" : "0.0.0.0",
			       (unsigned)program_setting(container, "PORT"));
}

static const json_t *program_of(const struct slot *slot)
{
	return json_object_get(node_of(slot->rt)->containers, slot->c.id);
}

char *diagnose_read_sockets(const struct slot *slot, bool is_udp)
{
	return !is_udp && program_setting(program_of(slot), "OUTSIDE_DB")
		       ? jaco_strdup(" 0: 0200F40A:C000 010200C0:1538 01 00000000:00000000\n")
		       : NULL;
}

bool vitals_read_cpu(const struct slot *slot, uint64_t *out_ms)
{
	*out_ms = (uint64_t)JACO_MIN(program_age_ms(program_of(slot)),
				     program_setting(program_of(slot), "CPU_MS"));
	return true;
}

struct vitals_search {
	struct vitals_files found;
};

struct vitals_search *vitals_begin_search(const struct slot *slot, const struct jaco_pairs *places,
					  int64_t since_ms, const struct activity_checks *checks)
{
	struct vitals_search *search = jaco_alloc(sizeof(*search));

	search->found.is_known = true;
	if (program_is_within(program_of(slot), "WRITES_MS"))
		search->found.written_ms = jaco_time_wall_ms();
	return search;
}

bool vitals_read_search(const struct vitals_search *search, struct vitals_files *out)
{
	*out = search->found;
	return true;
}

void vitals_end_search(struct vitals_search *search)
{
	jaco_free(search);
}

/* Its answer never changes, so a server that has passed is not probed again. */
void probe_send(struct slot *slot)
{
	const json_t *container = json_object_get(node_of(slot->rt)->containers, slot->c.id);
	bool is_engine = slot->rule.kind == HEALTH_ENGINE;
	bool is_good = is_engine ? program_is_ready(container) &&
					   !program_setting(container, "FAILS_CHECK")
				 : program_listens(container, slot->rule.port);
	bool errs = is_good && slot->rule.kind == HEALTH_HTTP &&
		    program_is_within(container, "ERRS_MS");

	(void)health_on_status(&slot->r.health, errs ? 500 : 0, runtimed_now(slot->rt));
	is_good &= !errs;
	health_on_probe(&slot->r.health, &slot->rule, is_good ? HEALTH_PASSED : HEALTH_FAILED,
			errs ? "HTTP 500" : "connection refused", runtimed_now(slot->rt));
	if (!is_good && !errs && !is_engine && program_is_ready(container))
		slot->r.health.fault = program_has_mode(container, "loopback")
					       ? JACO_FAULTS_LOOPBACK_ONLY
					       : JACO_FAULTS_WRONG_PORT;
	if (is_good)
		slot->r.health.next_ms = INT64_MAX;
	slot_poke(slot);
}

/* --- data --- */

static bool program_is_backup(const json_t *container)
{
	return jaco_str_starts(sim_text(json_object_get(container, "labels"), "jaco.service"),
			       JACO_BACKUP_JOB);
}

static bool program_writes(const json_t *container, const json_t *mount)
{
	return json_is_true(json_object_get(mount, "is_writable")) && !program_is_backup(container);
}

static void program_flush(struct sim_node *node, json_t *container)
{
	const char *target;
	json_t *mount;

	json_object_foreach(json_object_get(container, "mounts"), target, mount)
	{
		if (program_writes(container, mount))
			json_object_set_new(disk_find(node, sim_text(mount, "source")), "until",
					    json_real(sim_now_s()));
	}
}

void program_flush_all(struct sim_node *node)
{
	json_t *container;
	const char *id;

	json_object_foreach(node->containers, id, container)
	{
		if (program_is_running(container))
			program_flush(node, container);
	}
}

/* Reports what is in each mount, and then adds a mark to those that are writable. */
static void program_write(struct sim_node *node, json_t *container, const char *event)
{
	json_t *found = json_object(), *until = json_object(), *mount;
	const char *target;

	n_marks++;
	json_object_foreach(json_object_get(container, "mounts"), target, mount)
	{
		json_t *entry, *marks;

		(void)disk_ensure(node, sim_text(mount, "source"), NULL);
		entry = disk_find(node, sim_text(mount, "source"));
		marks = json_object_get(entry, "marks");
		json_object_set_new(found, target, json_copy(marks));
		json_object_set(until, target, json_object_get(entry, "until"));
		if (!program_writes(container, mount))
			continue;
		json_array_append_new(marks, json_integer(n_marks));
		if (!program_setting(container, "ONLY_LOGS") &&
		    !sim_number(container, "is_too_old"))
			disk_note_change(entry, false);
	}
	sim_record(event, container,
		   json_pack("{s:o, s:o, s:i}", "found", found, "until", until, "mark", n_marks));
}

bool program_answer(struct sim_node *node, json_t *container)
{
	int64_t n_before = sim_number(container, "requests");
	const char *target;
	json_t *mount;

	sim_set(container, "requests", n_before + 1);
	if ((program_has_mode(container, "errors") && n_before % OK_EACH != 0) ||
	    program_is_within(container, "ERRS_MS"))
		return false;
	n_marks++;
	json_object_foreach(json_object_get(container, "mounts"), target, mount)
	{
		json_t *entry = disk_find(node, sim_text(mount, "source"));

		if (!program_writes(container, mount))
			continue;
		json_array_append_new(json_object_get(entry, "marks"), json_integer(n_marks));
		disk_note_change(entry, true);
	}
	sim_record("upload", container, json_pack("{s:i}", "mark", n_marks));
	return true;
}

void program_write_all(struct sim_node *node)
{
	json_t *container;
	const char *id;

	program_flush_all(node);
	json_object_foreach(node->containers, id, container)
	{
		if (program_is_running(container))
			program_write(node, container, "write");
	}
}

/* Only a server that is not ready has a log. */
static void program_on_logs(struct request *request)
{
	static const char *const lines[] = {"2027-01-01T00:00:00.000000000Z error: no such table",
					    "2027-01-01T00:00:01.000000000Z GET /"};
	const json_t *container = request_container(request);

	if (container && program_is_running(container) && program_has_role(container, "server") &&
	    !program_is_ready(container))
		for (size_t i = 0; i < JACO_ARRAY_SIZE(lines); i++)
			request->call.each.line(request->call.ctx, false, lines[i],
						strlen(lines[i]));
	request_succeed(request);
}

struct engine_call *engine_logs(struct engine *engine, const char *id,
				const struct engine_logs_options *options, demux_line_fn *on_line,
				engine_done_fn *done, void *ctx)
{
	struct engine_call *call = request_plain(engine, READ_MS, program_on_logs, id, done, ctx);

	call->each.line = on_line;
	return call;
}

/* --- start and end --- */

void program_end(struct sim_node *node, json_t *container, int status)
{
	struct engine_event event = {.what = ENGINE_EVENT_DIE, .exit_code = status};

	if (program_is_running(container))
		program_flush(node, container);
	else if (sim_number(container, "state") != ENGINE_PAUSED)
		return;
	sim_set(container, "state", ENGINE_EXITED);
	sim_set(container, "status", status);
	sim_set(container, "finished", jaco_time_wall_ms());
	sim_record("exit", container, json_pack("{s:i}", "status", status));
	ingress_check();
	(void)jaco_str_copy(event.container_id, sizeof(event.container_id),
			    sim_text(container, "id"));
	if (node->is_on)
		node->on_event(node->event_ctx, &event);
}

void program_pause(struct sim_node *node, json_t *container, bool on)
{
	if (sim_number(container, "state") != (on ? ENGINE_RUNNING : ENGINE_PAUSED))
		return;
	program_flush(node, container);
	sim_set(container, "state", on ? ENGINE_PAUSED : ENGINE_RUNNING);
	if (on)
		sim_record("pause", container, json_object());
	else
		program_write(node, container, "resume");
	ingress_check();
}

void program_cut_power(struct sim_node *node)
{
	json_t *container;
	const char *id;

	json_object_foreach(node->containers, id, container) program_end(node, container, 255);
}

static int64_t backup_status, backup_ms = TASK_MS;

void program_set_backups(int64_t status, int64_t ms)
{
	backup_status = status;
	backup_ms = ms;
}

static void program_on_saved(struct request *request)
{
	json_t *container = request_container(request);
	int status = (int)sim_number(container, "result");

	if (!program_is_running(container))
		return;
	status = status ? status : storage_run_script(request->node, container);
	program_end(request->node, container, status);
}

/* The shortest time that it runs; 0: until it is stopped. */
static int64_t program_life_ms(const json_t *container)
{
	int64_t after_ms = program_setting(container, "EXIT_AFTER_MS");

	if (!program_has_role(container, "server"))
		return TASK_MS;
	return after_ms ? program_setting(container, "START_DELAY_MS") + after_ms : 0;
}

static void program_on_done(struct request *request)
{
	json_t *container = request_container(request);

	if (program_age_ms(container) >= program_life_ms(container)) /* the same run */
		program_end(request->node, container, !program_has_role(container, "task"));
}

static void program_on_ready(struct request *request)
{
	ingress_check();
}

/* A request without a callback serves as a timer that ends with the node. */
static struct request *program_schedule(struct sim_node *node, const json_t *container, int64_t ms,
					request_fn *then)
{
	return (struct request *)request_plain(node->rt.engine, ms, then, sim_text(container, "id"),
					       NULL, NULL);
}

static void program_start_backup(struct sim_node *node, json_t *container)
{
	bool is_files = json_object_get(json_object_get(container, "mounts"), JACO_BACKUP_DATA);

	sim_set(container, "result", is_files ? backup_status : 0);
	jaco_timer_arm(&program_schedule(node, container, 1, program_on_saved)->timer,
		       is_files ? backup_ms : TASK_MS);
}

/* Returns false if a newer image has converted the data. */
static bool program_convert(struct sim_node *node, const json_t *container)
{
	const char *target = sim_text(json_object_get(container, "env"), "CONVERTS");
	const json_t *mount = json_object_get(json_object_get(container, "mounts"), target);
	json_t *entry = mount ? disk_find(node, sim_text(mount, "source")) : NULL;
	const char *image = sim_text(container, "image_name");
	int order = entry ? strverscmp(image, sim_text(entry, "format")) : 0;

	if (order > 0) {
		json_object_set_new(entry, "format", json_string(image));
		disk_note_change(entry, false);
	}
	return order >= 0;
}

/* It crashes on BAD_NODE, and if its data begins with BAD_MARK. */
static bool program_rejects(const struct sim_node *node, const json_t *container)
{
	int64_t bad = program_setting(container, "BAD_MARK");
	const char *target;
	json_t *mount;

	json_object_foreach(json_object_get(container, "mounts"), target, mount)
	{
		json_t *marks =
			json_object_get(disk_find(node, sim_text(mount, "source")), "marks");

		if (bad && json_integer_value(json_array_get(marks, 0)) == bad)
			return true;
	}
	return sim_number(container, "is_too_old") || program_has_mode(container, "crash") ||
	       strstr(sim_text(container, "image_name"), "broken") ||
	       jaco_str_eq(sim_text(json_object_get(container, "env"), "BAD_NODE"), node->name);
}

void program_start(struct sim_node *node, json_t *container)
{
	int64_t delay_ms = program_setting(container, "START_DELAY_MS");
	int64_t life_ms;

	sim_set(container, "is_too_old", !program_convert(node, container));
	sim_set(container, "rejects", program_rejects(node, container));
	life_ms = program_life_ms(container);
	program_flush_all(node);
	sim_set(container, "state", ENGINE_RUNNING);
	sim_set(container, "started", jaco_time_wall_ms());
	sim_set(container, "finished", 0);
	program_write(node, container, "start");
	database_note_start(container);
	ingress_check();
	if (delay_ms)
		jaco_timer_arm(&program_schedule(node, container, 1, program_on_ready)->timer,
			       delay_ms);
	if (program_is_backup(container))
		program_start_backup(node, container);
	else if (!program_has_role(container, "server"))
		(void)program_schedule(node, container, life_ms, program_on_done);
	else if (life_ms)
		jaco_timer_arm(&program_schedule(node, container, 1, program_on_done)->timer,
			       life_ms);
}
