/* SPDX-License-Identifier: Apache-2.0
 *
 * precompiled.h - the headers that most files of the large libraries include.  Expanding the tables
 * of messages in each file would take a quarter of the build.  Files still include what they use:
 * the sanitized build of contrib/check compiles them without this header. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/daemon/daemon.h"
#include "libjaco/daemon/view.h"
#include "libjaco/model/manifest/manifest.h"
