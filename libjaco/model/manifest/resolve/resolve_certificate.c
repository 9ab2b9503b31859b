/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_certificate.c - turns each certificate of a service into two secret files. */
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

static bool certificate_is_target_used(const struct jaco_service *s, const char *target)
{
	return JACO_FIND(s->files, s->n_files, .target, target) ||
	       JACO_FIND(s->mounts, s->n_mounts, .target, target);
}

static void certificate_add_file(struct resolve *resolve, struct jaco_service *s,
				 struct jaco_file file, const char *name)
{
	struct jaco_arena *arena = resolve->read->arena;

	file.name = name;
	file.target = jaco_compose_clean_path(arena,
					      jaco_arena_printf(arena, "%s/%s", file.target, name));
	if (certificate_is_target_used(s, file.target))
		jaco_resolve_error(resolve, JACO_VALIDATION_FAILED, file.pos, s->name,
				   "certificates", "choose another target",
				   "another file is mounted at %.200s", file.target);
	else
		jaco_compose_add_file(resolve->read, s, &file);
}

void jaco_resolve_certificates(struct resolve *resolve, struct jaco_service *s,
			       const struct overlay_service *overlay)
{
	struct jaco_strings *domains = &resolve->manifest->certificates;

	if (!overlay || overlay->n_certificates == 0)
		return;
	for (size_t i = 0; i < overlay->n_certificates; i++) {
		const struct jaco_file *file = &overlay->certificates[i];

		certificate_add_file(resolve, s, *file, JACO_FILE_CHAIN);
		certificate_add_file(resolve, s, *file, JACO_FILE_KEY);
		if (resolve->manifest->preview_of || jaco_str_eq(file->domain, JACO_COPY_DOMAIN) ||
		    jaco_strings_has(domains, file->domain))
			continue;
		if (domains->n < JACO_CERTIFICATES_MAX)
			jaco_strings_add(resolve->read->arena, domains, file->domain);
		else
			jaco_resolve_error(resolve, JACO_LIMIT_EXCEEDED, file->pos, s->name,
					   "certificates", "use fewer",
					   "a deployment may mount the certificates of %d domains",
					   JACO_CERTIFICATES_MAX);
	}
	JACO_SORT(s->files, s->n_files, target);
}
