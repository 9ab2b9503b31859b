/* SPDX-License-Identifier: Apache-2.0
 *
 * placement.h - which node takes a replica, and why the others do not.
 *
 * Pure.  A `struct placement_load` per node, in the order of world->nodes, counts what the plan has
 * placed so far; the caller keeps it current with placement_add and placement_remove. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/schedd/world/world.h"
#include "libjaco/base/arena.h"

/* runtimed can list 8,192 containers, which must include those of rollouts and commands. */
#define PLACEMENT_REPLICAS_MAX 8000

/* X(NAME, word in the record of a replica, words after "N nodes ") */
#define PLACEMENT_RULES(X)                                                                         \
	X(UNREACHABLE, "unreachable", "unreachable")                                               \
	X(ISOLATION, "isolation", "without isolation")                                             \
	X(ENGINE, "engine", "without engine")                                                      \
	X(DISK, "disk", "with a full disk")                                                        \
	X(DRAINING, "draining", "draining")                                                        \
	X(CORDONED, "cordoned", "cordoned")                                                        \
	X(HOSTS, "hosts", "not listed")                                                            \
	X(CONSTRAINT, "constraint", "excluded by a constraint")                                    \
	X(PLATFORM, "platform", "of another platform")                                             \
	X(NEEDS, "needs", "without something that it needs")                                       \
	X(RESERVATION, "reservation", "without enough unreserved cpu or memory")                   \
	X(OWNER, "network_owner", "without the service whose network it shares")                   \
	X(DATA, "data", "without its data")                                                        \
	X(MAX_PER_NODE, "max_per_node", "at max_replicas_per_node")                                \
	X(CROWDED, "crowded", "with 8,000 replicas")                                               \
	X(HOST_PORT, "host_port", "with the host port taken")

enum placement_rule {
#define X(name, word, text) PLACEMENT_##name,
	PLACEMENT_RULES(X)
#undef X
	PLACEMENT_N_RULES
};

struct placement_load {
	unsigned n_replicas;   /* of all services */
	unsigned n_of_service; /* of the service being planned */
	unsigned n_of_peers;   /* of services that are members of one cluster with it */
	uint64_t cpu_milli, memory_bytes; /* reserved */
	uint64_t overload;                /* all bits of an overloaded node; else 0 */
};

struct placement_port {
	size_t node;
	const char *port;
};

enum placement_data { DATA_ANYWHERE, DATA_LEFT, DATA_SHARED, DATA_PREFERRED }; /* data.h */

struct placement_user {
	size_t node;
	const struct world_service *service;
	bool is_pinned; /* hosts: says where, and so not for others */
	bool is_done;   /* its writer has completed */
};

/* Services of a deployment with data and the same image, such as mq1, mq2 and mq3: as compose files
 * have the members of a cluster, which is lost with the node that has most of them. */
struct placement_member {
	size_t node;
	const struct world_service *service;
};

struct placement {
	const struct world *world;
	struct jaco_arena *arena;
	struct placement_load *loads;  /* one per node */
	uint64_t *name_hash;           /* one per node */
	struct placement_port *ports;  /* host ports taken */
	size_t n_ports, cap_ports;
	struct placement_user *shared; /* by services that are placed */
	size_t n_shared, cap_shared;
	struct placement_member *members;
	size_t n_members, cap_members;
	/* of the service being planned */
	const struct world_service *service;
	const struct world_replica *replicas;
	size_t n_replicas;
	bool is_prepared;
	bool has_read_others;         /* an answer depended on the replicas of other deployments */
	bool has_read_counts;         /* or only on how many of them each node has */
	size_t n_homes;               /* nodes with replicas of it */
	uint64_t overload;            /* added to the rank of overloaded nodes */
	enum placement_rule *verdict; /* static rules, per node; N_RULES: eligible so far */
	bool *has_owner;              /* of the network that the service shares, per node */
	size_t n_owners;              /* such nodes */
	enum placement_data data;     /* the rule for the next replica */
	bool *has_data;               /* the nodes that it names, unless ANYWHERE */
	bool has_holders;             /* the table of data names a node that it may use */
};

/* How many nodes each rule rejected; each node counts once, for the first rule. */
struct placement_reasons {
	unsigned rejected[PLACEMENT_N_RULES];
};

#define PLACEMENT_NONE ((size_t)-1)

/* Everything that is placed in @world counts as load.  Memory from @arena. */
void placement_init(struct placement *p, const struct world *world, struct jaco_arena *arena);

/* Turn to @service, whose @replicas stand where they say. */
void placement_begin(struct placement *p, const struct world_service *service,
		     const struct world_replica *replicas, size_t n);

/* Place the current service, a guest, on @host instead of the node of its owner. */
void placement_set_owner(struct placement *p, const char *host);

/* Node index for replica @index of the current service, or PLACEMENT_NONE and @out_reasons. */
size_t placement_choose(struct placement *p, uint64_t index, struct placement_reasons *out_reasons);

/* Has the service whose network the current one shares left @node for another? */
bool placement_is_left(const struct placement *p, const struct world_node *node);

/* Of the nodes that the current service could go to but for one rule, the one whose rule comes
 * first: what broke before what a person decided, and that before what was written.  NULL: none. */
const struct world_node *placement_nearest(struct placement *p, enum placement_rule *out_rule);

/* If each node that the current service may use lacks a need: one of those.  Else NULL. */
const char *placement_find_lack(struct placement *p);

/* The first constraint that @node does not meet, or NULL. */
const char *placement_unmet(const struct placement *p, const struct world_node *node);

/* Does the data of the current service say where its next replica goes? */
bool placement_finds_data(struct placement *p);

/* Is @node eligible for one more replica of the current service? */
bool placement_is_eligible(struct placement *p, size_t node);

/* A replica of the current service goes to or leaves @node. */
void placement_add(struct placement *p, size_t node);
void placement_remove(struct placement *p, size_t node);

/* "cordoned" */
const char *placement_rule_word(enum placement_rule rule);

/* "3 nodes: 1 cordoned, 2 excluded by a constraint"; memory from the arena. */
const char *placement_explain(const struct placement *p, const struct placement_reasons *reasons);
