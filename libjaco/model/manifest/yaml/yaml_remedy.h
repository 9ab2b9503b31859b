/* SPDX-License-Identifier: Apache-2.0
 *
 * yaml_remedy.h - suggests fixes for YAML syntax errors.
 *
 * Internal to the YAML reader.  Pure. */
#pragma once

#include <stddef.h>

/* Returns a fix for libyaml's error message @problem at character @index of @data, or NULL if none
 * is known. */
const char *jaco_yaml_remedy(const char *problem, const char *data, size_t n, size_t index);

/* Returns the first git conflict marker, or NULL. */
const char *jaco_yaml_find_conflict(const char *data, size_t n);
