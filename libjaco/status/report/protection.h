/* SPDX-License-Identifier: Apache-2.0
 *
 * protection.h - lists each piece of a deployment's data, and what a lost server costs it. */
#pragma once

#include "libjaco/model/manifest/manifest.h"
#include "libjaco/rules/copies.h"

struct jaco_protection {
	const struct jaco_manifest *manifest;
	struct jaco_copies copies; /* with the record of @manifest */
	int64_t now_ms;
	bool is_plan; /* standbys and backups count before they exist */
	bool has_storage;
	/* The result, without sizes.  It borrows from the above. */
	struct wire_protection_row *v;
	size_t n;
};

void jaco_protection_list(struct jaco_protection *p);
