/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/deployd/admission/followed.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

#define FOLLOWED_AT "@sha256:"

/* Does @service pull the tag @image? */
static bool followed_is_user(const struct jaco_service *service, const char *image)
{
	return !service->build.is_set && !strchr(service->image, '@') &&
	       jaco_imageref_is_same_tag(service->image, image);
}

/* Does any service follow the tag of @service? */
static bool followed_is_active(const struct jaco_manifest *manifest,
			       const struct jaco_service *service)
{
	for (size_t i = 0; i < manifest->n_services; i++)
		if (manifest->services[i].follow_ms &&
		    followed_is_user(service, manifest->services[i].image))
			return true;
	return false;
}

static const char *followed_digest(const struct jaco_service *service)
{
	const char *at = service->is_followed ? strstr(service->image, FOLLOWED_AT) : NULL;

	return at ? at + strlen(FOLLOWED_AT) : NULL;
}

/* The digest that @service inherits from @base, or NULL.  A new user of a followed tag gets the
 * image of the others.  Without follow_tag, pull_policy: always pulls the tag's current image. */
static const char *followed_find(const struct jaco_manifest *base,
				 const struct jaco_service *service, bool is_active)
{
	const struct jaco_service *old = jaco_manifest_service(base, service->name);

	if (!is_active && service->pull_policy == JACO_PULL_ALWAYS)
		return NULL;
	if (old && followed_is_user(service, old->image))
		return followed_digest(old);
	for (size_t i = 0; is_active && i < base->n_services; i++)
		if (base->services[i].is_followed &&
		    followed_is_user(service, base->services[i].image))
			return followed_digest(&base->services[i]);
	return NULL;
}

struct wire_dict followed_keep(const struct jaco_manifest *base,
			       const struct jaco_manifest *manifest,
			       const struct wire_follow *moved, bool is_pull,
			       struct jaco_arena *arena)
{
	struct wire_dict digests = {.n = 0};

	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		bool is_active = followed_is_active(manifest, service);
		const char *digest = base && (is_active || !is_pull)
					     ? followed_find(base, service, is_active)
					     : NULL;

		if (moved && is_active && followed_is_user(service, moved->image))
			digest = moved->digest;
		if (digest)
			*JACO_ARENA_APPEND(arena, digests.v, digests.n) = (struct wire_pair){
				service->name, jaco_arena_printf(arena, "sha256:%s", digest)};
	}
	return digests;
}
