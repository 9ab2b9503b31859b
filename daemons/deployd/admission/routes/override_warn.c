/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/routes/override_warn.h"

#include "daemons/deployd/admission/routes/override.h"
#include "libjaco/rules/variables.h"

/* @text follows the name of the deployment, and so does @argument in the advice. */
static void override_warn_add(struct apply *apply, const char *path, const char *text,
			      const char *command, const char *argument)
{
	const char *name = apply->manifest->deployment;

	jaco_findings_add(&apply->findings,
			  &(struct jaco_finding){
				  .severity = JACO_SEVERITY_WARNING,
				  .path = path,
				  .message = jaco_arena_printf(apply->arena, "%s %s", name, text),
				  .remedy = jaco_arena_printf(apply->arena, "%s %s %s", command,
							      name, argument),
				  .detail_key = JACO_DETAIL_IDLE,
				  .detail_value = "override"});
}

void override_warn(struct apply *apply)
{
	if (override_has_maintenance(&apply->env))
		override_warn_add(apply, JACO_OVERRIDE_MAINTENANCE, "is in maintenance",
				  "to end it, run: jaco maintenance", "off");
	if (apply_find_current(apply))
		return;
	if (override_find_giver(&apply->env))
		override_warn_add(apply, JACO_OVERRIDE_LOGIN,
				  jaco_arena_printf(apply->arena, "requires the password of %s",
						    override_find_giver(&apply->env)),
				  "to remove it, run: jaco password", "--off");
	else if (override_has_login(&apply->env)) /* it may be left from a deleted deployment */
		override_warn_add(apply, JACO_OVERRIDE_LOGIN,
				  "requires a password that was set earlier",
				  "to remove it, run: jaco password", "--off");
}
