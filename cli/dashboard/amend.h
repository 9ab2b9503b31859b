/* SPDX-License-Identifier: Apache-2.0
 *
 * amend.h - adds settings to a jaco.yaml or a compose file, for the forms of the page.  Pure. */
#pragma once

#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

/* Append @text to @out, merged with @addition: a YAML mapping with one key.  Mappings are merged,
 * lists are extended, and items with the same name count as one.  Only the section of that key is
 * rewritten, unless others depend on its anchors.  Errors: VALIDATION_FAILED. */
int amend_document(const char *text, const char *addition, struct jaco_buf *out,
		   struct jaco_err *err);
