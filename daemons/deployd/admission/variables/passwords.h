/* SPDX-License-Identifier: Apache-2.0
 *
 * passwords.h - keeps clients from getting a password that their database does not have.  Its image
 * reads one only for an empty volume. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Warn of each such change that the database does not accept yet.  Errors: VALIDATION_FAILED - a
 * person asks for it without apply.confirmed, and this is no dry run. */
int passwords_check(struct apply *apply, struct jaco_err *err);
