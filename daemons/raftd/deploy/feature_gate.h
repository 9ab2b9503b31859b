/* SPDX-License-Identifier: Apache-2.0
 *
 * feature_gate.h - feature gates for rolling upgrades: refuses features that a member with an older
 * version would misread.
 *
 * Abilities are numbered in the order of their introduction.  A member reports how many it supports
 * when it connects (raft_hello.knows).  Until then, the number in its record (node.knows) is used.
 * The version string is ignored. */
#pragma once

#include "daemons/raftd/raftd.h"
#include "libjaco/model/manifest/manifest.h"

#define ABILITY_STOP          "jaco stop"
#define ABILITY_SECRETS       "encrypted storage of secrets"
#define ABILITY_SECRET_SET    "jaco secret set"
#define ABILITY_LOGIN_COMMAND "jaco registry login --command"
#define ABILITY_PREVIEW       "preview"
#define ABILITY_VOLUMES       "recording restored and moved volumes outside the compose file"
#define ABILITY_OPERATIONS    "restoring and moving data"
#define ABILITY_RERUN         "running migrations again"
#define ABILITY_NETWORKS      "shared networks"
#define ABILITY_ANONYMOUS     "importing anonymous volumes"
#define ABILITY_DIRECTORIES   "sending and moving directories"
#define ABILITY_MANY_SERVICES "a cluster of more than 500 services"
#define ABILITY_MANY_REPLICAS "a cluster of more than 10,000 replicas"
#define ABILITY_SHARED_ENV    "secrets in a deployment with a large shared env_file"
#define ABILITY_DASHBOARD     "jaco dashboard publish"
#define ABILITY_CERT_REMOVE   "jaco cert remove"

/* The number of abilities that this version supports. */
uint32_t ability_count(void);

/* While an upgrade can still be undone, report only the abilities of the previous version, so that
 * nothing is stored that it would misread.  The store must be open. */
void ability_limit_for_trial(struct raftd *raftd);

/* Check that all members support what @manifest uses.  Features that @old, the current manifest (or
 * NULL), already uses are skipped.  Errors: UNAVAILABLE - names the nodes to upgrade first. */
int ability_check(struct raftd *raftd, struct jaco_arena *arena,
		  const struct jaco_manifest *manifest, const struct jaco_manifest *old,
		  struct jaco_err *err);

/* Like ability_check(), for a request that needs the ability named @what. */
int ability_check_request(struct raftd *raftd, struct jaco_arena *arena, const char *what,
			  struct jaco_err *err);

/* Returns 1 if every member supports the ability @what, else 0.  Errors: INTERNAL. */
int ability_is_common(struct raftd *raftd, struct jaco_arena *arena, const char *what,
		      struct jaco_err *err);

/* Does a version with @knows abilities support @what? */
bool ability_is_supported(const char *what, uint64_t knows);
