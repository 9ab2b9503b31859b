/* SPDX-License-Identifier: Apache-2.0
 *
 * faults.h - converts between a fault (model/faults.h) and the two fields that carry it. */
#pragma once

#include "libjaco/model/faults.h"
#include "libjaco/wire/wire.h"

/* Returns the text of @err, or NULL if @err is NULL or clear.  *@out_fault is NULL unless it is a
 * fault.  Both are in @arena. */
const char *jaco_faults_export(const struct jaco_err *err, struct wire_fault **out_fault,
			       struct jaco_arena *arena);

/* The reverse; @text and @fault may be NULL. */
void jaco_faults_import(struct jaco_err *out, const char *text, const struct wire_fault *fault);

/* Add to @err that the change may have been made, so that a client does not repeat it: as the
 * detail "uncertain", and in words. */
void jaco_faults_mark_uncertain(struct jaco_err *err);

/* The values of @fault, including "output", as a list that borrows from it. */
const char *const *jaco_faults_list(const struct wire_fault *fault, struct jaco_arena *arena);
