/* SPDX-License-Identifier: Apache-2.0
 *
 * settings.h - the keys that a node's jacod.yaml sets, as the cluster keeps them for the server
 * that replaces it.  Pure.
 *
 * Settings are YAML, with one line for each key.  A key whose value may be secret has none. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/arena.h"

/* The settings of the file @data, in at most JACO_SETTINGS_MAX bytes.  NULL: it is not YAML. */
const char *jaco_settings_list(const char *data, size_t n, struct jaco_arena *arena);

struct jaco_settings_parts {
	const char *portable; /* valid in the jacod.yaml of another machine */
	const char *bound; /* secret, or about the addresses, files or engine of the old machine */
};

/* Split @settings, which come from another node.  With @keeps_address, the new machine has the
 * old public address. */
struct jaco_settings_parts jaco_settings_split(const char *settings, bool keeps_address,
					       struct jaco_arena *arena);
