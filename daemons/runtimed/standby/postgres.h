/* SPDX-License-Identifier: Apache-2.0
 *
 * postgres.h - the driver of kind postgres, which uses PostgreSQL's streaming replication.
 *
 * pg_primary.h and pg_follower.h are its two sides, and pg_decide.h makes their decisions. */
#pragma once

#include "daemons/runtimed/standby/driver.h"

extern const struct standby_driver postgres_driver;
