/* SPDX-License-Identifier: Apache-2.0
 *
 * port_probe.c - sends the test packets and derives the verdicts from counter chains. */
#include "daemons/fwd-nft/host/port_probe.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "daemons/fwd-nft/kernel/batch.h"
#include "daemons/fwd-nft/kernel/tun.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/netlink.h"
#include "libjaco/io/sock.h"

#define SOURCE_PORT 40077
#define BASES_MAX   16
#define WAIT_MS     400
#define STEP_MS     5
#define TRIES_MAX   10
#define IP_SADDR    12 /* RFC 791 section 3.1 */
#define IP6_SADDR   8  /* RFC 8200 section 3 */
#define PORT_OFFSET 2

/* Counter chain 0 sees every test packet, and chain i those that passed base chain i - 1.  The last
 * one drops them. */
struct probe {
	struct readback_base bases[BASES_MAX];
	size_t n_bases;
	struct probed_port *ports;
	size_t n_ports;
	/* of the test packets: IPv6 only if the machine has no IPv4 address */
	int family;
	uint8_t address_n; /* bytes of an address */
	uint8_t target[16]; /* an address of this machine */
	char uplink[IFNAMSIZ]; /* the interface that has it */
	/* differs by process: the daemon and `jaco doctor` may test at the same time */
	uint8_t source[16];
	char device[IFNAMSIZ];
	char table[RULESET_NAME_BYTES];
};

bool port_probe_parse(struct probed_port *out, const char *text)
{
	const char *slash = strchr(text, '/'), *dash = strchr(text, '-');
	char first[16];
	uint64_t port, last;

	if (!slash || !jaco_str_copy(first, sizeof(first), slash + 1))
		return false;
	first[strcspn(first, "-")] = '\0';
	if (!jaco_str_to_u64(first, UINT16_MAX, &port) || port == 0 ||
	    !jaco_str_to_u64(dash ? dash + 1 : first, UINT16_MAX, &last) || last < port)
		return false;
	*out = (struct probed_port){.port = (uint16_t)port, .more = (uint16_t)(last - port)};
	if (jaco_str_starts(text, "tcp/"))
		out->protocol = IPPROTO_TCP;
	else if (jaco_str_starts(text, "udp/"))
		out->protocol = IPPROTO_UDP;
	return out->protocol != 0;
}

static const char *probe_protocol_name(const struct probed_port *port)
{
	return port->protocol == IPPROTO_TCP ? "tcp" : "udp";
}

static const char *probe_family_name(const struct probed_port *port)
{
	return port->by.family == NFPROTO_INET   ? "inet"
	       : port->by.family == NFPROTO_IPV6 ? "ip6"
						 : "ip";
}

static void probe_format_ports(char out[static 16], const struct probed_port *port, char between)
{
	if (port->more)
		(void)jaco_str_format(out, 16, "%u%c%u", port->port, between,
				      port->port + port->more);
	else
		(void)jaco_str_format(out, 16, "%u", port->port);
}

void port_probe_render(char out[static PORT_PROBE_TEXT_BYTES], const struct probed_port *port)
{
	char number[16];

	probe_format_ports(number, port, '-');
	if (port->is_closed)
		(void)jaco_str_format(
			out, PORT_PROBE_TEXT_BYTES, "%s/%s %s %s %s %s: %s",
			probe_protocol_name(port), number, port->is_partly ? "partly" : "closed",
			probe_family_name(port), port->by.table, port->by.chain, port->remedy);
	else
		(void)jaco_str_format(out, PORT_PROBE_TEXT_BYTES, "%s/%s open",
				      probe_protocol_name(port), number);
}

/* --- counter chains --- */

static uint8_t probe_nfproto(const struct probe *probe)
{
	return probe->family == AF_INET ? NFPROTO_IPV4 : NFPROTO_IPV6;
}

static uint32_t probe_source_offset(const struct probe *probe)
{
	return probe->family == AF_INET ? IP_SADDR : IP6_SADDR;
}

static void probe_match_source(struct ruleset_rule *rule, const struct probe *probe)
{
	uint8_t protocol = probe_nfproto(probe);

	ruleset_add_match(rule, RULESET_META, NFT_META_NFPROTO, &protocol, 1);
	ruleset_add_match(rule, RULESET_PAYLOAD, probe_source_offset(probe), probe->source,
			  probe->address_n);
}

static void probe_counter_name(char out[static RULESET_NAME_BYTES], size_t i)
{
	(void)jaco_str_format(out, RULESET_NAME_BYTES, "witness%zu", i);
}

static void probe_add_counter(struct ruleset *ruleset, const struct probe *probe, size_t i)
{
	char name[RULESET_NAME_BYTES];
	struct ruleset_chain *chain;
	struct ruleset_rule *rule;

	probe_counter_name(name, i);
	chain = ruleset_add_base(ruleset, name, "filter", NF_INET_LOCAL_IN,
				 i == 0 ? INT32_MIN + 1 : probe->bases[i - 1].priority + 1);
	for (size_t k = 0; k < probe->n_ports; k++) {
		uint16_t port = htons(probe->ports[k].port);

		rule = ruleset_add_rule(chain);
		probe_match_source(rule, probe);
		ruleset_add_match(rule, RULESET_META, NFT_META_L4PROTO, &probe->ports[k].protocol,
				  1);
		ruleset_add_match(rule, RULESET_TRANSPORT, PORT_OFFSET, &port, 2);
		ruleset_add_expr(rule, RULESET_COUNTER, 0, 0);
	}
	if (i < probe->n_bases)
		return;
	rule = ruleset_add_rule(chain);
	probe_match_source(rule, probe);
	ruleset_add_expr(rule, RULESET_VERDICT, NF_DROP, 0);
}

static int probe_load_counters(struct jaco_netlink *nl, const struct probe *probe,
			       struct jaco_err *err)
{
	jaco_auto(ruleset) struct ruleset ruleset = RULESET_INIT;

	for (size_t i = 0; i <= probe->n_bases; i++)
		probe_add_counter(&ruleset, probe, i);
	return batch_load_owned(nl, probe->table, &ruleset, err);
}

/* Set @out_reached[k] to the number of counter chains that saw the packet for port k. */
static int probe_read_counters(struct jaco_netlink *nl, const struct probe *probe,
			       size_t *out_reached, struct jaco_err *err)
{
	memset(out_reached, 0, probe->n_ports * sizeof(*out_reached));
	for (size_t i = 0; i <= probe->n_bases; i++) {
		struct ruleset_chain chain = {.rules = NULL};
		int rc;

		probe_counter_name(chain.name, i);
		rc = readback_chain(nl, NFPROTO_INET, probe->table, &chain, NULL, err);
		for (size_t k = 0; rc == 0 && k < probe->n_ports && k < chain.n_rules; k++)
			if (ruleset_packets(&chain.rules[k]) > 0)
				out_reached[k] = i + 1;
		jaco_free(chain.rules);
		if (rc < 0)
			return rc;
	}
	return 0;
}

/* --- the packet --- */

static bool probe_is_target(const struct ifaddrs *at, int family, bool is_tunnel)
{
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(void *)at->ifa_addr;

	return at->ifa_addr && at->ifa_addr->sa_family == family &&
	       !(at->ifa_flags & IFF_LOOPBACK) && (at->ifa_flags & IFF_UP) &&
	       !(at->ifa_flags & IFF_NOARP) == !is_tunnel &&
	       !jaco_str_starts(at->ifa_name, "jaco-") &&
	       !jaco_str_starts(at->ifa_name, "docker") &&
	       (family == AF_INET || !IN6_IS_ADDR_LINKLOCAL(&in6->sin6_addr));
}

/* Find an address at which other machines reach this one: not loopback, not our networks. */
static bool probe_find_target(struct probe *probe, int family, bool is_tunnel)
{
	struct ifaddrs *list = NULL;
	const struct ifaddrs *at;

	if (getifaddrs(&list) < 0)
		return false;
	for (at = list; at && !probe_is_target(at, family, is_tunnel); at = at->ifa_next)
		;
	probe->family = family;
	probe->address_n = family == AF_INET ? 4 : 16;
	if (at)
		(void)jaco_str_copy(probe->uplink, sizeof(probe->uplink), at->ifa_name);
	if (at && family == AF_INET)
		memcpy(probe->target, &((const struct sockaddr_in *)(void *)at->ifa_addr)->sin_addr,
		       4);
	else if (at)
		memcpy(probe->target,
		       &((const struct sockaddr_in6 *)(void *)at->ifa_addr)->sin6_addr, 16);
	freeifaddrs(list);
	return at != NULL;
}

static void probe_choose_source(struct probe *probe)
{
	struct jaco_netmatch_ip ip =
		tun_stranger(probe->family == AF_INET, (uint8_t)(1 + getpid() % 250));

	memcpy(probe->source, ip.b + sizeof(ip.b) - probe->address_n, probe->address_n);
}

static int probe_send_packet(int fd, const struct probe *probe, const struct probed_port *port,
			     struct jaco_err *err)
{
	struct tcphdr tcp = {.source = htons(SOURCE_PORT),
			     .dest = htons(port->port),
			     .doff = 5,
			     .syn = 1,
			     .window = htons(1024)};
	struct udphdr udp = {
		.source = htons(SOURCE_PORT), .dest = htons(port->port), .len = htons(sizeof(udp))};
	struct tun_addrs path = {
		.family = probe->family, .source = probe->source, .target = probe->target};

	if (port->protocol == IPPROTO_TCP)
		return tun_send(fd, &path, IPPROTO_TCP, &tcp, sizeof(tcp), &tcp.check, err);
	return tun_send(fd, &path, IPPROTO_UDP, &udp, sizeof(udp), &udp.check, err);
}

/* --- the verdict --- */

/* Is @value the name of the loopback or of a local bridge?  No outside traffic arrives there. */
static bool probe_is_local_iface(const struct ruleset_expr *value)
{
	static const char *const bridges[] = {"jaco-", "docker", "br-",   "podman",
					      "cni",   "veth",   "virbr", "lxc"};

	if (memcmp(value->data, "lo", 3) == 0)
		return true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(bridges); i++)
		if (memcmp(value->data, bridges[i], strlen(bridges[i])) == 0)
			return true;
	return false;
}

static bool probe_matches_external_iface(const struct ruleset_expr *device,
					 const struct ruleset_expr *value)
{
	uint32_t index;

	if (value->op != RULESET_CMP)
		return true;
	memcpy(&index, value->data, sizeof(index));
	return device->key == NFT_META_IIF ? index != 1 : !probe_is_local_iface(value);
}

/* May @rule treat packets to @port differently depending on where they come from? */
static bool probe_depends_on_source(const struct ruleset_rule *rule, uint32_t offset, uint16_t port)
{
	uint16_t wanted = htons(port);
	bool is_about_source = false;

	for (size_t i = 0; i + 1 < rule->n_exprs; i++) {
		const struct ruleset_expr *expr = &rule->exprs[i], *next = expr + 1;

		if (expr->op == RULESET_TRANSPORT && expr->key == PORT_OFFSET &&
		    next->op == RULESET_CMP && memcmp(next->data, &wanted, 2) != 0)
			return false;
		is_about_source |= expr->op == RULESET_PAYLOAD && expr->key == offset;
		if (expr->op == RULESET_META &&
		    (expr->key == NFT_META_IIF || expr->key == NFT_META_IIFNAME))
			is_about_source |= probe_matches_external_iface(expr, next);
	}
	return is_about_source;
}

static bool probe_matches_any_source(const struct ruleset_rule *rule)
{
	for (size_t i = 0; i < rule->n_exprs; i++)
		if (rule->exprs[i].op == RULESET_PAYLOAD ||
		    (rule->exprs[i].op == RULESET_META && (rule->exprs[i].key == NFT_META_IIF ||
							   rule->exprs[i].key == NFT_META_IIFNAME)))
			return false;
	return true;
}

static const char *probe_jump_target(const struct ruleset_rule *rule)
{
	const struct ruleset_expr *last = rule->n_exprs ? &rule->exprs[rule->n_exprs - 1] : NULL;

	return last && last->op == RULESET_VERDICT ? last->set : "";
}

/* Does rule @at treat some sources differently?  firewalld jumps to a zone's chain per interface,
 * and to the default zone's otherwise.  A jump to that same chain makes no difference. */
static bool probe_is_source_exception(const struct ruleset_chain *path, size_t at, uint32_t offset,
				      uint16_t port)
{
	const char *target = probe_jump_target(&path->rules[at]);

	if (!probe_depends_on_source(&path->rules[at], offset, port))
		return false;
	for (size_t i = 0; *target && i < path->n_rules; i++)
		if (jaco_str_eq(probe_jump_target(&path->rules[i]), target) &&
		    probe_matches_any_source(&path->rules[i]))
			return false;
	return true;
}

/* Does the exception @rule let in the clients that the administrator means?  It does if it is for
 * the uplink, or for chosen addresses and this very port. */
static bool probe_admits_clients(const struct probe *probe, const struct ruleset_rule *rule)
{
	const struct ruleset_expr *last = &rule->exprs[rule->n_exprs - 1];
	uint32_t index = if_nametoindex(probe->uplink);
	bool has_port = false, has_source = false;

	if (last->op != RULESET_VERDICT || (last->key != NF_ACCEPT && !*last->set))
		return false;
	for (const struct ruleset_expr *expr = rule->exprs; expr < last; expr++) {
		const struct ruleset_expr *value = expr + 1;

		has_source |=
			expr->op == RULESET_PAYLOAD && expr->key == probe_source_offset(probe);
		if (value->op != RULESET_CMP || value->invert)
			continue;
		has_port |= expr->op == RULESET_TRANSPORT && expr->key == PORT_OFFSET;
		if (expr->op == RULESET_META && expr->key == NFT_META_IIF)
			return memcmp(value->data, &index, sizeof(index)) == 0;
		if (expr->op == RULESET_META && expr->key == NFT_META_IIFNAME) /* or a prefix */
			return strncmp((const char *)value->data, probe->uplink, value->len) == 0;
	}
	return has_port && has_source;
}

static void probe_find_exceptions(const struct probe *probe, const struct ruleset_chain *path,
				  struct probed_port *port)
{
	bool is_admitted = port->is_partly; /* the path is too long to tell */

	for (size_t i = 0; i < path->n_rules; i++) {
		if (!probe_is_source_exception(path, i, probe_source_offset(probe), port->port))
			continue;
		port->is_partly = true;
		is_admitted |= probe_admits_clients(probe, &path->rules[i]);
	}
	port->is_limited = port->is_partly && !is_admitted;
}

/* The chain that dropped the packet.  At equal priority, prefer one with policy drop. */
static const struct readback_base *probe_find_dropping_chain(const struct probe *probe,
							     size_t first)
{
	for (size_t i = first;
	     i < probe->n_bases && probe->bases[i].priority == probe->bases[first].priority; i++)
		if (probe->bases[i].policy == NF_DROP)
			return &probe->bases[i];
	return &probe->bases[first];
}

/* Identify the firewall tool by its table and chain names, and suggest a command for that tool. */
static int probe_find_remedy(struct jaco_netlink *nl, struct probed_port *port,
			     struct jaco_err *err)
{
	const char *protocol = probe_protocol_name(port), *family = probe_family_name(port);
	bool is_ipv6 = port->by.family == NFPROTO_IPV6;
	struct ruleset_chain ufw = {.name = ""};
	bool is_ufw = false;
	char dash[16], colon[16]; /* port range in both notations */
	int rc;

	(void)jaco_str_copy(ufw.name, sizeof(ufw.name),
			    is_ipv6 ? "ufw6-user-input" : "ufw-user-input");
	rc = readback_chain(nl, port->by.family, port->by.table, &ufw, &is_ufw, err);
	jaco_free(ufw.rules);
	if (rc < 0)
		return rc;
	probe_format_ports(dash, port, '-');
	probe_format_ports(colon, port, ':');
	if (is_ufw)
		(void)jaco_str_format(port->remedy, sizeof(port->remedy), "ufw allow %s/%s", colon,
				      protocol);
	else if (jaco_str_eq(port->by.table, "firewalld"))
		(void)jaco_str_format(port->remedy, sizeof(port->remedy),
				      "firewall-cmd --permanent --add-port=%s/%s && "
				      "firewall-cmd --reload",
				      dash, protocol);
	else if (jaco_str_eq(port->by.table, "filter") && jaco_str_eq(port->by.chain, "INPUT"))
		(void)jaco_str_format(port->remedy, sizeof(port->remedy),
				      "%s -I INPUT -p %s --dport %s -j ACCEPT",
				      is_ipv6 ? "ip6tables" : "iptables", protocol, colon);
	else
		(void)jaco_str_format(port->remedy, sizeof(port->remedy),
				      "nft insert rule %s %s %s %s dport %s accept", family,
				      port->by.table, port->by.chain, protocol, dash);
	return 0;
}

static int probe_set_verdicts(struct jaco_netlink *nl, const struct probe *probe,
			      const size_t *reached, struct jaco_err *err)
{
	for (size_t k = 0; k < probe->n_ports; k++) {
		struct probed_port *port = &probe->ports[k];
		struct ruleset_chain rules = {.rules = NULL};
		int rc;

		/* a packet that never reached the input hook proves nothing */
		port->is_closed = reached[k] > 0 && reached[k] <= probe->n_bases;
		port->is_limited = false;
		if (!port->is_closed)
			continue;
		port->by = *probe_find_dropping_chain(probe, reached[k] - 1);
		rc = readback_way(nl, port->by.family, port->by.table, port->by.chain, &rules, err);
		port->is_partly = rc < 0;
		probe_find_exceptions(probe, &rules, port);
		jaco_free(rules.rules);
		if ((rc < 0 && err->code != JACO_LIMIT_EXCEEDED) ||
		    probe_find_remedy(nl, port, err) < 0)
			return -(int)err->code;
	}
	return 0;
}

static int probe_send_and_wait(struct jaco_netlink *nl, int fd, const struct probe *probe,
			       struct jaco_err *err)
{
	size_t reached[PORT_PROBE_MAX];

	for (size_t k = 0; k < probe->n_ports; k++)
		if (probe_send_packet(fd, probe, &probe->ports[k], err) < 0)
			return -(int)err->code;
	for (int waited = 0;; waited += STEP_MS) {
		size_t n_arrived = 0;

		if (probe_read_counters(nl, probe, reached, err) < 0)
			return -(int)err->code;
		for (size_t k = 0; k < probe->n_ports; k++)
			n_arrived += reached[k] > 0;
		/* A packet steered to another CPU arrives a little later.  It passes all chains at
		 * once, so one more read after its arrival gives the final counts. */
		if (n_arrived == probe->n_ports || waited >= WAIT_MS)
			return probe_read_counters(nl, probe, reached, err) < 0
				       ? -(int)err->code
				       : probe_set_verdicts(nl, probe, reached, err);
		(void)poll(NULL, 0, STEP_MS);
	}
}

/* Errors: CONFLICT - the rules changed while they were read. */
static int probe_try(struct probe *probe, struct jaco_err *err)
{
	jaco_auto(jaco_netlink) struct jaco_netlink nl = JACO_NETLINK_INIT;
	jaco_auto(jaco_fd) int fd = -1;

	if (jaco_netlink_open(&nl, NETLINK_NETFILTER, err) < 0 ||
	    readback_bases(&nl, probe_nfproto(probe), NF_INET_LOCAL_IN, probe->bases, BASES_MAX,
			   &probe->n_bases, err) < 0)
		return -(int)err->code;
	fd = tun_open(probe->device, probe->family, probe->source, err);
	if (fd < 0) {
		err->code = JACO_UNAVAILABLE;
		return -JACO_UNAVAILABLE;
	}
	return probe_load_counters(&nl, probe, err) < 0 ? -(int)err->code
							: probe_send_and_wait(&nl, fd, probe, err);
}

int port_probe_run(struct probed_port *ports, size_t n, struct jaco_err *err)
{
	struct probe probe = {.ports = ports, .n_ports = JACO_MIN(n, (size_t)PORT_PROBE_MAX)};

	if (n == 0)
		return 0;
	/* tunnels last: the mesh has IPv4 even without an IPv4 uplink, but the uplink may be PPP */
	if (!probe_find_target(&probe, AF_INET, false) &&
	    !probe_find_target(&probe, AF_INET6, false) &&
	    !probe_find_target(&probe, AF_INET, true) && !probe_find_target(&probe, AF_INET6, true))
		return jaco_err_set(err, JACO_CONFLICT, "this machine has no address to test");
	probe_choose_source(&probe);
	(void)jaco_str_format(probe.device, sizeof(probe.device), "jaco-k%ld", (long)getpid());
	(void)jaco_str_format(probe.table, sizeof(probe.table), "jaco-knock-%ld", (long)getpid());
	/* The daemon, another probe or the host's firewall may change a table at any time. */
	for (int tries = 1;; tries++) {
		int rc = probe_try(&probe, err);

		if (rc != -JACO_CONFLICT || tries == TRIES_MAX)
			return rc;
		jaco_err_clear(err);
	}
}
