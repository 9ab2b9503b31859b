/* SPDX-License-Identifier: Apache-2.0
 *
 * hostnames.h - keeps the host names of imported containers, after which programs such as RabbitMQ
 * name their data.
 *
 * The name becomes hostname: in the stored compose document, which every version reads.  Its form,
 * the short ID of a container, tells the next apply to keep it. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Write those of the request, or else of the revision in force, into @apply->files.  Returns true
 * if these must be resolved again. */
bool hostnames_keep(struct apply *apply);
