/* SPDX-License-Identifier: Apache-2.0
 *
 * credentials.h - reads the user and password of a request (RFC 7617).  Pure. */
#pragma once

#include "daemons/proxyd/decide/http1.h"

#define CREDENTIALS_MAX 512

/* Turn "Basic <base64>" into "user:password", which the caller wipes.  @field may be NULL. */
bool credentials_read(const struct http1_field *field, char out[static CREDENTIALS_MAX]);
