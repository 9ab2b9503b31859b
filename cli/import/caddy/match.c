/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/match.h"

#include <string.h>
#include <strings.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

#define PATTERNS_MAX 64

bool match_host(const char *pattern, const char *host)
{
	for (;;) {
		size_t n = strcspn(pattern, "."), k = strcspn(host, ".");

		if (!(n == 1 && *pattern == '*' && k > 0) &&
		    (n != k || strncasecmp(pattern, host, n) != 0))
			return false;
		if (!pattern[n] || !host[k])
			return !pattern[n] && !host[k];
		pattern += n + 1;
		host += k + 1;
	}
}

static enum match match_hosts(const json_t *patterns, const char *host)
{
	enum match result = MATCH_NO;

	for (size_t i = 0; i < json_array_size(patterns); i++) {
		const char *pattern = trail_text(json_array_get(patterns, i));

		if (match_host(pattern, host))
			return MATCH_YES;
		if (strchr(pattern, '{'))
			result = MATCH_MAYBE;
	}
	return result;
}

static enum match match_path(struct trail *trail, const char *pattern, const char *path)
{
	size_t n = strcspn(pattern, "*?[\\{%");

	if (jaco_str_eq(pattern, "*") || jaco_str_eq(pattern, "/*"))
		return MATCH_YES;
	if (!path || *pattern != '/' || strstr(pattern, "//") ||
	    (pattern[n] && !jaco_str_eq(pattern + n, "*")))
		return MATCH_MAYBE;
	if (trail->patterns.n == PATTERNS_MAX)
		trail_block(trail, "it has more than %d paths", PATTERNS_MAX - 1);
	else if (!jaco_strings_has(&trail->patterns, pattern))
		jaco_strings_add(trail->arena, &trail->patterns,
				 jaco_arena_strdup(trail->arena, pattern));
	return strncasecmp(pattern, path, n) == 0 && (pattern[n] || !path[n]) ? MATCH_YES
									      : MATCH_NO;
}

static enum match match_paths(struct trail *trail, const json_t *patterns, const char *path)
{
	enum match result = MATCH_NO;

	for (size_t i = 0; i < json_array_size(patterns); i++) {
		enum match one = match_path(trail, trail_text(json_array_get(patterns, i)), path);

		result = JACO_MAX(result, one);
	}
	return result;
}

/* Behind a trusted proxy, the same list would admit or refuse all clients of that proxy. */
static enum match match_client(struct trail *trail, const char *name, const json_t *matcher,
			       bool is_listed)
{
	const json_t *ranges = json_object_get(matcher, "ranges");

	if (trail_find_unknown(matcher, "ranges") || json_array_size(ranges) == 0 ||
	    (jaco_str_eq(name, "client_ip") && json_object_get(trail->server, "trusted_proxies")) ||
	    (trail->ranges && !json_equal(trail->ranges, ranges)))
		return MATCH_MAYBE;
	trail->ranges = ranges;
	return is_listed ? MATCH_YES : MATCH_NO;
}

static enum match match_any(struct trail *trail, const json_t *sets, struct match_request *request);

static enum match match_one(struct trail *trail, const char *name, const json_t *value,
			    struct match_request *request)
{
	enum match result = MATCH_MAYBE;

	if (jaco_str_eq(name, "not") && json_is_array(value))
		return MATCH_YES - match_any(trail, value, request);
	if (jaco_str_eq(name, "host"))
		result = match_hosts(value, trail->host);
	else if (jaco_str_eq(name, "path"))
		result = match_paths(trail, value, request->path);
	else if (jaco_str_eq(name, "remote_ip") || jaco_str_eq(name, "client_ip"))
		result = match_client(trail, name, value, request->is_listed);
	else if (jaco_str_eq(name, "protocol") && jaco_str_eq(trail_text(value), "http"))
		result = trail->is_tls ? MATCH_NO : MATCH_YES;
	else if (jaco_str_eq(name, "protocol") && jaco_str_eq(trail_text(value), "https"))
		result = trail->is_tls ? MATCH_YES : MATCH_NO;
	if (result == MATCH_MAYBE)
		request->unknown = name;
	return result;
}

/* The parser of JSON bounds the depth. */
static enum match match_any(struct trail *trail, const json_t *sets, struct match_request *request)
{
	enum match any = MATCH_NO;

	for (size_t i = 0; i < json_array_size(sets); i++) {
		json_t *set = json_array_get(sets, i);
		enum match all = MATCH_YES;
		const json_t *value;
		const char *name;

		json_object_foreach(set, name, value)
		{
			enum match one = match_one(trail, name, value, request);

			all = JACO_MIN(all, one);
		}
		any = JACO_MAX(any, all);
	}
	return any;
}

enum match match_route(struct trail *trail, const json_t *route, struct match_request *request)
{
	const json_t *sets = json_object_get(route, "match");

	return json_array_size(sets) ? match_any(trail, sets, request) : MATCH_YES;
}

bool match_may_serve(const json_t *route, const char *host)
{
	const json_t *sets = json_object_get(route, "match");

	for (size_t i = 0; i < json_array_size(sets); i++) {
		const json_t *hosts = json_object_get(json_array_get(sets, i), "host");

		if (!hosts || match_hosts(hosts, host) != MATCH_NO)
			return true;
	}
	return json_array_size(sets) == 0;
}
