/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/holder.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"

static const struct jaco_holder nobody = {.kind = JACO_HOLDER_NONE};

/* A directory that only changes its node keeps its path, and still belongs to its service. */
static bool holder_fills(const struct wire_operation_volume *volumes, size_t n, const char *data)
{
	for (size_t i = 0; i < n; i++) {
		const char *to = volumes[i].to;

		if (!jaco_str_eq(to, volumes[i].from) && jaco_path_is_below(data, to))
			return true;
	}
	return false;
}

/* A job counts only if no other service has the data. */
static struct jaco_holder holder_of_deployment(const struct wire_deployment *deployment,
					       const char *data)
{
	struct jaco_holder found = nobody;

	for (size_t i = 0; i < deployment->services.n; i++) {
		const struct wire_service *service = &deployment->services.v[i];

		if (!wire_strs_has(&service->volumes, data) &&
		    !wire_strs_has(&service->directories, data))
			continue;
		found = (struct jaco_holder){JACO_HOLDER_SERVICE, deployment->name, service->name};
		if (!service->job)
			break;
	}
	return found;
}

struct jaco_holder jaco_holder_of(const struct jaco_desc *desc, const void *msg, const char *data)
{
	const struct wire_operation *operation = msg;
	const struct wire_standby *standby = msg;

	if (desc == &wire_deployment_desc)
		return holder_of_deployment(msg, data);
	if (desc == &wire_standby_desc &&
	    holder_fills(standby->volumes.v, standby->volumes.n, data))
		return (struct jaco_holder){JACO_HOLDER_STANDBY, standby->deployment,
					    standby->service};
	if (desc == &wire_operation_desc && !operation->switched && !operation->cleaned &&
	    holder_fills(operation->volumes.v, operation->volumes.n, data))
		return (struct jaco_holder){JACO_HOLDER_OPERATION, operation->deployment,
					    operation->part};
	return nobody;
}

struct jaco_holder jaco_holder_find(const struct jaco_view *view, const char *data)
{
	static const char *const prefixes[] = {"/standby/", "/operation/", "/deployment/"};
	const struct jaco_view_entry *entry;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(prefixes); i++)
		JACO_VIEW_FOREACH(view, prefixes[i], entry) {
			struct jaco_holder holder = jaco_holder_of(entry->desc, entry->msg, data);

			if (holder.kind != JACO_HOLDER_NONE)
				return holder;
		}
	return nobody;
}
