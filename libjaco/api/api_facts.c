/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/api/api_facts.h"

#include <string.h>

#include "libjaco/base/str.h"

/* The keys of a deployment have its name as their second part, those of its variables as their
 * last.  Only the deployment itself needs its revisions and variables. */
static bool api_facts_concerns(const char *key, const char *deployment)
{
	bool is_secret = jaco_str_starts(key, "/secret/");
	const char *name = (is_secret ? strrchr(key, '/') : strchr(key + 1, '/')) + 1;
	size_t n = strcspn(name, "/");

	if (!deployment)
		return !is_secret && !jaco_str_starts(key, "/revision/");
	return jaco_str_starts(key, "/node/") ||
	       (n == strlen(deployment) && jaco_str_starts(name, deployment));
}

int api_facts_check(const struct jaco_view *view, const char *deployment, struct jaco_err *err)
{
	for (size_t i = 0; i < view->n_unreadable; i++)
		if (api_facts_concerns(view->unreadable[i], deployment))
			return jaco_err_set(
				err, JACO_VALIDATION_FAILED,
				"the record %s cannot be read. If a newer version of JACO "
				"has written it, upgrade this node",
				view->unreadable[i]);
	return 0;
}
