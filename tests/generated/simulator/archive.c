/* SPDX-License-Identifier: Apache-2.0
 *
 * archive.c - takes the archive of jaco volume import to its node.  An archive has an empty file
 * for each mark, with the number as its name. */
#include "cli/stream/channel.h"
#include "daemons/runtimed/operation/fill_local.h"
#include "daemons/runtimed/operation/operation.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/simulator.h"

#define BLOCK_BYTES 512

static struct fill *claimed; /* NULL: its import has ended */
static struct jaco_buf received;

static void archive_on_end(void *ctx)
{
	if (claimed == ctx)
		claimed = NULL;
}

int channel_open_volume(struct channel *channel, struct cli *cli,
			const struct wire_volume_open *open, struct jaco_err *err)
{
	struct sim_node *node = node_find(open->node);

	*channel = (struct channel){.cli = NULL};
	if (!network_reaches(node))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not responding", open->node);
	jaco_buf_reset(&received);
	claimed = operation_find_fill(&node->rt, open->operation);
	return fill_local_claim(claimed, open, claimed ? claimed->record->author : "",
				archive_on_end, claimed, err);
}

int channel_write(struct channel *channel, const void *data, size_t n, struct jaco_err *err)
{
	jaco_buf_add(&received, data, n);
	return 0;
}

int channel_finish(struct channel *channel, struct jaco_err *err)
{
	json_t *volume;
	uint64_t mark;

	if (!claimed)
		return jaco_err_set(err, JACO_CONTAINER_EXITED, "the import has ended");
	if (node_of(claimed->rt)->is_full)
		return jaco_err_set(err, JACO_DOCKER_ERROR, SIM_FULL);
	volume = disk_find(node_of(claimed->rt), claimed->record->volumes.v[0].to);
	for (size_t at = 0; at + BLOCK_BYTES <= received.n; at += BLOCK_BYTES)
		if (jaco_str_to_u64(received.data + at, INT64_MAX, &mark))
			json_array_append_new(json_object_get(volume, "marks"),
					      json_integer((json_int_t)mark));
	fill_local_finish(claimed, NULL);
	return 0;
}
