/* SPDX-License-Identifier: Apache-2.0
 *
 * clients.c - maintains the table, routes and routing rules for transparent connections. */
#include "daemons/fwd-nft/kernel/clients.h"

#include <errno.h>
#include <linux/netfilter.h>

#include "daemons/fwd-nft/kernel/batch.h"
#include "daemons/fwd-nft/kernel/readback.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/route.h"

#define LOOPBACK      1 /* interface index of lo in every network namespace */
#define RULE_EXPRS    6 /* expressions in each rule of batch_add_clients() */
#define CLIENTS_CHAIN "prerouting"

/* --- the table --- */

static int clients_read_table(struct jaco_netlink *nl, const char *mesh, bool *out_exists,
			      bool *out_right, struct jaco_err *err)
{
	struct ruleset_chain chain = {.name = CLIENTS_CHAIN};
	int rc = readback_chain(nl, NFPROTO_INET, CLIENTS_TABLE, &chain, out_exists, err);

	*out_right = *out_exists && chain.n_rules == 2 && chain.rules[0].n_exprs == RULE_EXPRS &&
		     jaco_str_eq(chain.rules[0].comment, BATCH_CLIENTS_COMMENT) &&
		     chain.rules[1].n_exprs == RULE_EXPRS &&
		     jaco_str_eq(chain.rules[1].comment, mesh);
	jaco_free(chain.rules);
	return rc;
}

static int clients_sync_table(struct jaco_netlink *nl, const char *mesh, struct jaco_err *err)
{
	jaco_auto(batch) struct batch batch = BATCH_INIT;
	bool is_wanted = mesh != NULL, exists = false, is_right = false;

	if (clients_read_table(nl, mesh, &exists, &is_right, err) < 0)
		return -(int)err->code;
	if (is_wanted ? is_right : !exists)
		return 0;
	batch_begin(&batch, nl);
	batch_add_clients(&batch, CLIENTS_TABLE, CLIENTS_CHAIN, is_wanted ? CLIENTS_MARK : 0, mesh);
	return batch_send(&batch, nl, err);
}

/* --- policy routing --- */

/* "local default dev lo" delivers every address locally; the rule selects it for marked packets.
 * Removing them also succeeds on a kernel without IPv6. */
static int clients_sync_routing(uint8_t family, bool is_wanted, struct jaco_err *err)
{
	struct jaco_route_rule rule = {family, CLIENTS_MARK, CLIENTS_PRIORITY, CLIENTS_MARK};
	struct jaco_route route = {.iface = LOOPBACK, .table = CLIENTS_MARK, .is_local = true};

	if (family == AF_INET)
		route.to = jaco_netmatch_of_cidr((struct jaco_cidr){.bits = 0});
	if ((jaco_route_change(&route, is_wanted) < 0 ||
	     jaco_route_change_rule(&rule, is_wanted) < 0) &&
	    (is_wanted || errno != EOPNOTSUPP))
		return jaco_err_errno(err, "policy routing");
	return 0;
}

int clients_assert(struct jaco_netlink *nl, const char *mesh, bool has_ipv6, struct jaco_err *err)
{
	bool is_wanted = mesh != NULL;

	if (clients_sync_table(nl, mesh, err) < 0 ||
	    clients_sync_routing(AF_INET, is_wanted, err) < 0 ||
	    clients_sync_routing(AF_INET6, is_wanted && has_ipv6, err) < 0)
		return jaco_err_wrap(err, "clients' addresses");
	return 0;
}
