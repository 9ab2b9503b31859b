/* SPDX-License-Identifier: Apache-2.0
 *
 * network_members.h - reads who is in a shared network.
 *
 * Membership is stored only in the records of the deployments (network.shared), so a network exists
 * for as long as one of them names it.  /network/ has a record only after `jaco net create`. */
#pragma once

#include "libjaco/daemon/view.h"

struct network_members {
	uint64_t created;      /* store revision of its record in /network/; 0: it has none */
	const char *any;       /* one of the member deployments; NULL: there is none */
	const char *declarer;  /* the member that declares it with name:, or NULL */
	bool is_internal;      /* the declarer says internal: true */
	bool is_declarer_copy; /* no member but a copy declares it */
	bool has_ipv6;         /* some member has IPv6 in it */
};

/* The members of @name other than the deployment @except, which may be NULL.  Deployments that are
 * being deleted do not count.  Names are borrowed from @view. */
struct network_members network_members_read(const struct jaco_view *view, const char *name,
					    const char *except);

/* Does the network exist, apart from the deployment that was left out? */
bool network_members_exist(const struct network_members *members);
