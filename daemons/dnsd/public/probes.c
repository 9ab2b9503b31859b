/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/dnsd/public/probes.h"

#include <poll.h>

#include "daemons/dnsd/packet.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/sock.h"

#define PROBES_MAX     512 /* obs_edge.probes */
#define FAILING_ROUNDS 2
#define LASTING_ROUNDS 10

struct probe {
	char address[JACO_ADDR_TEXT_BYTES];
	uint32_t port;
	bool is_udp, is_wanted, was_open;
	int fd;
	unsigned n_failed, n_failed_up; /* rounds in a row; those while its node was up */
};

static bool probe_has_succeeded(const struct probe *probe)
{
	struct pollfd one = {.fd = probe->fd, .events = probe->is_udp ? POLLIN : POLLOUT};

	return poll(&one, 1, 0) == 1 && one.revents == one.events;
}

void probes_begin(struct probes *probes)
{
	for (size_t i = 0; i < probes->n; i++) {
		struct probe *probe = &probes->v[i];
		bool is_open = probe_has_succeeded(probe);

		probe->was_open |= is_open;
		probe->n_failed = is_open ? 0 : probe->n_failed + 1;
		probe->n_failed_up = is_open ? 0 : probe->n_failed_up + 1;
		probe->is_wanted = false;
		jaco_fd_close(&probe->fd);
	}
}

/* The query is for the root; a refusal proves the path as well as an answer does. */
static int probe_connect(const struct probe *probe)
{
	static const uint8_t query[] = {[5] = 1, [14] = PACKET_TYPE_SOA, [16] = PACKET_CLASS_IN};
	struct jaco_addr addr;
	bool is_pending;
	int fd;

	if (jaco_addr_parse(&addr, probe->address, (uint16_t)probe->port, NULL) < 0)
		return -1;
	if (!probe->is_udp)
		return jaco_sock_connect(&addr, &is_pending, NULL);
	fd = socket(addr.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd >= 0 && connect(fd, &addr.sa, addr.n) == 0)
		(void)send(fd, query, sizeof(query), 0);
	return fd;
}

static struct probe *probes_find_or_add(struct probes *probes, const struct wire_edge_probe *target)
{
	struct probe added = {.port = target->port, .is_udp = target->udp, .fd = -1};

	for (size_t i = 0; i < probes->n; i++)
		if (probes->v[i].port == target->port && probes->v[i].is_udp == target->udp &&
		    jaco_str_eq(probes->v[i].address, target->address))
			return &probes->v[i];
	if (probes->n == PROBES_MAX ||
	    !jaco_str_copy(added.address, sizeof(added.address), target->address))
		return NULL;
	probes->v = jaco_grow(probes->v, &probes->cap, probes->n + 1, sizeof(*probes->v));
	probes->v[probes->n] = added;
	return &probes->v[probes->n++];
}

void probes_try(struct probes *probes, struct wire_edge_probe target, bool is_up)
{
	struct probe *probe = target.port ? probes_find_or_add(probes, &target) : NULL;

	if (!probe || probe->is_wanted)
		return;
	if (!is_up)
		probe->n_failed_up = 0;
	probe->is_wanted = true;
	probe->fd = probe_connect(probe);
}

void probes_end(struct probes *probes)
{
	size_t n = 0;

	for (size_t i = 0; i < probes->n; i++)
		if (probes->v[i].is_wanted)
			probes->v[n++] = probes->v[i];
	probes->n = n;
}

void probes_report(const struct probes *probes, struct jaco_arena *arena, struct wire_obs_edge *out)
{
	out->probes.v = jaco_arena_alloc_n(arena, probes->n + 1, sizeof(*out->probes.v));
	out->probes.n = 0;
	for (size_t i = 0; i < probes->n; i++) {
		const struct probe *probe = &probes->v[i];

		if (probe->was_open || probe->n_failed >= FAILING_ROUNDS)
			out->probes.v[out->probes.n++] = (struct wire_edge_probe){
				.address = probe->address,
				.port = probe->port,
				.udp = probe->is_udp,
				.open = probe->n_failed < FAILING_ROUNDS,
				.lasting = probe->n_failed_up >= LASTING_ROUNDS};
	}
}

void probes_fini(struct probes *probes)
{
	for (size_t i = 0; i < probes->n; i++)
		jaco_fd_close(&probes->v[i].fd);
	jaco_free(probes->v);
	*probes = (struct probes){.n = 0};
}
