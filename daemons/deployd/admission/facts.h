/* SPDX-License-Identifier: Apache-2.0
 *
 * facts.h - what only the cluster knows about a manifest: members, owners of ports and routes,
 * totals, the caller's rights. */
#pragma once

#include "libjaco/api/api_facts.h"
#include "libjaco/model/manifest/manifest.h"
#include "libjaco/wire/rpc.h"

/* Fill @out_facts for an apply of @deployment by @call.  They borrow from @all. */
void facts_gather(const struct api_facts *all, const struct jaco_call *call, const char *deployment,
		  struct jaco_cluster_facts *out_facts);
