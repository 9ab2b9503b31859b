/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/pin.h"

#include "libjaco/engine/json.h"
#include "libjaco/wire/pins.h"

/* Other nodes may have no login for the digests of other repositories. */
static const char *pin_choose_content(const char *name, const struct engine_image *info)
{
	for (size_t i = 0; i < info->n_digests; i++)
		if (engine_json_digest_is_of(info->digests[i], name))
			return info->digests[i];
	return info->id;
}

struct wire_pin engine_pin_describe(const char *host, const char *name,
				    const struct engine_image *info, int64_t given_ms)
{
	int64_t created_ms = JACO_MAX(info->created_ms, 0);

	return (struct wire_pin){.service = "",
				 .image = name,
				 .content = pin_choose_content(name, info),
				 .id = info->id,
				 .sum = info->sum[0] ? info->sum : NULL,
				 .version = info->version[0] ? info->version : NULL,
				 .node = host,
				 .time = (uint64_t)JACO_MAX(given_ms, created_ms),
				 .given = given_ms >= 0,
				 .created = (uint64_t)created_ms};
}

bool engine_pin_matches(const struct wire_pin *pin, const struct engine_image *info)
{
	struct wire_pin own = {.content = info->id, .id = info->id, .sum = info->sum};
	bool is_same = jaco_pins_is_same(pin, &own);

	for (size_t i = 0; !is_same && i < info->n_digests; i++) {
		own.content = info->digests[i];
		is_same = jaco_pins_is_same(pin, &own);
	}
	return is_same;
}
