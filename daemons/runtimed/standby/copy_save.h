/* SPDX-License-Identifier: Apache-2.0
 *
 * copy_save.h - makes Redis and Valkey write their data to disk before a pass of their standby. */
#pragma once

#include "daemons/runtimed/standby/driver.h"
#include "daemons/runtimed/standby/db_script.h"

/* Starts zeroed, and must not move. */
struct copy_save {
	struct standby *standby;
	struct db_script script;
	char container[ENGINE_ID_BYTES]; /* the last one that was asked */
	bool is_needed;                  /* its files may be old without that */
	bool has_failed;
	void (*on_end)(void *ctx);
	void *ctx;
};

/* Ask each such server of @standby in turn, then call @on_end, perhaps at once.  A failure becomes
 * the standby's problem.  It does not prevent the pass, but the copy keeps its earlier time. */
void copy_save_begin(struct copy_save *save, struct standby *standby, void (*on_end)(void *ctx),
		     void *ctx);

/* No callback follows. */
void copy_save_stop(struct copy_save *save);
