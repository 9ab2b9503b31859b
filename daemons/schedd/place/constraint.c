/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/schedd/place/constraint.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/constraint.h"

static const char *constraint_find_label(const void *ctx, const char *name)
{
	const struct world_node *node = ctx;
	size_t n = strlen(name);

	for (size_t i = 0; i < node->n_labels; i++)
		if (strncmp(node->labels[i], name, n) == 0 && node->labels[i][n] == '=')
			return node->labels[i] + n + 1;
	return NULL;
}

bool constraint_holds(const char *constraint, const struct world_node *node)
{
	return jaco_constraint_holds(constraint,
				     &(struct jaco_constraint_node){.name = node->name,
								    .arch = node->arch,
								    .label = constraint_find_label,
								    .ctx = node});
}

/* Does a list such as "linux/amd64,linux/arm64/v8" contain @arch?  uname and images have different
 * names for the same architecture. */
static bool constraint_platform_fits(const char *platforms, const char *arch)
{
	static const struct {
		const char *uname, *image;
	} same[] = {{"x86_64", "amd64"}, {"aarch64", "arm64"}, {"armv7l", "arm"}, {"i686", "386"}};

	if (!platforms[0] || !arch[0])
		return true;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(same); i++)
		if (strcmp(arch, same[i].uname) == 0)
			arch = same[i].image;
	for (const char *at = platforms; *at; at += strcspn(at, ",")) {
		at += *at == ',';
		if (at[strcspn(at, "/,")] == '/')
			at += strcspn(at, "/") + 1;
		if (jaco_str_starts(at, arch) && strchr("/,", at[strlen(arch)]))
			return true;
	}
	return false;
}

const char *constraint_unmet(const struct world_service *service, const struct world_node *node)
{
	for (size_t i = 0; i < service->n_constraints; i++)
		if (!constraint_holds(service->constraints[i], node))
			return service->constraints[i];
	return NULL;
}

enum placement_rule constraint_check(const struct world_service *service,
				     const struct world_node *node)
{
	if (service->placement == JACO_PLACE_HOSTS &&
	    !jaco_str_is_in(node->name, service->hosts, service->n_hosts))
		return PLACEMENT_HOSTS;
	if (constraint_unmet(service, node))
		return PLACEMENT_CONSTRAINT;
	if (!constraint_platform_fits(service->platform, node->arch))
		return PLACEMENT_PLATFORM;
	return PLACEMENT_N_RULES;
}

bool constraint_allows(const struct world_service *service, const struct world_node *node)
{
	return constraint_check(service, node) == PLACEMENT_N_RULES;
}

const char *constraint_find_lack(const struct world_service *service, const char *host)
{
	const struct world_lack *lack = JACO_FIND(service->lacks, service->n_lacks, .host, host);

	return lack ? lack->need : NULL;
}
