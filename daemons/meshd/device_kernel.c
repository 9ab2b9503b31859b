/* SPDX-License-Identifier: Apache-2.0
 *
 * Kernel WireGuard over generic netlink: commands and attributes of linux/wireguard.h; nested
 * arrays as its comment describes them, where a peer that does not fit is continued in the next
 * message. */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/time_types.h>
#include <linux/wireguard.h>
#include <netlink/genl/ctrl.h>
#include <netlink/genl/genl.h>
#include <string.h>

#include "daemons/meshd/device.h"
#include "daemons/meshd/link.h"
#include "daemons/meshd/uapi.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/nl.h"
#include "libjaco/io/sock.h"

#define BUF_BYTES       32768
#define ALLOWED_PER_MSG 400 /* 40 bytes each for IPv6: well below BUF_BYTES */

static void put(struct nl_msg *message, int type, size_t n, const void *data)
{
	JACO_ASSERT(nla_put(message, type, (int)n, data) == 0);
}

static struct nl_msg *request(const struct device *device, uint8_t command)
{
	struct nl_msg *message = nlmsg_alloc_size(BUF_BYTES);

	JACO_ASSERT(message && genlmsg_put(message, NL_AUTO_PORT, NL_AUTO_SEQ, device->family, 0, 0,
					   command, WG_GENL_VERSION));
	put(message, WGDEVICE_A_IFNAME, strlen(device->name) + 1, device->name);
	return message;
}

static int find_family(struct device *device, struct jaco_err *err)
{
	struct nl_sock *sock = nl_socket_alloc();
	int family;

	JACO_ASSERT(sock);
	family = genl_connect(sock);
	if (family >= 0)
		family = genl_ctrl_resolve(sock, WG_GENL_NAME);
	nl_socket_free(sock);
	if (family < 0)
		return jaco_err_set(err, JACO_UNAVAILABLE, "this kernel has no WireGuard: %s",
				    nl_geterror(family));
	device->family = (uint16_t)family;
	return 0;
}

static int kernel_open(struct device *device, struct jaco_err *err)
{
	struct link_info link;
	int rc = link_find(device->name, &link, err);

	if (rc < 0)
		return rc;
	if (link.index && strcmp(link.kind, "wireguard") != 0)
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s is not a kernel WireGuard interface",
				    device->name);
	if (!link.index) {
		rc = link_create_wireguard(device->name, err);
		if (rc < 0)
			return rc;
	}
	return device->family ? 0 : find_family(device, err);
}

/* --- reading --- */

struct reading {
	struct jaco_arena *arena;
	struct mesh_device device;
	size_t n_allowed_total;
};

static bool has(const struct nlattr *attr, size_t bytes)
{
	return attr && nla_len(attr) == (int)bytes;
}

static bool take_allowed(struct nlattr *entry, struct reading *reading, struct mesh_peer *peer)
{
	jaco_auto(jaco_nl_addr) struct nl_addr *addr = NULL;
	struct nlattr *v[WGALLOWEDIP_A_MAX + 1];

	if (nla_parse_nested(v, WGALLOWEDIP_A_MAX, entry, NULL) < 0 || !v[WGALLOWEDIP_A_IPADDR] ||
	    !has(v[WGALLOWEDIP_A_FAMILY], sizeof(uint16_t)) ||
	    !has(v[WGALLOWEDIP_A_CIDR_MASK], sizeof(uint8_t)) ||
	    ++reading->n_allowed_total > UAPI_ALLOWED_MAX)
		return false;
	addr = nl_addr_alloc_attr(v[WGALLOWEDIP_A_IPADDR], nla_get_u16(v[WGALLOWEDIP_A_FAMILY]));
	JACO_ASSERT(addr);
	nl_addr_set_prefixlen(addr, nla_get_u8(v[WGALLOWEDIP_A_CIDR_MASK]));
	peer->allowed = jaco_arena_append(reading->arena, peer->allowed, peer->n_allowed,
					  sizeof(*peer->allowed));
	return jaco_nl_read_addr(addr, &peer->allowed[peer->n_allowed++]);
}

static struct mesh_peer *next_peer(struct reading *reading, const uint8_t *key)
{
	struct mesh_device *device = &reading->device;
	struct mesh_peer *last = device->n_peers ? &device->peers[device->n_peers - 1] : NULL;

	if (last && memcmp(last->key, key, MESH_KEY_BYTES) == 0)
		return last; /* continued from the message before */
	device->peers = jaco_arena_append(reading->arena, device->peers, device->n_peers,
					  sizeof(*device->peers));
	last = &device->peers[device->n_peers++];
	memset(last, 0, sizeof(*last));
	memcpy(last->key, key, MESH_KEY_BYTES);
	return last;
}

static void take_endpoint(struct mesh_peer *peer, const struct nlattr *attr)
{
	struct jaco_addr addr = {.n = (socklen_t)nla_len(attr)};
	char text[JACO_ADDR_TEXT_BYTES];

	if (addr.n != sizeof(struct sockaddr_in) && addr.n != sizeof(struct sockaddr_in6))
		return;
	memcpy(&addr.storage, nla_data(attr), addr.n);
	jaco_addr_render(text, &addr);
	(void)jaco_str_copy(peer->endpoint, sizeof(peer->endpoint), text);
}

static bool take_peer(struct nlattr *entry, struct reading *reading)
{
	struct nlattr *v[WGPEER_A_MAX + 1], *allowed;
	struct mesh_peer *peer;
	int left;

	if (nla_parse_nested(v, WGPEER_A_MAX, entry, NULL) < 0 ||
	    !has(v[WGPEER_A_PUBLIC_KEY], MESH_KEY_BYTES) ||
	    reading->device.n_peers >= UAPI_PEERS_MAX)
		return false;
	peer = next_peer(reading, nla_data(v[WGPEER_A_PUBLIC_KEY]));
	if (v[WGPEER_A_ENDPOINT])
		take_endpoint(peer, v[WGPEER_A_ENDPOINT]);
	if (has(v[WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL], sizeof(uint16_t)))
		peer->keepalive_s = nla_get_u16(v[WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL]);
	if (has(v[WGPEER_A_LAST_HANDSHAKE_TIME], sizeof(struct __kernel_timespec))) {
		struct __kernel_timespec when;

		memcpy(&when, nla_data(v[WGPEER_A_LAST_HANDSHAKE_TIME]), sizeof(when));
		peer->handshake_ms = when.tv_sec * 1000 + when.tv_nsec / 1000000;
	}
	if (has(v[WGPEER_A_RX_BYTES], sizeof(uint64_t)))
		peer->rx_bytes = nla_get_u64(v[WGPEER_A_RX_BYTES]);
	if (has(v[WGPEER_A_TX_BYTES], sizeof(uint64_t)))
		peer->tx_bytes = nla_get_u64(v[WGPEER_A_TX_BYTES]);
	if (!v[WGPEER_A_ALLOWEDIPS])
		return true;
	nla_for_each_nested(allowed, v[WGPEER_A_ALLOWEDIPS], left)
		if (!take_allowed(allowed, reading, peer))
			return false;
	return true;
}

static bool take_device(struct nlmsghdr *answer, void *ctx)
{
	struct nlattr *v[WGDEVICE_A_MAX + 1], *peer;
	struct reading *reading = ctx;
	int left;

	if (genlmsg_parse(answer, 0, v, WGDEVICE_A_MAX, NULL) < 0)
		return false;
	if (has(v[WGDEVICE_A_PRIVATE_KEY], MESH_KEY_BYTES))
		memcpy(reading->device.private_key, nla_data(v[WGDEVICE_A_PRIVATE_KEY]),
		       MESH_KEY_BYTES);
	if (has(v[WGDEVICE_A_LISTEN_PORT], sizeof(uint16_t)))
		reading->device.port = nla_get_u16(v[WGDEVICE_A_LISTEN_PORT]);
	if (!v[WGDEVICE_A_PEERS])
		return true;
	nla_for_each_nested(peer, v[WGDEVICE_A_PEERS], left)
		if (!take_peer(peer, reading))
			return false;
	return true;
}

static int kernel_get(struct device *device, struct jaco_arena *arena, struct mesh_device *out,
		      struct jaco_err *err)
{
	struct reading reading = {.arena = arena};
	int rc = 0;

	if (jaco_nl_dump(NETLINK_GENERIC, request(device, WG_CMD_GET_DEVICE), take_device, &reading,
			 sizeof(reading)) < 0) {
		device->family = 0; /* a module that was loaded anew has another number */
		rc = jaco_err_set(err, JACO_UNAVAILABLE, "WireGuard device %s: %s", device->name,
				  strerror(errno));
	} else {
		*out = reading.device;
	}
	jaco_wipe(reading.device.private_key, sizeof(reading.device.private_key));
	return rc;
}

/* --- writing --- */

static void put_endpoint(struct nl_msg *header, const char *text)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	struct jaco_addr addr;

	if (jaco_addr_parse(&addr, text, 0, &ignored) == 0) /* a name is no endpoint here */
		put(header, WGPEER_A_ENDPOINT, addr.n, &addr.storage);
}

static void put_allowed(struct nl_msg *header, const struct jaco_netmatch *allowed, size_t n)
{
	struct nlattr *list = nla_nest_start(header, WGPEER_A_ALLOWEDIPS);

	for (size_t i = 0; i < n; i++) {
		struct nlattr *entry = nla_nest_start(header, 0);
		jaco_auto(jaco_nl_addr) struct nl_addr *net = jaco_nl_addr(&allowed[i]);

		put(header, WGALLOWEDIP_A_FAMILY, 2,
		    &(uint16_t){(uint16_t)nl_addr_get_family(net)});
		put(header, WGALLOWEDIP_A_IPADDR, nl_addr_get_len(net),
		    nl_addr_get_binary_addr(net));
		put(header, WGALLOWEDIP_A_CIDR_MASK, 1,
		    &(uint8_t){(uint8_t)nl_addr_get_prefixlen(net)});
		nla_nest_end(header, entry);
	}
	nla_nest_end(header, list);
}

/* Allowed addresses @from .. @from + @n of one peer; the first part carries everything else. */
static int set_peer(const struct device *device, const struct mesh_step *step, size_t from,
		    size_t n, struct jaco_err *err)
{
	struct nl_msg *header = request(device, WG_CMD_SET_DEVICE);
	struct nlattr *peers, *peer;
	uint32_t flags = 0;

	peers = nla_nest_start(header, WGDEVICE_A_PEERS);
	peer = nla_nest_start(header, 0);
	put(header, WGPEER_A_PUBLIC_KEY, MESH_KEY_BYTES, step->peer->key);
	if (step->what == MESH_DROP_PEER)
		flags = WGPEER_F_REMOVE_ME;
	else if (from == 0 && step->replace_allowed)
		flags = WGPEER_F_REPLACE_ALLOWEDIPS;
	put(header, WGPEER_A_FLAGS, sizeof(flags), &flags);
	if (step->what == MESH_SET_PEER && from == 0) {
		if (step->set_endpoint)
			put_endpoint(header, step->peer->endpoint);
		if (step->set_keepalive)
			put(header, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, 2,
			    &(uint16_t){(uint16_t)step->peer->keepalive_s});
	}
	if (n)
		put_allowed(header, step->allowed + from, n);
	nla_nest_end(header, peer);
	nla_nest_end(header, peers);
	return jaco_nl_ask(NETLINK_GENERIC, header, NULL, NULL) < 0
		       ? jaco_err_errno(err, "WireGuard peer")
		       : 0;
}

static int set_device(const struct device *device, const struct mesh_device *desired,
		      struct jaco_err *err)
{
	struct nl_msg *header = request(device, WG_CMD_SET_DEVICE);
	int rc;

	put(header, WGDEVICE_A_PRIVATE_KEY, MESH_KEY_BYTES, desired->private_key);
	put(header, WGDEVICE_A_LISTEN_PORT, 2, &(uint16_t){desired->port});
	rc = jaco_nl_ask(NETLINK_GENERIC, header, NULL, NULL);
	return rc < 0 ? jaco_err_errno(err, "WireGuard key and port") : 0;
}

static int kernel_apply(struct device *device, const struct mesh_plan *plan,
			const struct mesh_device *desired, struct jaco_err *err)
{
	for (size_t i = 0; i < plan->n; i++) {
		const struct mesh_step *step = &plan->steps[i];
		size_t from = 0;
		int rc = 0;

		if (step->what == MESH_SET_DEVICE) {
			rc = set_device(device, desired, err);
			if (rc < 0)
				return rc;
			continue;
		}
		do {
			size_t n = JACO_MIN(step->n_allowed - from, (size_t)ALLOWED_PER_MSG);

			rc = set_peer(device, step, from, n, err);
			from += n;
		} while (rc >= 0 && from < step->n_allowed);
		if (rc < 0)
			return rc;
	}
	return 0;
}

static void kernel_leave(JACO_UNUSED struct device *device)
{
	/* the kernel keeps it */
}

const struct device_ops device_kernel_ops = {
	.name = "kernel",
	.open = kernel_open,
	.get = kernel_get,
	.apply = kernel_apply,
	.leave = kernel_leave,
};
