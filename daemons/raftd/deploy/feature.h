/* SPDX-License-Identifier: Apache-2.0
 *
 * feature.h - the feature gate, for a handler that needs no other facts. */
#pragma once

#include "daemons/raftd/admission/feature_gate.h"

/* Errors: those of api_facts_read() and feature_gate_require(). */
static inline int feature_require(struct raftd *raftd, struct jaco_arena *arena,
				  enum jaco_feature feature, struct jaco_err *err)
{
	const struct api_facts *facts = api_facts_read(raftd, "", arena, err);

	return facts ? feature_gate_require(facts, feature, err) : jaco_err_pass(err);
}
