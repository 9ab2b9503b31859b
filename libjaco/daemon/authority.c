/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/authority.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/name.h"

/* Extract the host from "https://host[:port]/path".  False: it is missing or too long. */
static bool authority_parse_host(const char *url, char *out, size_t bytes)
{
	const char *host = strstr(url, "://");
	size_t n = host ? strcspn(host + 3, ":/?") : 0;

	return n > 0 && n < bytes && jaco_str_format(out, bytes, "%.*s", (int)n, host + 3);
}

static bool authority_is_private(const char *directory, bool has_own_ca)
{
	char host[JACO_DOMAIN_MAX + 1];

	/* IP addresses and names without a dot are not public either */
	return has_own_ca || !authority_parse_host(directory, host, sizeof(host)) ||
	       jaco_name_check_domain(host, false, NULL) < 0 || !jaco_name_is_public(host);
}

bool jaco_authority_is_inside(const struct jaco_config *config)
{
	for (size_t i = 0; i < config->acme_ca.n; i++)
		if (!authority_is_private(config->acme_ca.v[i], *config->acme_ca_bundle != '\0'))
			return false;
	return true;
}

const char *jaco_authority_refusal(const struct jaco_config *config, const char *domain)
{
	if (!config->acme_enabled)
		return "acme_enabled is off";
	return jaco_authority_is_inside(config) || jaco_name_is_public(domain)
		       ? NULL
		       : "public authorities issue no certificates for reserved names";
}
