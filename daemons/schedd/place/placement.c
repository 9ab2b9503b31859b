/* SPDX-License-Identifier: Apache-2.0
 *
 * Rules that do not depend on what the pass has placed are judged once per service; only load is
 * looked at per replica.  So placing 20,000 replicas on 1,000 nodes is 20 million integer compares,
 * not 20 million constraint evaluations.  Ties fall to rendezvous hashing (highest random weight,
 * Thaler and Ravishankar 1998): the same choice on any node, little movement when nodes change. */
#include "daemons/schedd/place/placement.h"

#include <string.h>

#include "daemons/schedd/place/constraint.h"
#include "daemons/schedd/place/data.h"
#include "libjaco/base/assert.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/hash.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/service.h"

static uint64_t hash_text(uint64_t h, const char *text)
{
	/* 0xff ends the field: "ab","c" is not "a","bc" */
	return jaco_hash(jaco_hash_text(h, text), &(uint8_t){0xff}, 1);
}

/* The finaliser of MurmurHash3, 64 bit: in the innermost loop of placement. */
static inline uint64_t mix(uint64_t a, uint64_t b)
{
	uint64_t h = a ^ b * 0x9e3779b97f4a7c15ull;

	h = (h ^ h >> 33) * 0xff51afd7ed558ccdull;
	h = (h ^ h >> 33) * 0xc4ceb9fe1a85ec53ull;
	return h ^ h >> 33;
}

static size_t index_of(const struct placement *p, const char *host)
{
	const struct world_node *node = host[0] ? world_node(p->world, host) : NULL;

	return node ? (size_t)(node - p->world->nodes) : PLACEMENT_NONE;
}

static void take_ports(struct placement *p, const struct world_service *service, size_t node)
{
	for (size_t i = 0; i < service->n_host_ports; i++) {
		p->ports = jaco_arena_grow(p->arena, p->ports, &p->cap_ports, p->n_ports + 1,
					   sizeof(*p->ports));
		p->ports[p->n_ports++] = (struct placement_port){node, service->host_ports[i]};
	}
}

static void drop_ports(struct placement *p, const struct world_service *service, size_t node)
{
	for (size_t i = 0; i < service->n_host_ports; i++)
		for (size_t j = 0; j < p->n_ports; j++)
			if (p->ports[j].node == node &&
			    strcmp(p->ports[j].port, service->host_ports[i]) == 0) {
				p->ports[j] = p->ports[--p->n_ports];
				break;
			}
}

static bool may_be_member(const struct world_service *service)
{
	return service->is_stateful && service->image && service->image[0] && !service->job;
}

static bool is_peer(const struct world_service *a, const struct world_service *b)
{
	return strcmp(a->image, b->image) == 0 && strcmp(a->deployment, b->deployment) == 0 &&
	       strcmp(a->name, b->name) != 0;
}

static void member_add(struct placement *p, const struct world_service *service, size_t node)
{
	if (!may_be_member(service))
		return;
	p->members = jaco_arena_grow(p->arena, p->members, &p->cap_members, p->n_members + 1,
				     sizeof(*p->members));
	p->members[p->n_members++] = (struct placement_member){node, service};
}

static void member_drop(struct placement *p, const struct world_service *service, size_t node)
{
	for (size_t i = 0; i < p->n_members; i++)
		if (p->members[i].node == node && p->members[i].service == service) {
			p->members[i] = p->members[--p->n_members];
			return;
		}
}

static void count_peers(struct placement *p)
{
	if (!may_be_member(p->service))
		return;
	for (size_t i = 0; i < p->n_members; i++)
		if (is_peer(p->members[i].service, p->service))
			p->loads[p->members[i].node].n_of_peers++;
}

static void load_add(struct placement *p, const struct world_service *service, size_t node)
{
	struct placement_load *load = &p->loads[node];

	load->n_replicas++;
	if (!service)
		return;
	load->cpu_milli += service->cpu_milli;
	load->memory_bytes += service->memory_bytes;
	take_ports(p, service, node);
	data_add(p, service, node, false);
	member_add(p, service, node);
}

void placement_init(struct placement *p, const struct world *world, struct jaco_arena *arena)
{
	size_t n = world->n_nodes;
	const struct world_service *service = NULL;

	*p = (struct placement){.world = world, .arena = arena};
	p->loads = jaco_arena_alloc_n(arena, n + 1, sizeof(*p->loads));
	p->name_hash = jaco_arena_alloc_n(arena, n + 1, sizeof(*p->name_hash));
	p->verdict = jaco_arena_alloc_n(arena, n + 1, sizeof(*p->verdict));
	p->has_data = jaco_arena_alloc_n(arena, n + 1, sizeof(*p->has_data));
	p->has_owner = jaco_arena_alloc_n(arena, n + 1, sizeof(*p->has_owner));
	for (size_t i = 0; i < n; i++) {
		p->name_hash[i] = hash_text(JACO_HASH_START, world->nodes[i].name);
		p->loads[i].n_replicas = world->nodes[i].n_unplanned;
	}
	for (size_t i = 0; i < world->n_replicas; i++) {
		const struct world_replica *replica = &world->replicas[i];
		size_t node = index_of(p, replica->now.host);

		if (!service || strcmp(service->name, replica->service) != 0 ||
		    strcmp(service->deployment, replica->deployment) != 0)
			service = world_service(world, replica->deployment, replica->service);
		if (node == PLACEMENT_NONE)
			continue;
		load_add(p, replica->is_done ? NULL : service, node);
		if (replica->is_done && service && service->is_stateful)
			data_add(p, service, node, true);
	}
}

/* A backup or drill that is tied to its data also runs on a node that accepts nothing new. */
static bool follows_data(const struct world_service *service)
{
	return service->job &&
	       (service->job->is_backup || jaco_str_starts(service->name, JACO_DRILL_JOB)) &&
	       (service->n_volumes > 0 || (service->network_of && service->network_of[0]));
}

/* Once its data is on @node, @service can run nowhere else, whatever a cordon or drain says. */
static bool placement_follows_switch(const struct world *world, const struct world_service *service,
				     const struct world_node *node)
{
	for (size_t i = 0; i < world->n_operations && !node->is_absent; i++) {
		const struct world_operation *one = &world->operations[i];
		bool is_arriving =
			one->phase == JACO_PHASE_WATCH && !jaco_str_eq(one->from_node, one->node);

		if (one->switched && (one->source == JACO_SOURCE_STANDBY || is_arriving) &&
		    !one->is_orphan && jaco_str_eq(one->node, node->name) &&
		    (world_is_user(one, service->deployment, service->name) ||
		     (service->network_of &&
		      world_is_user(one, service->deployment, service->network_of))))
			return true;
	}
	return false;
}

static enum placement_rule judge_state(const struct world *world,
				       const struct world_service *service,
				       const struct world_node *node)
{
	if (constraint_find_lack(service, node->name))
		return PLACEMENT_NEEDS;
	if (!node->is_reachable)
		return PLACEMENT_UNREACHABLE;
	if (!node->has_isolation)
		return PLACEMENT_ISOLATION;
	if (!node->has_engine)
		return PLACEMENT_ENGINE;
	if (node->is_full)
		return PLACEMENT_DISK;
	if (node->intent == JACO_NODE_INTENT_ACTIVE || follows_data(service) ||
	    placement_follows_switch(world, service, node))
		return PLACEMENT_N_RULES;
	return node->intent == JACO_NODE_INTENT_DRAINING ? PLACEMENT_DRAINING : PLACEMENT_CORDONED;
}

static void add_owner(struct placement *p, const char *host)
{
	size_t node = index_of(p, host);

	if (node == PLACEMENT_NONE || p->has_owner[node])
		return;
	p->has_owner[node] = true;
	p->n_owners++;
}

/* A guest of a network is where its owner is. */
static void find_owners(struct placement *p)
{
	const struct world_service *service = p->service;
	const struct world_replica *owners;
	size_t n;

	p->n_owners = 0;
	if (!service->network_of || !service->network_of[0])
		return;
	memset(p->has_owner, 0, p->world->n_nodes * sizeof(*p->has_owner));
	owners = world_replicas(p->world, service->deployment, service->network_of, &n);
	for (size_t i = 0; i < n; i++) {
		if (owners[i].phase == WORLD_LEAVING)
			continue;
		add_owner(p, owners[i].now.host);
		if (world_has_old_container(&owners[i]))
			add_owner(p, owners[i].old.host);
	}
}

void placement_set_owner(struct placement *p, const char *host)
{
	memset(p->has_owner, 0, p->world->n_nodes * sizeof(*p->has_owner));
	p->n_owners = 0;
	add_owner(p, host);
}

bool placement_is_left(const struct placement *p, const struct world_node *node)
{
	return p->n_owners && !p->has_owner[node - p->world->nodes];
}

void placement_begin(struct placement *p, const struct world_service *service,
		     const struct world_replica *replicas, size_t n)
{
	p->service = service;
	p->replicas = replicas;
	p->n_replicas = n;
	p->is_prepared = false;
	find_owners(p);
}

/* Added to the rank of overloaded nodes, to try them last.  A slow node is better than all replicas
 * on one node, so these are spread first: replicas with data, which cannot move later, and the
 * second replica of a service, since nothing moves it when the load has gone. */
static uint64_t overload_of(const struct placement *p)
{
	bool is_spread = p->service->is_stateful || p->n_homes == 1;

	return 1ull << (is_spread && p->service->placement != JACO_PLACE_PACK ? 31 : 63);
}

static void count_own(struct placement *p, size_t node)
{
	if (p->loads[node].n_of_service++ == 0)
		p->n_homes++;
}

/* Judging every node is put off until somebody must be placed: mostly nobody must. */
static void prepare(struct placement *p)
{
	if (p->is_prepared)
		return;
	p->is_prepared = true;
	p->has_read_others |= p->service->cpu_milli || p->service->memory_bytes ||
			      p->service->n_host_ports || p->service->shares_data;
	p->n_homes = 0;
	for (size_t i = 0; i < p->world->n_nodes; i++) {
		const struct world_node *node = &p->world->nodes[i];

		p->loads[i].n_of_service = p->loads[i].n_of_peers = 0;
		p->loads[i].overload = node->is_overloaded ? UINT64_MAX : 0;
		p->verdict[i] = constraint_check(p->service, node);
		if (p->verdict[i] == PLACEMENT_N_RULES)
			p->verdict[i] = judge_state(p->world, p->service, node);
	}
	for (size_t i = 0; i < p->n_replicas; i++) {
		size_t node = index_of(p, p->replicas[i].now.host);

		if (node != PLACEMENT_NONE)
			count_own(p, node);
	}
	count_peers(p);
	data_select(p);
}

/* One port at two addresses is two; at all addresses it is every one of them. */
static bool is_same_port(const char *a, const char *b)
{
	size_t n = strcspn(a, "@");

	if (n != strcspn(b, "@") || strncmp(a, b, n) != 0)
		return false;
	return a[n] == '\0' || b[n] == '\0' || strcmp(a + n, b + n) == 0;
}

static bool is_port_taken(const struct placement *p, size_t node)
{
	for (size_t i = 0; i < p->service->n_host_ports; i++)
		for (size_t j = 0; j < p->n_ports; j++)
			if (p->ports[j].node == node &&
			    is_same_port(p->ports[j].port, p->service->host_ports[i]))
				return true;
	return false;
}

/* How many replicas of the service one node may hold; 0: no bound. */
static unsigned bound_per_node(const struct world_service *service)
{
	unsigned bound = service->max_per_node, own = 0;

	if (service->placement == JACO_PLACE_GLOBAL)
		own = 1;
	else if (service->placement == JACO_PLACE_HOSTS)
		own = service->per_host ? service->per_host : 1;
	if (bound && own)
		return JACO_MIN(bound, own);
	return bound ? bound : own;
}

static enum placement_rule judge_load(const struct placement *p, size_t i)
{
	const struct world_service *service = p->service;
	const struct world_node *node = &p->world->nodes[i];
	const struct placement_load *load = &p->loads[i];
	unsigned bound = bound_per_node(service);

	if (service->network_of && service->network_of[0] && (!p->n_owners || !p->has_owner[i]))
		return PLACEMENT_OWNER;
	if (!data_allows(p, i))
		return PLACEMENT_DATA;
	if (bound && load->n_of_service >= bound)
		return PLACEMENT_MAX_PER_NODE;
	if (load->n_replicas >= PLACEMENT_REPLICAS_MAX)
		return PLACEMENT_CROWDED;
	if (service->cpu_milli && node->cpu_milli &&
	    load->cpu_milli + service->cpu_milli > node->cpu_milli)
		return PLACEMENT_RESERVATION;
	if (service->memory_bytes && node->memory_bytes &&
	    load->memory_bytes + service->memory_bytes > node->memory_bytes)
		return PLACEMENT_RESERVATION;
	if (service->n_host_ports && is_port_taken(p, i))
		return PLACEMENT_HOST_PORT;
	return PLACEMENT_N_RULES;
}

static enum placement_rule judge(const struct placement *p, size_t node)
{
	enum placement_rule rule = p->verdict[node];

	return rule == PLACEMENT_N_RULES ? judge_load(p, node) : rule;
}

bool placement_finds_data(struct placement *p)
{
	prepare(p);
	return p->data == DATA_LEFT || p->data == DATA_SHARED;
}

bool placement_is_eligible(struct placement *p, size_t node)
{
	prepare(p);
	return judge(p, node) == PLACEMENT_N_RULES;
}

/* Fullness for pack: the reserved share of the scarcer resource in 1/1000, or the replica count. */
static uint64_t fullness(const struct placement *p, size_t i)
{
	const struct world_node *node = &p->world->nodes[i];
	const struct placement_load *load = &p->loads[i];
	uint64_t cpu = node->cpu_milli ? load->cpu_milli * 1000 / node->cpu_milli : 0;
	uint64_t memory = node->memory_bytes ? load->memory_bytes / (node->memory_bytes / 1000 + 1)
					     : 0;

	if (!p->service->cpu_milli && !p->service->memory_bytes)
		return load->n_replicas;
	return JACO_MAX(cpu, memory);
}

/* What the policy compares first; smaller is better. */
static uint64_t rank(const struct placement *p, size_t i)
{
	const struct placement_load *load = &p->loads[i];
	uint64_t overload = load->overload & p->overload;

	if (p->service->placement == JACO_PLACE_PACK)
		return overload + (INT64_MAX - fullness(p, i));
	return overload + ((uint64_t)load->n_of_service << 48 | (uint64_t)load->n_of_peers << 32 |
			   load->n_replicas);
}

/* Then: by name for pack, else the rendezvous weight; smaller is better. */
static uint64_t tie_of(const struct placement *p, size_t i, uint64_t seed)
{
	return p->service->placement == JACO_PLACE_PACK ? 0 : mix(seed, p->name_hash[i]);
}

static void count_reasons(const struct placement *p, struct placement_reasons *out)
{
	memset(out, 0, sizeof(*out));
	for (size_t i = 0; i < p->world->n_nodes; i++)
		if (judge(p, i) != PLACEMENT_N_RULES)
			out->rejected[judge(p, i)]++;
}

/* The rank is looked at first, because it is one comparison and rules out most nodes. */
size_t placement_choose(struct placement *p, uint64_t index, struct placement_reasons *out_reasons)
{
	uint64_t seed = hash_text(hash_text(index, p->service->deployment), p->service->name);
	uint64_t best_rank = UINT64_MAX, best_tie = UINT64_MAX;
	size_t best = PLACEMENT_NONE;

	prepare(p);
	p->has_read_counts = true;
	p->overload = overload_of(p);
	for (size_t i = 0; i < p->world->n_nodes; i++) {
		uint64_t r = rank(p, i), t;

		if (p->verdict[i] != PLACEMENT_N_RULES || r > best_rank)
			continue;
		t = tie_of(p, i, seed);
		if ((r == best_rank && best != PLACEMENT_NONE && t >= best_tie) ||
		    judge_load(p, i) != PLACEMENT_N_RULES)
			continue;
		best = i;
		best_rank = r;
		best_tie = t;
	}
	if (best == PLACEMENT_NONE)
		count_reasons(p, out_reasons);
	return best;
}

void placement_add(struct placement *p, size_t node)
{
	JACO_ASSERT(node < p->world->n_nodes);
	prepare(p);
	load_add(p, p->service, node);
	count_own(p, node);
	data_select(p);
}

void placement_remove(struct placement *p, size_t node)
{
	struct placement_load *load = &p->loads[node];

	prepare(p);
	JACO_ASSERT(node < p->world->n_nodes && load->n_replicas && load->n_of_service);
	load->n_replicas--;
	if (--load->n_of_service == 0)
		p->n_homes--;
	load->cpu_milli -= JACO_MIN(load->cpu_milli, p->service->cpu_milli);
	load->memory_bytes -= JACO_MIN(load->memory_bytes, p->service->memory_bytes);
	drop_ports(p, p->service, node);
	member_drop(p, p->service, node);
	data_select(p);
}

const char *placement_unmet(const struct placement *p, const struct world_node *node)
{
	return constraint_unmet(p->service, node);
}

/* Would the current service go to node @i if @rule were none? */
static bool is_only_hurdle(struct placement *p, size_t i, enum placement_rule rule)
{
	struct world_node node = p->world->nodes[i];
	struct world_service service = *p->service;

	switch (rule) {
	case PLACEMENT_UNREACHABLE:
		node.is_reachable = true;
		break;
	case PLACEMENT_ISOLATION:
		node.has_isolation = true;
		break;
	case PLACEMENT_ENGINE:
		node.has_engine = true;
		break;
	case PLACEMENT_DISK:
		node.is_full = false;
		break;
	case PLACEMENT_DRAINING:
	case PLACEMENT_CORDONED:
		node.intent = JACO_NODE_INTENT_ACTIVE;
		break;
	case PLACEMENT_HOSTS:
		service.placement = JACO_PLACE_SPREAD;
		break;
	case PLACEMENT_CONSTRAINT:
		for (size_t k = 0, unmet = 0; k < service.n_constraints; k++)
			if (!constraint_holds(service.constraints[k], &node) && unmet++)
				return false;
		service.n_constraints = 0;
		service.platform = ""; /* which is one of them */
		break;
	case PLACEMENT_PLATFORM:
		service.platform = "";
		break;
	case PLACEMENT_NEEDS:
		service.n_lacks = 0;
		break;
	case PLACEMENT_RESERVATION:
	case PLACEMENT_OWNER:
	case PLACEMENT_DATA:
	case PLACEMENT_MAX_PER_NODE:
	case PLACEMENT_CROWDED:
	case PLACEMENT_HOST_PORT:
	case PLACEMENT_N_RULES:
		return true; /* the last ones judged */
	}
	return constraint_check(&service, &node) == PLACEMENT_N_RULES &&
	       judge_state(p->world, &service, &node) == PLACEMENT_N_RULES &&
	       judge_load(p, i) == PLACEMENT_N_RULES;
}

const char *placement_find_lack(struct placement *p)
{
	const char *need = NULL;

	prepare(p);
	for (size_t i = 0; i < p->world->n_nodes; i++) {
		const struct world_node *node = &p->world->nodes[i];

		if (!constraint_allows(p->service, node) || !data_allows(p, i))
			continue;
		need = constraint_find_lack(p->service, node->name);
		if (!need)
			break;
	}
	return need;
}

const struct world_node *placement_nearest(struct placement *p, enum placement_rule *out_rule)
{
	size_t best = PLACEMENT_NONE;

	prepare(p);
	*out_rule = PLACEMENT_N_RULES;
	for (size_t i = 0; i < p->world->n_nodes; i++) {
		enum placement_rule rule = judge(p, i);

		if (rule >= *out_rule || !is_only_hurdle(p, i, rule))
			continue;
		*out_rule = rule;
		best = i;
	}
	return best == PLACEMENT_NONE ? NULL : &p->world->nodes[best];
}

const char *placement_rule_word(enum placement_rule rule)
{
	static const char *const words[] = {
#define X(name, word, text) [PLACEMENT_##name] = word,
		PLACEMENT_RULES(X)
#undef X
	};

	JACO_ASSERT(rule < PLACEMENT_N_RULES);
	return words[rule];
}

const char *placement_explain(const struct placement *p, const struct placement_reasons *reasons)
{
	static const char *const words[] = {
#define X(name, word, text) [PLACEMENT_##name] = text,
		PLACEMENT_RULES(X)
#undef X
	};
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_INIT;
	const char *separator = ": ";

	jaco_buf_printf(&buf, "no eligible node of %zu", p->world->n_nodes);
	for (unsigned i = 0; i < PLACEMENT_N_RULES; i++) {
		if (!reasons->rejected[i])
			continue;
		jaco_buf_printf(&buf, "%s%u %s", separator, reasons->rejected[i], words[i]);
		separator = ", ";
	}
	return jaco_arena_strdup(p->arena, jaco_buf_str(&buf));
}
