/* SPDX-License-Identifier: Apache-2.0
 *
 * converts.h - tells whether the previous release would miss what a new one writes. */
#pragma once

#include "daemons/deployd/admission/apply.h"

/* Does @apply give any data another writer, image or place? */
bool converts_data(const struct apply *apply);
