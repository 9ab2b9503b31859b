/* SPDX-License-Identifier: Apache-2.0
 *
 * edits.h - names the changes that containers make to a text file that an apply has sent.  Pure.
 *
 * The name covers the source and the content that was sent.  So all mounts of a file share its
 * changes, another version of it starts without them, and a rollback finds them again. */
#pragma once

#include "libjaco/model/manifest/manifest.h"

#define JACO_EDITS_NAME_BYTES 33
#define JACO_EDITS_BYTES_MAX  (256 * 1024) /* twice what is sent this way */

void jaco_edits_name(const struct jaco_service *service, const struct jaco_file *file,
		     char out[static JACO_EDITS_NAME_BYTES]);
