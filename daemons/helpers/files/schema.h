/* SPDX-License-Identifier: Apache-2.0
 *
 * schema.h - lists the schema of an SQLite database that may be in use.  Runs on the node.
 *
 * It takes no lock and writes to no file, so a concurrent write can make it fail, or list a wrong
 * schema.  The caller compares two runs. */
#pragma once

#include "libjaco/base/err.h"

/* Print the lines of change/listing.h for the database that is standard input.  Descriptor 3 is its
 * WAL, if it has one.  The process can open no file afterwards. */
int schema_run(struct jaco_err *err);
