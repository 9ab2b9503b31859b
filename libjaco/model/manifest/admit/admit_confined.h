/* SPDX-License-Identifier: Apache-2.0
 *
 * admit_confined.h - the rules of reach.def that depend on the rest of the cluster.
 *
 * Internal to admission. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* Add a finding for each domain, port, address or image of @manifest that a caller with
 * facts->scope may not use. */
void jaco_admit_confined(const struct jaco_manifest *manifest,
			 const struct jaco_cluster_facts *facts, struct jaco_findings *findings);
