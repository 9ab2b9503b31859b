/* SPDX-License-Identifier: Apache-2.0
 *
 * own_paths.h - decides which paths of a node a token without --allow-privileged may keep mounting.
 *
 * They are the deployment's own data, such as ./data, which an administrator has applied. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* For jaco_cluster_facts.own_paths.  It depends on both manifests of @apply. */
struct jaco_pairs own_paths_list(const struct apply *apply);
