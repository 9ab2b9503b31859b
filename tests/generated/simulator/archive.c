/* SPDX-License-Identifier: Apache-2.0
 *
 * archive.c - takes the archive of jaco volume import to its node.  An archive has an empty file
 * for each mark, with the number as its name. */
#include "cli/stream/channel.h"
#include "daemons/runtimed/volume/volume_import.h"
#include "libjaco/base/str.h"
#include "tests/generated/simulator/simulator.h"

#define BLOCK_BYTES 512

static struct volume_import *claimed; /* NULL: its import has ended */
static struct jaco_buf received;

static void archive_on_end(void *ctx)
{
	if (claimed && claimed->ctx == ctx)
		claimed = NULL;
}

int channel_open_volume(struct channel *channel, struct cli *cli,
			const struct wire_volume_open *open, struct jaco_err *err)
{
	struct sim_node *node = node_find(open->node);
	static uintptr_t n_claims;
	const char *author = "";

	*channel = (struct channel){.cli = NULL};
	if (!network_reaches(node))
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not responding", open->node);
	jaco_buf_reset(&received);
	JACO_VIEW_FOREACH_RECORD(node->rt.view, "/operation/", wire_operation, record)
		if (record->id == open->operation)
			author = record->author;
	claimed = volume_import_claim(&node->rt, open, author, archive_on_end, (void *)++n_claims,
				      err);
	return claimed ? 0 : jaco_err_pass(err);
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
	if (node_of(claimed->fill->rt)->is_full)
		return jaco_err_set(err, JACO_DOCKER_ERROR, SIM_FULL);
	volume = disk_find(node_of(claimed->fill->rt), claimed->fill->record->volumes.v[0].to);
	for (size_t at = 0; at + BLOCK_BYTES <= received.n; at += BLOCK_BYTES)
		if (jaco_str_to_u64(received.data + at, INT64_MAX, &mark))
			json_array_append_new(json_object_get(volume, "marks"),
					      json_integer((json_int_t)mark));
	volume_import_finish(claimed, NULL);
	claimed = NULL;
	return 0;
}
