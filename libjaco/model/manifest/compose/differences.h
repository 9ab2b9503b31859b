/* SPDX-License-Identifier: Apache-2.0
 *
 * differences.h - finds where a deployment behaves differently than under docker compose, although
 * nothing needs to be changed.  jaco-compose(5) lists them, and test_compose_life.py
 * compares both with docker compose itself. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

/* Add one note for each difference that affects @manifest, at the first service that it affects.
 * The note's detail_value is its name in the manual, and its message begins with that name. */
void jaco_differences_add(const struct jaco_manifest *manifest, struct jaco_findings *notes);
