/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/deploy/followed.h"

#include <string.h>

#include "daemons/raftd/deploy/volume.h"
#include "libjaco/base/str.h"

#define FOLLOWED_MARK                                                                              \
	VOLUME_APPENDED_MARK "the images that follow_tag has found.\n" JACO_FOLLOWED_KEY ":\n"
#define FOLLOWED_AT "@sha256:"

/* The digest that @service inherits from @base, or NULL.  Without follow_tag, pull_policy: always
 * pulls the tag's current image instead. */
static const char *followed_find(const struct jaco_manifest *base,
				 const struct jaco_service *service)
{
	const struct jaco_service *old = base ? jaco_manifest_service(base, service->name) : NULL;
	const char *at;

	if (!old || !old->is_followed || !jaco_str_starts(old->image, service->image) ||
	    (!service->follow_ms && service->pull_policy == JACO_PULL_ALWAYS))
		return NULL;
	at = old->image + strlen(service->image);
	return jaco_str_starts(at, FOLLOWED_AT) ? at + strlen(FOLLOWED_AT) : NULL;
}

bool followed_keep(const struct jaco_manifest *base, const struct jaco_manifest *manifest,
		   const struct wire_follow *moved, struct wire_bin *compose,
		   struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	bool is_any = false;

	jaco_buf_add(&text, compose->data, compose->n);
	if (text.n > 0 && text.data[text.n - 1] != '\n')
		jaco_buf_add_char(&text, '\n');
	jaco_buf_add_str(&text, FOLLOWED_MARK);
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		bool has_moved =
			moved && service->follow_ms && jaco_str_eq(moved->service, service->name);
		const char *digest = has_moved ? moved->digest : followed_find(base, service);

		if (!digest)
			continue;
		jaco_buf_printf(&text, "  \"%s\": \"sha256:%s\"\n", service->name, digest);
		is_any = true;
	}
	if (is_any)
		*compose =
			(struct wire_bin){jaco_arena_memdup(arena, text.data, text.n + 1), text.n};
	return is_any;
}
