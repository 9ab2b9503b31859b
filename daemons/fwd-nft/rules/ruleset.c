/* SPDX-License-Identifier: Apache-2.0
 *
 * ruleset.c - see ruleset.h. */
#include "daemons/fwd-nft/rules/ruleset.h"

#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/assert.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

struct jaco_netmatch ruleset_net(const struct ruleset_subnet *subnet, bool is_v4)
{
	return is_v4 ? jaco_netmatch_of_cidr(subnet->cidr) : subnet->cidr6;
}

struct ruleset_set *ruleset_find_set(const struct ruleset *ruleset, const char *name)
{
	return JACO_FIND(ruleset->sets, ruleset->n_sets, .name, name);
}

struct ruleset_chain *ruleset_find_chain(const struct ruleset *ruleset, const char *name)
{
	return JACO_FIND(ruleset->chains, ruleset->n_chains, .name, name);
}

uint8_t ruleset_data_bytes(const struct ruleset_set *map)
{
	return map->field_bytes[1] ? map->field_bytes[1] : map->key_bytes;
}

uint32_t ruleset_data_type(const struct ruleset_set *map)
{
	return ruleset_data_bytes(map) == 4 ? RULESET_TYPE_IPV4 : RULESET_TYPE_IPV6;
}

struct ruleset_set *ruleset_add_set(struct ruleset *ruleset, const char *name)
{
	struct ruleset_set *set;

	set = JACO_APPEND(ruleset->sets, ruleset->n_sets, ruleset->sets_cap);
	*set = (struct ruleset_set){.elems = NULL};
	(void)jaco_str_copy(set->name, sizeof(set->name),
			    name); /* cut names differ from ours too */
	return set;
}

struct ruleset_chain *ruleset_add_chain(struct ruleset *ruleset, const char *name)
{
	struct ruleset_chain *chain;

	chain = JACO_APPEND(ruleset->chains, ruleset->n_chains, ruleset->chains_cap);
	*chain = (struct ruleset_chain){.rules = NULL};
	(void)jaco_str_copy(chain->name, sizeof(chain->name), name);
	return chain;
}

struct ruleset_rule *ruleset_add_rule(struct ruleset_chain *chain)
{
	chain->rules = jaco_grow(chain->rules, &chain->cap, chain->n_rules + 1,
				 sizeof(chain->rules[0]));
	chain->rules[chain->n_rules] = (struct ruleset_rule){.n_exprs = 0};
	return &chain->rules[chain->n_rules++];
}

struct ruleset_chain *ruleset_add_base(struct ruleset *ruleset, const char *name, const char *type,
				       uint32_t hook, int32_t priority)
{
	struct ruleset_chain *chain = ruleset_add_chain(ruleset, name);

	(void)jaco_str_copy(chain->type, sizeof(chain->type), type);
	chain->hook = hook;
	chain->priority = priority;
	chain->policy = NF_ACCEPT;
	return chain;
}

struct ruleset_expr *ruleset_add_expr(struct ruleset_rule *rule, enum ruleset_op op, uint32_t key,
				      uint8_t len)
{
	JACO_ASSERT(rule->n_exprs < RULESET_EXPRS_MAX);
	rule->exprs[rule->n_exprs] = (struct ruleset_expr){.op = op, .key = key, .len = len};
	return &rule->exprs[rule->n_exprs++];
}

void ruleset_add_match(struct ruleset_rule *rule, enum ruleset_op op, uint32_t key,
		       const void *data, uint8_t n)
{
	ruleset_add_expr(rule, op, key, n);
	memcpy(ruleset_add_expr(rule, RULESET_CMP, 0, n)->data, data, n);
}

uint64_t ruleset_packets(const struct ruleset_rule *rule)
{
	uint64_t n = 0;

	for (size_t i = 0; i < rule->n_exprs; i++)
		if (rule->exprs[i].op == RULESET_COUNTER)
			n += rule->exprs[i].packets;
	return n;
}

struct ruleset_elem *ruleset_add_elem(struct ruleset_set *set)
{
	set->elems = jaco_grow(set->elems, &set->cap, set->n_elems + 1, sizeof(set->elems[0]));
	set->elems[set->n_elems] = (struct ruleset_elem){.is_end = false};
	return &set->elems[set->n_elems++];
}

int ruleset_elem_cmp(const struct ruleset_elem *a, const struct ruleset_elem *b)
{
	int order = memcmp(a->key, b->key, sizeof(a->key));

	return order ? order : (int)b->is_end - (int)a->is_end;
}

static int elem_cmp_void(const void *a, const void *b)
{
	return ruleset_elem_cmp(a, b);
}

void ruleset_sort_elems(struct ruleset_set *set)
{
	for (size_t i = 1; i < set->n_elems; i++) {
		if (ruleset_elem_cmp(&set->elems[i - 1], &set->elems[i]) <= 0)
			continue;
		qsort(set->elems, set->n_elems, sizeof(set->elems[0]), elem_cmp_void);
		return;
	}
}

const struct ruleset_elem *ruleset_find_elem(const struct ruleset_set *set, const uint8_t *key,
					     size_t key_bytes)
{
	struct ruleset_elem want = {.is_end = false};

	JACO_ASSERT(key_bytes <= sizeof(want.key));
	memcpy(want.key, key, key_bytes);
	if (set->n_elems == 0)
		return NULL;
	return bsearch(&want, set->elems, set->n_elems, sizeof(want), elem_cmp_void);
}

void ruleset_fini(struct ruleset *ruleset)
{
	if (!ruleset)
		return;
	for (size_t i = 0; i < ruleset->n_sets; i++)
		jaco_free(ruleset->sets[i].elems);
	for (size_t i = 0; i < ruleset->n_chains; i++)
		jaco_free(ruleset->chains[i].rules);
	jaco_free(ruleset->sets);
	jaco_free(ruleset->chains);
	jaco_arena_fini(&ruleset->arena);
	*ruleset = RULESET_INIT;
}
