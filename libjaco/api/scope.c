/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/scope.h"

#include "libjaco/model/name.h"

const struct jaco_strings *scope_names(const struct jaco_call *call)
{
	struct jaco_strings *names;

	if (!call->scope)
		return NULL;
	names = jaco_arena_alloc(call->arena, sizeof(*names));
	*names = (struct jaco_strings){call->scope->v, call->scope->n};
	return names;
}

bool scope_covers(const struct jaco_call *call, const char *deployment)
{
	return !call->scope ||
	       (deployment && jaco_name_is_in_scope(call->scope->v, call->scope->n, deployment));
}

int scope_check(const struct jaco_call *call, const char *deployment, struct jaco_err *err)
{
	if (scope_covers(call, deployment))
		return 0;
	return jaco_err_set(err, JACO_PERMISSION_DENIED,
			    "the token of %s does not cover deployment %s", call->identity,
			    deployment);
}

bool scope_has_network(const struct jaco_call *call, const char *name)
{
	return !call->scope || call->allow_privileged || wire_strs_has(call->networks, name);
}

int scope_refuse_network(const struct jaco_call *call, const char *name, struct jaco_err *err)
{
	return jaco_err_set(err, JACO_PERMISSION_DENIED,
			    "the token of %s may not use the shared network %s. Use a token issued "
			    "with --network %s",
			    call->identity, name, name);
}
