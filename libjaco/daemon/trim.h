/* SPDX-License-Identifier: Apache-2.0
 *
 * trim.h - reduces records to what the daemons that carry traffic read (view.h). */
#pragma once

#include "libjaco/daemon/view.h"
#include "libjaco/wire/wire.h"

/* Keep its phase, and where each generation is to run or drain. */
enum jaco_view_need jaco_trim_replica(struct wire_replica *replica);

/* Keep the state, health and addresses of each generation. */
enum jaco_view_need jaco_trim_observed(struct wire_obs_replica *replica);

/* Keep its networks, and how each service is attached to them. */
enum jaco_view_need jaco_trim_deployment(struct wire_deployment *deployment);
