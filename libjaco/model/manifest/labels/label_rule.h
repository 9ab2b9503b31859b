/* SPDX-License-Identifier: Apache-2.0
 *
 * label_rule.h - parses a Traefik rule into domains and paths.
 *
 * Internal to label_*.c. */
#pragma once

#include <stdbool.h>

#include "libjaco/base/arena.h"

#define LABEL_RULE_PARTS_MAX 64

/* "Host(`a`) && (PathPrefix(`/b`) || PathPrefix(`/c`))" has two parts: a/b and a/c. */
struct label_rule {
	struct label_rule_part {
		const char *host, *path; /* NULL: any */
		const char *client;      /* the address or network of ClientIP; NULL: any */
		bool is_narrower;        /* it has a pattern, a negation or another matcher too */
	} parts[LABEL_RULE_PARTS_MAX];
	size_t n;
};

/* The parts cover every request that the rule matches, even if it cannot be parsed. */
void label_rule_parse(const char *text, struct jaco_arena *arena, struct label_rule *out);
