/* SPDX-License-Identifier: Apache-2.0
 *
 * input.h - from the view to the pure half: which subnets, members and local addresses there are.
 *
 * Pure: reads the view, allocates in an arena. */
#pragma once

#include "daemons/fwd-nft/rules/ruleset.h"
#include "libjaco/base/digest.h"
#include "libjaco/daemon/config.h"
#include "libjaco/daemon/view.h"

/* Everything the firewall follows. */
extern const char *const input_topics[];

/* For the view: only the networks of deployments matter, the addresses of replicas on this host,
 * and that a route exists. */
jaco_view_trim_fn input_trim;

/* Inputs with equal digests give equal rules. */
void input_digest(const struct ruleset_input *input, uint8_t out[static JACO_SHA256_BYTES]);

struct input {
	struct ruleset_input ruleset;
	struct jaco_netmatch_ip *addresses; /* of this host's containers, sorted, each once */
	size_t n_addresses;
	struct jaco_netmatch_ip *gone; /* redirected, and no container has them; sorted */
	size_t n_gone;
	struct jaco_netmatch_ip *lost; /* of containers that were lost with another node; sorted */
	size_t n_lost;
	size_t n_local;      /* subnets of this host */
	bool crosses_bridges; /* a shared network or a redirect sends packets between two of them */
};

/* Everything in *@out lives in @arena or is borrowed from @view.
 * Errors: VALIDATION_FAILED - a record cannot be understood, or ipam_pool cannot. */
int input_collect(struct input *out, const struct jaco_view *view, const char *host,
		  const struct jaco_config *config, struct jaco_arena *arena, struct jaco_err *err);

/* The subnet @address lies in, or NULL. */
const struct ruleset_subnet *input_find(const struct ruleset_input *input,
					const struct jaco_netmatch_ip *address);

/* Is @ip among the @n addresses of @sorted? */
bool input_has(const struct jaco_netmatch_ip *sorted, size_t n, const struct jaco_netmatch_ip *ip);

/* Addresses of @before that are not in @after, both sorted; at most @cap are written to @out.
 * Returns how many. */
size_t input_lost(const struct jaco_netmatch_ip *before, size_t n_before,
		  const struct jaco_netmatch_ip *after, size_t n_after,
		  struct jaco_netmatch_ip *out, size_t cap);
