/* SPDX-License-Identifier: Apache-2.0
 *
 * protection.c - see protection.h. */
#include "daemons/proxyd/decide/protection.h"

#include <string.h>

#include "libjaco/base/str.h"

/* A list also depends on the deployment, whose own containers it may include. */
static bool protection_has_same_list(const struct route *a, const struct jaco_netmatch *a_nets,
				     size_t a_n, const struct route *b,
				     const struct jaco_netmatch *b_nets, size_t b_n)
{
	return a_n == b_n && (a_n == 0 || (memcmp(a_nets, b_nets, a_n * sizeof(*a_nets)) == 0 &&
					   jaco_str_eq(a->deployment, b->deployment)));
}

bool protection_covers_login(const struct route *route, const struct route *other)
{
	const struct route_auth *a = route->auth, *b = other->auth;

	if (other->n_users && other->n_users != route->n_users)
		return false;
	for (size_t i = 0; i < other->n_users; i++)
		if (!jaco_str_eq(route->users[i].name, other->users[i].name) ||
		    !jaco_str_eq(route->users[i].hash, other->users[i].hash))
			return false;
	return !route_login(other) ||
	       (route_login(route) && jaco_str_eq(a->login->service, b->login->service) &&
		a->login->port == b->login->port && jaco_str_eq(a->path, b->path) &&
		protection_has_same_list(route, a->exempt, a->n_exempt, other, b->exempt,
					 b->n_exempt));
}

bool protection_is_equal(const struct route *a, const struct route *b)
{
	return protection_covers_login(a, b) && protection_covers_login(b, a) &&
	       protection_has_same_list(a, a->allow, a->n_allow, b, b->allow, b->n_allow) &&
	       a->rate.burst == b->rate.burst && a->rate.one_us == b->rate.one_us &&
	       a->max_body == b->max_body && !a->maintenance == !b->maintenance;
}
