/* SPDX-License-Identifier: Apache-2.0
 *
 * resolve_pages.c - gives a manifest its error pages, if jaco.yaml asks for them. */
#include "libjaco/model/manifest/resolve/resolve.h"

#define KEY "error_pages"

void jaco_resolve_pages(struct resolve *resolve)
{
	const struct jaco_pos pos = resolve->overlay->error_pages_pos;

	if (!resolve->overlay->error_pages)
		return;
	resolve->manifest->error_pages = resolve->compose->error_pages;
	if (resolve->manifest->n_routes == 0)
		jaco_findings_warn(resolve->read->findings, pos, KEY,
				   "add routes:, or remove this key",
				   "error pages have no effect without routes");
}
