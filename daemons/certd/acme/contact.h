/* SPDX-License-Identifier: Apache-2.0
 *
 * contact.h - maintains the contact addresses of an ACME account, which are those of all
 * deployments that use it (RFC 8555 section 7.3.2). */
#pragma once

#include "daemons/certd/certd.h"
#include "libjaco/base/buf.h"

#define CONTACT_BYTES 256 /* separated by spaces */

/* Add @contact ("": none) to @known, the account's addresses, and drop addresses that neither a
 * deployment nor the configuration uses any more. */
void contact_merge(const struct certd *certd, const char *known, const char *contact,
		   char out[static CONTACT_BYTES]);

/* Append "contact":[...] to a JSON object. */
void contact_write(const char *contacts, struct jaco_buf *out);
