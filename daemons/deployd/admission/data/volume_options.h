/* SPDX-License-Identifier: Apache-2.0
 *
 * volume_options.h - warns about changed options of a volume, which an engine reads only when it
 * creates the volume. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Add a finding for each volume in use whose driver_opts or labels change. */
void volume_options_warn(struct apply *apply);
