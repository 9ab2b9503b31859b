/* SPDX-License-Identifier: Apache-2.0
 *
 * network.c - cuts a node off from the others.  Each node reaches the leader through its own
 * socket.  During a cut, both ends of these connections are silent, and afterwards their data
 * arrives late, as with TCP. */
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "libjaco/base/str.h"
#include "tests/generated/simulator/simulator.h"

void network_format_link(const struct sim_node *node, char out[static 108])
{
	(void)jaco_str_format(out, 108, "%s/run/link-%s", sim_directory, node->name);
}

static bool network_is_link(const struct sim_node *node, int fd)
{
	struct sockaddr_un own = {0}, peer = {0};
	socklen_t n_own = sizeof(own), n_peer = sizeof(peer);
	char link[108];

	network_format_link(node, link);
	(void)getsockname(fd, (struct sockaddr *)&own, &n_own);
	(void)getpeername(fd, (struct sockaddr *)&peer, &n_peer);
	return jaco_str_starts(own.sun_path, link) || jaco_str_starts(peer.sun_path, link);
}

bool network_blocks(int fd)
{
	for (size_t i = 0; i < SIM_NODES; i++)
		if (sim_nodes[i].is_cut && network_is_link(&sim_nodes[i], fd))
			return true;
	return false;
}

bool network_reaches(const struct sim_node *node)
{
	return node->is_on && !node->is_cut;
}

void network_set_cut(struct sim_node *node, bool is_cut)
{
	node->is_cut = is_cut;
	control_set_heard(node->name, network_reaches(node));
	loop_unblock();
	ingress_check();
}
