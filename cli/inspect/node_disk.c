/* SPDX-License-Identifier: Apache-2.0
 *
 * node_disk.c - jaco node disk: shows what uses the disks of a node, and how to free each part. */
#include <stdio.h>

#include "cli/commands.h"
#include "cli/inspect/get.h"
#include "cli/terminal/out.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/status/report/report_disk.h"

static const struct out_column part_columns[] = {
	{"PART", "part"},         {"NAME", "name"}, {"SIZE", "size_bytes"},
	{"TO FREE IT", "remedy"}, {NULL, NULL},
};

struct measurement {
	struct jaco_arena *arena;
	const char *node;
	struct wire_disk_usage usage;
	struct wire_data_size *sizes;
	size_t n_sizes;
};

static void node_disk_on_usage(void *ctx, const void *event)
{
	jaco_auto(jaco_buf) struct jaco_buf packed = JACO_BUF_INIT;
	struct measurement *m = ctx;

	if (jaco_pack(&packed, &wire_disk_usage_desc, event, NULL) < 0 ||
	    jaco_unpack(&wire_disk_usage_desc,
			jaco_arena_memdup(m->arena, jaco_buf_str(&packed), packed.n), packed.n,
			m->arena, &m->usage, NULL) < 0)
		m->usage = (struct wire_disk_usage){.problem = "the answer is not valid"};
}

static void node_disk_on_size(void *ctx, const void *event)
{
	const struct wire_volume_size *size = event;
	struct measurement *m = ctx;

	if (size->volume && jaco_str_eq(size->node, m->node))
		*JACO_ARENA_APPEND(m->arena, m->sizes, m->n_sizes) = (struct wire_data_size){
			.place = jaco_arena_strdup(m->arena, size->volume), .bytes = size->bytes};
}

/* volume.sizes also measures directories, and counts no holes.  It needs a container, which a full
 * disk may not allow, so the engine's sizes of the volumes follow. */
static int node_disk_measure(struct cli *cli, struct measurement *m, struct jaco_err *err)
{
	int rc = cli_stream(cli, &wire_runtimed_node_disk,
			    &(struct wire_disk_query){.node = m->node}, node_disk_on_usage, m, err);

	if (rc < 0)
		return jaco_err_wrap(err, "cannot measure the disks of %s", m->node);
	(void)cli_stream(cli, &wire_runtimed_volume_sizes,
			 &(struct wire_sizes_query){.node = m->node}, node_disk_on_size, m, NULL);
	for (size_t i = 0; i < m->usage.volumes.n; i++)
		*JACO_ARENA_APPEND(m->arena, m->sizes, m->n_sizes) = m->usage.volumes.v[i];
	m->usage.volumes.v = m->sizes;
	m->usage.volumes.n = m->n_sizes;
	return 0;
}

static void node_disk_print(struct cli *cli, const struct wire_disk_report *report)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	if (out_message(cli, &wire_disk_report_desc, report))
		return;
	table_add_section(&out, cli, &wire_node_disk_desc, report->disks.v, report->disks.n,
			  get_disk_columns + 1);
	table_add_section(&out, cli, &wire_disk_part_desc, report->parts.v, report->parts.n,
			  part_columns);
	fwrite(out.data, 1, out.n, stdout);
}

int node_disk(struct cli *cli, struct jaco_err *err)
{
	jaco_auto(jaco_view) struct jaco_view view = {.n = 0};
	struct measurement m = {.arena = &cli->arena, .node = cli_arg(cli, 0)};
	struct wire_disk_report report;

	if (cli_view(cli, &view, jaco_report_disk_prefixes, err) < 0)
		return jaco_err_pass(err);
	if (!jaco_keys_find_node(&view, m.node))
		return jaco_err_set(err, JACO_NODE_NOT_FOUND, "no node %s", m.node);
	if (node_disk_measure(cli, &m, err) < 0)
		return jaco_err_pass(err);
	if (m.usage.problem)
		fprintf(stderr,
			"warning: images, build cache and containers count as other, since the "
			"engine has not measured them: %s\n",
			out_printable(&cli->arena, m.usage.problem));
	report = jaco_report_disk(&view, m.node, &m.usage, &cli->arena);
	node_disk_print(cli, &report);
	return 0;
}
