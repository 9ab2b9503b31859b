/* SPDX-License-Identifier: Apache-2.0
 *
 * rollback_values.h - prints which values a rollback returns, and what it keeps. */
#pragma once

#include "cli/command/cli.h"

/* @result may be NULL. */
void rollback_values_print(struct cli *cli, const char *deployment,
			   const struct wire_rolled_back *result);
