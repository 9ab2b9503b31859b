/* SPDX-License-Identifier: Apache-2.0
 *
 * hello.c - builds this node's hello, including the refusal for a removed member. */
#include "daemons/raftd/link/hello.h"

#include "libjaco/base/log.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/base/version.h"
#include "libjaco/io/fs.h"

void hello_fill(struct link *link, struct wire_raft_hello *hello)
{
	struct node *node = link->node;

	*hello = (struct wire_raft_hello){.protocol = LINK_PROTOCOL,
					  .version = jaco_version,
					  .cluster_id =
						  node->cluster_id[0] ? node->cluster_id : NULL,
					  .epoch = node->epoch,
					  .host = node->host,
					  .clock = (uint64_t)jaco_time_wall_ms(),
					  .peer_addr = node->peer_addr[0] ? node->peer_addr : NULL,
					  .incarnation = node->records.incarnation,
					  .boot_id = jaco_fs_boot_id(),
					  .any_record = true};
	JACO_SET(hello, raft_hello, knows, node->knows);
	hello->duplicate = node->is_duplicate;
	if (node->is_duplicate)
		hello->peer_addr = NULL; /* older versions would follow it there */
}

void hello_fill_refusal(struct link *link, const struct wire_raft_hello *theirs,
			char text[static JACO_TEXT_MAX], struct wire_raft_hello *hello)
{
	struct node *node = link->node;

	if (theirs->epoch && theirs->epoch < node->epoch)
		(void)jaco_str_format(
			text, JACO_TEXT_MAX,
			"cluster %s was recovered without %s and is in epoch %llu, not "
			"%llu; " REMOVED_REMEDY,
			node->cluster_id, theirs->host, (unsigned long long)node->epoch,
			(unsigned long long)theirs->epoch);
	else
		(void)jaco_str_format(text, JACO_TEXT_MAX,
				      "%s was removed from cluster %s; " REMOVED_REMEDY,
				      theirs->host, node->cluster_id);
	hello_fill(link, hello);
	hello->refused = text;
	JACO_SET(hello, raft_hello, revision,
		 node->store.is_open ? node->store.machine.applied : 0);
	jaco_log_info("incoming connection refused", KV_STR(peer, theirs->host),
		      KV_STR(reason, text));
}
