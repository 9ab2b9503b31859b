/* SPDX-License-Identifier: Apache-2.0
 *
 * unread.h - keeps a database running when only variables change that it does not read.  Its next
 * container gets them. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Make each such database of @apply->old_manifest look as if it had the new values already. */
void unread_spare(struct apply *apply);
