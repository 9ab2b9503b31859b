/* SPDX-License-Identifier: Apache-2.0
 *
 * exposure.h - refuses a rule that clients could get past, and says in the plan where rules hold.
 * rules/ways.h has the ways that both look at. */
#pragma once

#include "daemons/deployd/admission/plan/plan_rows.h"

/* Set @apply->ways to those after @change, and check a user's files against them.
 * Errors: VALIDATION_FAILED, CONFLICT. */
int exposure_check(struct apply *apply, struct jaco_ways_change change, struct jaco_err *err);

/* Add a row for each rule that spreads to other routes than before. */
void exposure_list_changes(const struct apply *apply, struct plan_rows *rows);

/* Does the port with the @name of a plan's row stay closed? */
bool exposure_is_closed(const struct jaco_ways *ways, const char *name, struct jaco_arena *arena);

/* Would a password, or else maintenance, close every way to the routes of @record?
 * @is_confirmed: the host's firewall closes the ports of the host's network.
 * Errors: CONFLICT - names the way, and how to close it. */
int exposure_check_override(const struct api_facts *facts, const struct wire_deployment *record,
			    bool is_password, bool is_confirmed, struct jaco_err *err);
