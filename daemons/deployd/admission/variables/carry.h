/* SPDX-License-Identifier: Apache-2.0
 *
 * carry.h - finds which uses of variables still hold in files that were copied from a revision.
 *
 * The dashboard edits such a copy, and scripts send files that are already
 * interpolated.  A use holds if its scalar is unchanged.  If it has a value that was set, it also
 * holds where only that value differs, or where the mask was edited around it. */
#pragma once

#include "libjaco/rules/variables.h"

/* Return the form in which @use, of a revision with the variables @base, holds for @node; a use
 * without a path if it does not. */
struct wire_variable_use carry_use(struct jaco_values *base, const struct wire_variable_use *use,
				   const struct jaco_yaml_node *node);
