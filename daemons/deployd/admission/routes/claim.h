/* SPDX-License-Identifier: Apache-2.0
 *
 * claim.h - writes the routes and published ports of a deployment.
 *
 * The transaction compares each of them, so two applies that race for one port cannot both win. */
#pragma once

#include "daemons/deployd/admission/apply.h"
#include "libjaco/api/api_facts.h"
#include "libjaco/api/draft.h"
#include "libjaco/model/manifest/manifest.h"

/* Write the routes and ports of @apply, and delete those that @deployment no longer has. */
void claim_ingress(struct draft *txn, const struct apply *apply,
		   const struct wire_deployment *deployment);

/* Delete the routes and ports of @deployment whose keys are not in @keep. */
void claim_release(struct draft *txn, const struct api_facts *facts, const char *deployment,
		   const struct wire_strs *keep);
