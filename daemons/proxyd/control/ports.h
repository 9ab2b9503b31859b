/* SPDX-License-Identifier: Apache-2.0
 *
 * ports.h - the sockets behind the listeners: at the address that is asked for, or at each one of
 * this host where the port is free.
 *
 * An IPv4 port that is asked for everywhere may be another program's at some addresses: port 53 is
 * jaco-dnsd's at the gateway of every bridge, and often systemd-resolved's at 127.0.0.53.  Then it
 * is served at all the others, which ports_follow() keeps up with.
 *
 * Belongs to the control thread; each worker has a socket of its own for every address.  What is
 * listened on already is not touched by a change.
 *
 * The sockets outlive the process (libjaco/io/keep.h), the first PORTS_KEPT_MAX of them.
 *
 * A range of ports is one listener.  Its ports are shared out over the workers, a socket each,
 * which at "::" serves IPv4 as well and is not kept; one that is another program's is left out
 * until it is free. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/proxyd/client/listen.h"
#include "daemons/proxyd/control/taken.h"
#include "libjaco/base/err.h"
#include "libjaco/daemon/sshd.h"

#define PORTS_PROBLEM_BYTES 160
#define PORTS_KEPT_MAX      2048 /* systemd/jaco-proxyd.service: FileDescriptorStoreMax */

struct worker;

/* A listener that is wanted. */
struct ports_spec {
	enum listen_kind kind;
	char address[JACO_ADDR_TEXT_BYTES]; /* "0.0.0.0:53": everywhere; "[::]:10000-20000" */
	uint64_t id;                        /* ports_id() of the two */
};

/* A listener that could not be had, or not at an address where it should. */
struct ports_problem {
	struct ports_spec spec;
	uint16_t port, last; /* the first it is about; of a range that is not served at all, both */
	bool is_partial;     /* the range is served but for that port, and perhaps others */
	bool is_kept;        /* it is free, and left to the program that has had it */
	int sys_errno; /* EADDRINUSE: port_in_use */
	char text[PORTS_PROBLEM_BYTES];
};

struct ports_entry;

struct ports {
	struct worker *workers; /* borrowed */
	unsigned n_workers;
	struct ports_entry *entries;
	size_t n_entries, cap_entries;
	struct ports_problem *problems; /* of the last ports_follow() */
	size_t n_problems, cap_problems;
	struct jaco_sshd sshd; /* as the last ports_follow() read it */
	uint64_t last_place;
	size_t n_kept;    /* sockets that the service manager keeps */
	size_t n_ranged;  /* sockets of ranges */
	struct taken taken;
	bool has_claimed; /* those of the process before that are still of use */
};

/* The stable name of a listener, which routes are found by. */
uint64_t ports_id(enum listen_kind kind, const char *address);

/* From now on @specs are wanted, and nothing else; they are copied.  ports_follow() sees to it. */
void ports_want(struct ports *ports, const struct ports_spec *specs, size_t n);

/*
 * Listen wherever it is wanted and possible, and nowhere else.  To be called again from time to
 * time: addresses come, go and become free.
 *
 * @gateways  IPv4 addresses in host byte order whose port 53 is left to jaco-dnsd
 *
 * Returns how many problems there are.
 */
size_t ports_follow(struct ports *ports, const uint32_t *gateways, size_t n_gateways);

/* The addresses listened on; borrowed until the next change.  Returns how many were stored. */
size_t ports_addresses(const struct ports *ports, const char **out, size_t cap);

/* The sockets of the socket unit that no listener uses; borrowed.  Returns how many were stored. */
size_t ports_list_unserved(const struct ports *ports, int *out, size_t cap);

/* Close the service manager's sockets, once a successor serves: it may have newer ones, and nobody
 * accepts what arrives at these. */
void ports_leave(void);

/* Forget everything; the workers' sockets are for the caller to close.  Those kept stay kept. */
void ports_fini(struct ports *ports);
