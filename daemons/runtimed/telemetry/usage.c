/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/telemetry/usage.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/slot/cgroup_usage.h"
#include "daemons/runtimed/slot/pressure.h"
#include "daemons/runtimed/slot/slot.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/fs.h"

#define PAUSE_MS 900 /* minimum time between two rounds */

/* --- containers --- */

struct usage_sampler {
	struct engine_call *call; /* NULL: idle */
	char id[ENGINE_ID_BYTES]; /* the container being sampled */
	char replica[JACO_REPLICA_ID_BYTES];
	uint64_t round;
	int64_t begun_ms;
};

static void usage_sample_next(struct runtimed *rt, struct slot *slot);

static void usage_on_sample(void *ctx, const struct engine_usage *seen, const struct jaco_err *err)
{
	struct runtimed *rt = ctx;
	struct slot *slot = slot_first(rt, rt->parts.usage->replica);

	rt->parts.usage->call = NULL;
	while (slot && !(slot->has_container && jaco_str_eq(slot->c.id, rt->parts.usage->id)))
		slot = slot->sibling;
	if (slot)
		slot->usage.is_known = !err;
	if (slot && seen) {
		slot->usage.cpu_ns = seen->cpu_ns;
		slot->usage.memory_bytes = seen->memory_bytes;
		slot->usage.seen_ms = runtimed_now(rt);
	}
	usage_sample_next(rt, slot ? slot : TAILQ_FIRST(&rt->slots));
}

/* Sample the first running container from @slot on that this round has not had. */
static void usage_sample_next(struct runtimed *rt, struct slot *slot)
{
	while (slot && (slot->usage.round == rt->parts.usage->round || !slot->has_container ||
			slot->c.state != ENGINE_RUNNING))
		slot = TAILQ_NEXT(slot, entry);
	if (!slot)
		return;
	slot->usage.round = rt->parts.usage->round;
	jaco_str_copy(rt->parts.usage->id, sizeof(rt->parts.usage->id), slot->c.id);
	jaco_str_copy(rt->parts.usage->replica, sizeof(rt->parts.usage->replica), slot->id);
	rt->parts.usage->call = engine_container_usage(rt->engine, slot->c.id, usage_on_sample, rt);
}

static void usage_read_cgroups(struct runtimed *rt)
{
	struct cgroup_usage seen;
	struct slot *slot;

	TAILQ_FOREACH(slot, &rt->slots, entry) {
		if (!slot->has_container || !engine_container_is_up(&slot->c))
			slot->usage.is_known = false;
		else if (slot->group[0] && cgroup_usage_read(slot->group, &seen) &&
			 seen.memory_bytes)
			slot->usage = (struct slot_usage){.round = rt->parts.usage->round,
							  .cpu_ns = seen.cpu_us * 1000,
							  .memory_bytes = seen.memory_bytes,
							  .seen_ms = runtimed_now(rt),
							  .is_known = true};
	}
}

static void usage_sample(struct runtimed *rt)
{
	int64_t now = runtimed_now(rt);
	bool is_due;

	if (!rt->parts.usage)
		rt->parts.usage = jaco_alloc(sizeof(*rt->parts.usage));
	is_due = !rt->parts.usage->call && rt->is_engine_up &&
		 now - rt->parts.usage->begun_ms >= PAUSE_MS;
	rt->parts.usage->round += is_due;
	usage_read_cgroups(rt);
	if (!is_due)
		return;
	rt->parts.usage->begun_ms = now;
	usage_sample_next(rt, TAILQ_FIRST(&rt->slots));
}

static void usage_fini(struct runtimed *rt)
{
	if (rt->parts.usage)
		engine_cancel(rt->parts.usage->call);
	jaco_free(rt->parts.usage);
	rt->parts.usage = NULL;
}

/* --- the node --- */

double usage_read_busy(void)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	unsigned long long user, nice, system, idle, iowait, irq, softirq;

	if (jaco_fs_read("/proc/stat", 1 << 20, &text, NULL) < 0 ||
	    sscanf(jaco_buf_str(&text), "cpu %llu %llu %llu %llu %llu %llu %llu", &user, &nice,
		   &system, &idle, &iowait, &irq, &softirq) != 7)
		return 0;
	return (double)(user + nice + system + irq + softirq) / (double)sysconf(_SC_CLK_TCK);
}

static void usage_render_node(struct jaco_buf *out)
{
	double total, used;

	jaco_metrics_value(out, "jaco_runtimed_node_cpus", "gauge", "Processors of the node.",
			   (double)sysconf(_SC_NPROCESSORS_ONLN));
	jaco_metrics_value(out, "jaco_runtimed_node_cpu_seconds_total", "counter",
			   "Busy time of all processors.", usage_read_busy());
	if (!pressure_memory(&total, &used))
		return;
	jaco_metrics_value(out, "jaco_runtimed_node_memory_bytes", "gauge", "Memory of the node.",
			   total);
	jaco_metrics_value(out, "jaco_runtimed_node_memory_used_bytes", "gauge",
			   "Used memory of the node, without caches.", used);
}

static const struct {
	const char *name, *type, *help;
} families[] = {
	{"jaco_runtimed_replica_cpu_seconds_total", "counter", "CPU time used by the container."},
	{"jaco_runtimed_replica_seen_seconds", "gauge",
	 "Time of the last measurement, by the clock of the node."},
	{"jaco_runtimed_replica_memory_bytes", "gauge",
	 "Memory used by the container, without the page cache that can be freed."},
};

static void usage_render_family(const struct runtimed *rt, struct jaco_buf *out, size_t i)
{
	const struct slot *slot;

	jaco_metrics_family(out, families[i].name, families[i].type, families[i].help);
	TAILQ_FOREACH(slot, &rt->slots, entry) {
		const double values[JACO_ARRAY_SIZE(families)] = {(double)slot->usage.cpu_ns / 1e9,
								  (double)slot->usage.seen_ms / 1e3,
								  (double)slot->usage.memory_bytes};
		char label[JACO_REPLICA_ID_MAX + 64];

		if (!slot->usage.is_known || !slot->has_container)
			continue;
		jaco_str_format(label, sizeof(label), "replica=\"%s\",generation=\"%u\"", slot->id,
				(unsigned)slot->generation);
		jaco_metrics_sample(out, families[i].name, label, values[i]);
	}
}

void usage_render(struct runtimed *rt, struct jaco_buf *out)
{
	usage_sample(rt);
	usage_render_node(out);
	space_render(&rt->space, out);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(families); i++)
		usage_render_family(rt, out, i);
}

const struct part usage_part = {.close = usage_fini};
