/* SPDX-License-Identifier: Apache-2.0
 *
 * face.c - looks at the interfaces; what is public is never chosen.
 *
 * The address on record is kept while this machine has it: other members and remote command lines
 * know it.  Only a node that is alone gives up the bridge of an engine or a hypervisor. */
#include "daemons/raftd/link/face.h"

#include <errno.h>
#include <ifaddrs.h>
#include <limits.h>
#include <net/route.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include "daemons/raftd/link/link.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/daemon/nets.h"
#include "libjaco/io/fs.h"
#include "libjaco/io/interface.h"

#define ROUTES_PATH      "/proc/self/net/route"
#define ROUTES_BYTES_MAX (1u << 20)

bool face_look(const char *name, struct jaco_addr *addr)
{
	return jaco_interface_find_private(name, NULL, "", addr);
}

unsigned face_flags(const char *dir)
{
	return JACO_SOCK_SMALL | (store_exists(dir) ? JACO_SOCK_FREEBIND : 0);
}

bool face_has(const struct jaco_addr *addr, char out_name[static IF_NAMESIZE])
{
	char wanted[JACO_ADDR_TEXT_BYTES], text[JACO_ADDR_TEXT_BYTES];
	struct ifaddrs *list, *at;
	bool is_found = false;

	if (jaco_nets_find_interface(&addr->sa, out_name))
		return true;
	if (getifaddrs(&list) < 0)
		return jaco_interface_can_bind(addr);
	jaco_addr_render_host(wanted, addr);
	for (at = list; at && !is_found; at = at->ifa_next) {
		struct jaco_addr own = {.n = 0};

		if (!at->ifa_addr || at->ifa_addr->sa_family != addr->sa.sa_family)
			continue;
		own.n = addr->n;
		memcpy(&own.storage, at->ifa_addr, addr->n);
		jaco_addr_render_host(text, &own);
		is_found = jaco_str_eq(text, wanted);
		if (is_found)
			(void)jaco_str_copy(out_name, IF_NAMESIZE, at->ifa_name);
	}
	freeifaddrs(list);
	return is_found || jaco_interface_can_bind(addr);
}

/* The interface of the default route with the lowest metric; "" when there is none. */
static void face_default(char out_name[static IF_NAMESIZE])
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	unsigned to, flags, metric, mask, best = UINT_MAX;
	char name[IF_NAMESIZE], *save = NULL;

	out_name[0] = '\0';
	if (jaco_fs_read(ROUTES_PATH, ROUTES_BYTES_MAX, &text, NULL) < 0)
		return;
	for (char *line = strtok_r(text.data, "\n", &save); line;
	     line = strtok_r(NULL, "\n", &save)) {
		if (sscanf(line, "%15s %x %*x %x %*d %*d %u %x", name, &to, &flags, &metric,
			   &mask) != 5 ||
		    to != 0 || mask != 0 || !(flags & RTF_UP) || (flags & RTF_REJECT) ||
		    metric >= best)
			continue;
		best = metric;
		(void)jaco_str_copy(out_name, IF_NAMESIZE, name);
	}
}

/* @recorded, NULL: nothing is: another lease is of the same network. */
static bool face_prefer(const struct jaco_addr *recorded, const char *mesh, struct jaco_addr *addr)
{
	char name[IF_NAMESIZE];

	face_default(name);
	return (recorded && jaco_interface_find_private(NULL, recorded, mesh, addr)) ||
	       (name[0] && jaco_interface_find_private(name, NULL, mesh, addr)) ||
	       jaco_interface_find_private(NULL, NULL, mesh, addr);
}

/* The address that /node/ has for this node, with the port of @addr. */
static bool face_recorded(struct node *self, enum face_use use, struct jaco_addr *addr)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	uint16_t port = jaco_addr_port(addr);
	struct jaco_err ignored = JACO_ERR_INIT;
	const char *key = jaco_keys_node(&arena, self->host);
	struct wire_node node;
	const char *text;

	if (!self->store.is_open ||
	    store_get(&self->store, key, &wire_node_desc, &arena, &node, NULL, &ignored) <= 0)
		return false;
	text = use == FACE_PEERS ? node.peer_addr : node.api_addr;
	if (!text || jaco_addr_parse(addr, text, 0, &ignored) < 0)
		return false;
	jaco_addr_set_port(addr, port);
	return true;
}

bool face_is_chosen(const struct jaco_config *config, enum face_use use)
{
	return jaco_str_starts(use == FACE_PEERS ? config->cluster_addr : config->listen_addr,
			       "0.0.0.0:");
}

int face_resolve(struct link *link, enum face_use use, struct jaco_addr *out, struct jaco_err *err)
{
	const struct jaco_config *config = &link->node->daemon->config;
	const char *key = use == FACE_PEERS ? "cluster_addr" : "listen_addr";
	char name[IF_NAMESIZE] = "";
	struct jaco_addr recorded;
	bool is_recorded, is_here;

	if (jaco_addr_parse(out, use == FACE_PEERS ? config->cluster_addr : config->listen_addr, 0,
			    err) < 0)
		return jaco_err_wrap(err, "%s", key);
	if (!face_is_chosen(config, use))
		return 0;
	recorded = *out;
	is_recorded = face_recorded(link->node, use, &recorded);
	is_here = is_recorded && face_has(&recorded, name);
	if (is_here && (!TAILQ_EMPTY(&link->peers) || !jaco_interface_is_for_guests(name))) {
		*out = recorded;
	} else if (!face_prefer(is_recorded ? &recorded : NULL, config->wg_interface, out)) {
		if (!is_here)
			return jaco_err_set(err, JACO_VALIDATION_FAILED,
					    "%s: this machine has no private address: set %s to "
					    "the address to use",
					    key, key);
		*out = recorded;
	}
	return 0;
}
