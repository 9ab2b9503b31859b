/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/domain.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/manifest.h"

#define HOST_MAX 32

bool jaco_domain_contains(const char *zone, const char *name)
{
	return jaco_str_eq(name, zone) ||
	       (jaco_str_ends(name, zone) && name[strlen(name) - strlen(zone) - 1] == '.');
}

bool jaco_domain_conflicts(const struct jaco_port *port)
{
	bool is_loopback = port->host_ip && (jaco_str_starts(port->host_ip, "127.") ||
					     jaco_str_eq(port->host_ip, "::1"));

	return !is_loopback && port->published <= JACO_DOMAIN_PORT &&
	       port->published + port->more >= JACO_DOMAIN_PORT;
}

const char *jaco_domain_server(const char *zone, const char *host, struct jaco_arena *arena)
{
	char digest[JACO_SHA256_TEXT_BYTES];
	size_t n = strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789-");

	if (!host[n] && n <= HOST_MAX)
		return jaco_arena_printf(arena, "%s-%s", host, zone);
	jaco_sha256_text(host, strlen(host), digest);
	return jaco_arena_printf(arena, "%.*s%s%.6s-%s", (int)JACO_MIN(n, (size_t)HOST_MAX - 7),
				 host, n ? "-" : "", digest, zone);
}

const char *jaco_domain_challenge_name(const char *domain, struct jaco_arena *arena)
{
	return jaco_arena_printf(arena, "_acme-challenge.%s",
				 jaco_str_starts(domain, "*.") ? domain + 2 : domain);
}

const char *jaco_domain_challenge_target(const char *zone, const char *domain,
					 struct jaco_arena *arena)
{
	const char *name = jaco_domain_challenge_name(domain, arena);
	char digest[JACO_SHA256_TEXT_BYTES];

	if (jaco_domain_contains(zone, name))
		return name;
	jaco_sha256_text(name, strlen(name), digest);
	return jaco_arena_printf(arena, "%.32s.%s", digest, zone);
}
