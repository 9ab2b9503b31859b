/* SPDX-License-Identifier: Apache-2.0
 *
 * report_net.h - the network as the records tell it: paths, scopes, what is open.  Pure over a
 * view. */
#pragma once

#include "libjaco/base/arena.h"
#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

#define REPORT_LOSSY_PERMILLE 50 /* two of twenty probes: one may be bad luck */

/* Every ordered pair of members, by sender.  What arrives is known to the receiver: the verdict of
 * n2 -> n5 is what n5 says, round trip and loss are what n2 measures. */
struct wire_mesh_row *report_mesh(const struct jaco_view *view, struct jaco_arena *arena,
				  size_t *out_n);

/* Every network with a subnet, by deployment and name; then the members of shared networks that
 * have no subnet, and those of the networks @created that have no members. */
struct wire_scope_row *report_scopes(const struct jaco_view *view, const struct wire_strs *created,
				     struct jaco_arena *arena, size_t *out_n);

/* What can be reached from outside the containers, by node, then kind. */
struct wire_exposure_row *report_exposure(const struct jaco_view *view, struct jaco_arena *arena,
					  size_t *out_n);

/* One address a name stands for. */
struct report_end {
	const char *address;                        /* of a container, IPv4 */
	const char *address6;                       /* of a container; NULL: it has none */
	const char *replica, *deployment, *network; /* NULL: not a container */
	const char *shared;                         /* the shared network of @network, or NULL */
};

/* What @text names: an address, a replica, or the replicas of DEPLOYMENT/SERVICE.
 * Errors: VALIDATION_FAILED - nothing of that name has an address. */
int report_ends(const struct jaco_view *view, const char *text, struct jaco_arena *arena,
		struct report_end **out, size_t *out_n, struct jaco_err *err);

/* Would @from, one of the @n_froms ends @froms, connect to @to, one of @tos?  Containers that have
 * a network in common use their addresses in it. */
bool report_is_likely(const struct report_end *from, const struct report_end *froms, size_t n_froms,
		      const struct report_end *to, const struct report_end *tos, size_t n_tos);
