/* SPDX-License-Identifier: Apache-2.0
 *
 * load.c - reports the CPU time and memory of the node and its containers to hookd, which keeps
 * their history. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/runtimed/slot/cgroup_usage.h"
#include "daemons/runtimed/slot/pressure.h"
#include "daemons/runtimed/slot/slot.h"
#include "daemons/runtimed/telemetry/usage.h"
#include "libjaco/base/str.h"

#define SAMPLES_MAX ((size_t)4096) /* the limit of load_samples */

struct load_sample {
	int64_t ms;    /* monotonic: the last one; 0: none */
	double busy_s; /* of the node, at that time */
};

static struct wire_load_sample load_sample_node(struct runtimed *rt)
{
	struct wire_load_sample out = {.service = NULL};
	double busy_s = usage_read_busy(), total, used;

	if (rt->parts.load->busy_s > 0 && busy_s > rt->parts.load->busy_s)
		out.cpu_us = (uint64_t)((busy_s - rt->parts.load->busy_s) * 1e6 /
					(double)JACO_MAX(sysconf(_SC_NPROCESSORS_ONLN), 1L));
	rt->parts.load->busy_s = busy_s;
	if (pressure_memory(&total, &used))
		out.memory_bytes = (uint64_t)used;
	return out;
}

static bool load_sample_slot(struct slot *slot, struct jaco_arena *arena,
			     struct wire_load_sample *out)
{
	struct cgroup_usage usage;

	if (!slot->group[0] || !cgroup_usage_read(slot->group, &usage))
		return false;
	*out = (struct wire_load_sample){
		.service = jaco_arena_printf(arena, "%s/%s", slot->deployment, slot->service_name),
		.memory_bytes = usage.memory_bytes};
	/* a container from before a restart of this daemon may have run for months */
	if ((slot->load_cpu_us || slot->is_begun) && usage.cpu_us > slot->load_cpu_us)
		out->cpu_us = usage.cpu_us - slot->load_cpu_us;
	slot->load_cpu_us = usage.cpu_us;
	return true;
}

/* Leave one sample for each service, and return their number. */
static size_t load_add_up(struct wire_load_sample *samples, size_t n)
{
	size_t last = 0;

	jaco_sort_by_text(samples, n, sizeof(*samples), offsetof(struct wire_load_sample, service));
	for (size_t i = 1; i < n; i++) {
		if (!jaco_str_eq(samples[last].service, samples[i].service)) {
			samples[++last] = samples[i];
			continue;
		}
		samples[last].cpu_us += samples[i].cpu_us;
		samples[last].memory_bytes += samples[i].memory_bytes;
	}
	return JACO_MIN(n, last + 1);
}

int runtimed_on_load_containers(struct runtimed *rt, struct jaco_call *call,
				const struct wire_nothing *req, struct jaco_err *err)
{
	struct wire_load_samples out = {
		.ms = rt->parts.load->ms ? (uint64_t)(runtimed_now(rt) - rt->parts.load->ms) : 0,
		.samples.v =
			jaco_arena_alloc_n(call->arena, rt->n_slots + 1, sizeof(*out.samples.v))};
	struct slot *slot;

	rt->parts.load->ms = runtimed_now(rt);
	out.samples.v[out.samples.n++] = load_sample_node(rt);
	TAILQ_FOREACH(slot, &rt->slots, entry)
		out.samples.n += load_sample_slot(slot, call->arena, &out.samples.v[out.samples.n]);
	out.samples.n = 1 + JACO_MIN(load_add_up(out.samples.v + 1, out.samples.n - 1),
				     SAMPLES_MAX - 1);
	jaco_call_reply(call, runtimed_load_containers, &out);
	return 0;
}

const struct part load_part = {.size = sizeof(struct load_sample)};
