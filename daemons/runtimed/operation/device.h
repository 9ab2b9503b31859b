/* SPDX-License-Identifier: Apache-2.0
 *
 * device.h - checks that the volumes with a device will show the directories that an operation puts
 * there.  The engine keeps the old directory mounted until the last container of a volume stops. */
#pragma once

#include "daemons/runtimed/volume/fill.h"

struct device_check {
	const struct fill *fill;
	engine_done_fn *done; /* Errors: CONFLICT, and those of the engine */
	void *ctx;
	struct engine_call *call; /* for the owner to cancel */
	size_t n_checked;
	struct jaco_err refusal;
};

/* Set the first three fields before.  Without such a volume, @check->done is called at once. */
void device_check(struct device_check *check);

/* Does one of JACO's helper containers still mount such a volume? */
bool device_has_helpers(const struct fill *fill);

/* Is the device of one of these volumes being exchanged?  Helpers must release it then. */
bool device_is_exchanged(const struct runtimed *rt, const struct wire_operation_volume *volumes,
			 size_t n);
