/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_parts.c - helpers for all resolve steps: finds services and volumes by name, and reports
 * errors and warnings about a service. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/resolve/resolve.h"

static const char *resolve_key_path(struct resolve *resolve, const char *service, const char *key)
{
	return jaco_arena_printf(resolve->read->arena, "services.%s%s%s", service, key ? "." : "",
				 key ? key : "");
}

void jaco_resolve_error(struct resolve *resolve, enum jaco_code code, struct jaco_pos pos,
			const char *service, const char *key, const char *remedy, const char *fmt,
			...)
{
	va_list args;

	va_start(args, fmt);
	jaco_findings_addv(resolve->read->findings, code, pos,
			   resolve_key_path(resolve, service, key), remedy, fmt, args);
	va_end(args);
}

void jaco_resolve_warn(struct resolve *resolve, struct jaco_pos pos, const char *service,
		       const char *key, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	jaco_findings_addv(resolve->read->findings, JACO_OK, pos,
			   resolve_key_path(resolve, service, key), NULL, fmt, args);
	va_end(args);
}

static int resolve_compare_service(const void *key, const void *item)
{
	const struct compose_service *const *service = item;

	return strcmp(key, (*service)->s.name);
}

struct compose_service **jaco_resolve_place(const struct resolve *resolve, const char *name)
{
	const struct compose_doc *doc = resolve->compose;

	return doc->n_services ? bsearch(name, doc->services, doc->n_services,
					 sizeof(*doc->services), resolve_compare_service)
			       : NULL;
}

struct compose_service *jaco_resolve_find(const struct resolve *resolve, const char *name)
{
	struct compose_service **place = jaco_resolve_place(resolve, name);

	return place ? *place : NULL;
}

static int resolve_compare_volume(const void *key, const void *item)
{
	return strcmp(key, ((const struct jaco_volume *)item)->name);
}

struct jaco_volume *jaco_resolve_volume(const struct resolve *resolve, const char *name)
{
	const struct compose_doc *doc = resolve->compose;

	return doc->n_volumes ? bsearch(name, doc->volumes, doc->n_volumes, sizeof(*doc->volumes),
					resolve_compare_volume)
			      : NULL;
}

bool jaco_route_has(const struct jaco_route *route, const char *service)
{
	return jaco_str_eq(route->service, service) || jaco_str_eq(route->canary_service, service);
}
