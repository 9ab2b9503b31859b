/* SPDX-License-Identifier: Apache-2.0
 *
 * rules.h - the constant rules of `table inet jaco`.
 *
 * Pure.  They depend on the prefix lengths in use, and on no subnet. */
#pragma once

#include "daemons/fwd-nft/rules/ruleset.h"

/* What differs between IPv4 and IPv6. */
struct rules_family {
	uint8_t protocol; /* NFPROTO_* */
	uint8_t source;   /* offsets in its header */
	uint8_t destination;
	uint8_t bytes;      /* of an address */
	uint8_t type;       /* RULESET_TYPE_* */
	const char *suffix; /* of its sets' names */
};

extern const struct rules_family rules_ipv4, rules_ipv6;

/* The prefix lengths in use; none: no subnet has this family. */
struct rules_lengths {
	const struct rules_family *family;
	uint8_t bits[RULESET_LENGTHS_MAX]; /* the configured one first */
	size_t n;
};

/* Append the base chains with their rules; reads only mesh and nodes6 of @input. */
void rules_add_chains(struct ruleset *ruleset, const struct rules_lengths *ipv4,
		      const struct rules_lengths *ipv6, const struct ruleset_input *input);

/* Load the address at @offset, masked to @bits unless that is all of it. */
void rules_add_address(struct ruleset_rule *rule, const struct rules_family *family, uint8_t offset,
		       uint8_t reg, uint8_t bits);

/* "port" or "port6", and "port_22" for a length other than the configured one. */
void rules_set_name(char out[static RULESET_NAME_BYTES], const char *stem,
		    const struct rules_lengths *lengths, size_t i);

/* "same_scope", or "same_scope_24_22" for source and destination of other lengths. */
void rules_pair_name(char out[static RULESET_NAME_BYTES], const struct rules_lengths *lengths,
		     size_t source, size_t destination);
