/* SPDX-License-Identifier: Apache-2.0
 *
 * claim.h - writes the routes and published ports of a deployment.
 *
 * The transaction compares each of them, so two applies that race for one port cannot both win. */
#pragma once

#include "daemons/raftd/request/api_facts.h"
#include "daemons/raftd/store/draft.h"
#include "libjaco/model/manifest/manifest.h"

/* Write the routes and ports of @manifest for @revision, and delete those that it no longer has. */
void claim_ingress(struct draft *txn, const struct api_facts *facts,
		   const struct jaco_manifest *manifest, uint64_t revision);

/* Delete the routes and ports of @deployment whose keys are not in @keep. */
void claim_release(struct draft *txn, const struct api_facts *facts, const char *deployment,
		   const struct wire_strs *keep);
