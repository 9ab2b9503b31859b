/* SPDX-License-Identifier: Apache-2.0
 *
 * copy.h - the driver of standbys of the kind copy.
 *
 * The node with the copy (copy_follow.h) calls volume.send once for each pass.  The node with the
 * original (copy_serve.h) sends what has changed, the last of it from a moment when the writers are
 * frozen.  Both keep their jaco-copy running, and the passes of such a pair form a session.  A new
 * session begins with a description of the copy, which flows the other way.
 *
 * MariaDB and MySQL also have a tail (copy_tail.h), for which commits wait (db_primary.h). */
#pragma once

#include "daemons/runtimed/standby/driver.h"

extern const struct standby_driver copy_driver;
