/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/wire/daemons.h"

#include "libjaco/base/str.h"
#include "libjaco/wire/wire.h"

const struct jaco_daemons_row jaco_daemons[JACO_DAEMONS] = {
#define DAEMON(name, role) {name, role},
#include "libjaco/wire/daemons.def"
#undef DAEMON
};

const struct jaco_daemons_row *jaco_daemons_find(const char *name)
{
	for (size_t i = 0; i < JACO_DAEMONS; i++)
		if (jaco_str_eq(jaco_daemons[i].name, name))
			return &jaco_daemons[i];
	return NULL;
}

const struct jaco_daemons_row *jaco_daemons_find_role(uint32_t role)
{
	for (size_t i = 0; i < JACO_DAEMONS; i++)
		if (jaco_daemons[i].role == role)
			return &jaco_daemons[i];
	return NULL;
}
