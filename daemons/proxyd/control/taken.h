/* SPDX-License-Identifier: Apache-2.0
 *
 * taken.h - remembers the addresses at which another program has had a port of the ingress.
 *
 * That program may only be stopped for an update, and its sites would stay down if it lost the
 * port.  So the ingress leaves these addresses alone until jaco node take-ports. */
#pragma once

#include "libjaco/io/sock.h"

struct taken {
	struct jaco_addr *v;
	size_t n, cap;
	bool is_changed; /* since it was saved */
};

void taken_add(struct taken *taken, const struct jaco_addr *addr);

bool taken_has(const struct taken *taken, const struct jaco_addr *addr);

/* Is any address of the family and port of @addr among them? */
bool taken_has_port(const struct taken *taken, const struct jaco_addr *addr);

/* Replace those addresses with the wildcard @addr. */
void taken_widen(struct taken *taken, const struct jaco_addr *addr);

/* Does another program listen at @addr now? */
bool taken_is_in_use(const struct jaco_addr *addr);

void taken_clear(struct taken *taken);

/* The file in @state_dir also keeps jaco-proxyd.socket from opening ports 80 and 443.  So without
 * addresses it still exists unless @needs_unit. */
void taken_load(struct taken *taken, const char *state_dir);
void taken_save(struct taken *taken, const char *state_dir, bool needs_unit);
