/* SPDX-License-Identifier: Apache-2.0
 *
 * legacy.h - takes apart the faults that come without values.
 *
 * A wrapped error is only text.  So are the removal of a node, and the runs and rollouts that
 * earlier releases have stored, and the plans of the previous release.  The patterns are their
 * words, and never change.
 * HACKING.md lists the few other places that read JACO's own output. */
#pragma once

#include "libjaco/wire/faults.h"

/* A fault in parts, from its values or from its text. */
struct jaco_reported {
	enum jaco_faults_id id; /* NONE: not known */
	const char *subject;    /* of an alarm: its node or registry; else NULL */
	const char *summary;
	const char *detail;        /* may be NULL */
	const char *remedy;        /* a template, or NULL */
	const char *const *values; /* for the remedy; NULL: it has no placeholders */
};

/* Read "summary: detail; remedy". */
struct jaco_reported jaco_legacy_split(const char *text, struct jaco_arena *arena);
/* The same for an alarm of the cluster status, which also gets its id and subject. */
struct jaco_reported jaco_legacy_alarm(const char *text, struct jaco_arena *arena);
/* The fault in the @message of a replica, or NULL.  It borrows from @message, which may be NULL. */
struct wire_fault *jaco_legacy_replica(const char *message, struct jaco_arena *arena);
/* What the container of a run or rollout has printed, or NULL: from its @fault, or from the
 * @message of a record that was stored without one.  Both may be NULL. */
const char *jaco_legacy_read_output(const struct wire_fault *fault, const char *message);
/* The first line of that. */
const char *jaco_legacy_read_line(const struct wire_fault *fault, const char *message,
				  struct jaco_arena *arena);
/* @row of a plan of the previous release, with the subject and name that its object has. */
struct wire_change jaco_legacy_change(const struct wire_change *row);
/* The ports in the @name of such a row, or NULL. */
struct wire_change_ports *jaco_legacy_ports(const char *name, struct jaco_arena *arena);
