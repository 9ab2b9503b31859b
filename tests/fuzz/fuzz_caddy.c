/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_caddy.c - any JSON as the configuration of the Caddy that jaco import replaces. */
#include <stdint.h>
#include <string.h>

#include "cli/import/caddy/sites.h"
#include "libjaco/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	json_t *config = json_loadb((const char *)data, size, 0, NULL);
	struct sites sites;
	int rc = sites_read(config, (struct listener_ports){.http = 80, .https = 443}, &arena,
			    &sites, &JACO_ERR_INIT);

	json_decref(config); /* the sites must not borrow from it */
	for (size_t i = 0; rc == 0 && i < sites.n; i++) {
		const struct site *site = &sites.v[i];

		JACO_ASSERT(*site->name && !site->obstacle == (site->n_routes > 0));
		for (size_t k = 0; k < site->upstreams.n; k++)
			JACO_ASSERT(strlen(site->upstreams.items[k]) < size);
		for (const struct site_route *route = site->routes;
		     site->n_routes && route < site->routes + site->n_routes; route++)
			JACO_ASSERT(!route->upstream != !route->redirect &&
				    !route->upstream == !jaco_yaml_get(route->node, "service") &&
				    !route->login == !jaco_yaml_get(route->node, "forward_auth"));
	}
	return 0;
}
