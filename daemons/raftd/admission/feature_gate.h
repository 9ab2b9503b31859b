/* SPDX-License-Identifier: Apache-2.0
 *
 * feature_gate.h - feature gates for rolling upgrades: refuses features that a member with an older
 * version would misread.
 *
 * A member reports its feature level (libjaco/model/feature.h) when it connects, in
 * raft_hello.knows.  Until then, the level in its record (node.knows) is used.
 * The version string is ignored. */
#pragma once

#include "daemons/raftd/request/api_facts.h"
#include "libjaco/model/manifest/manifest.h"

/* The feature level of this version. */
uint32_t feature_gate_level(void);

/* Check that all members support what @manifest uses.  Features that @old, the current manifest (or
 * NULL), already uses are skipped.  Errors: UNAVAILABLE - names the nodes to upgrade first. */
int feature_gate_check(const struct api_facts *facts, const struct jaco_manifest *manifest,
		       const struct jaco_manifest *old, struct jaco_err *err);

/* The same for a request that needs @feature. */
int feature_gate_require(const struct api_facts *facts, enum jaco_feature feature,
			 struct jaco_err *err);

/* The same, where the error calls the feature @what. */
int feature_gate_require_for(const struct api_facts *facts, enum jaco_feature feature,
			     const char *what, struct jaco_err *err);

/* Does every member support @feature? */
bool feature_gate_is_open(const struct api_facts *facts, enum jaco_feature feature);

/* Does @manifest dump a database without root's login? */
bool feature_gate_uses_own_login(const struct jaco_manifest *manifest);
