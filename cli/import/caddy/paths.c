/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/caddy/paths.h"

#include <string.h>

#include "cli/import/caddy/answer.h"
#include "libjaco/base/str.h"
#include "libjaco/model/manifest/yaml/read.h"

/* The samples around a prefix.  No pattern has the character \1. */
enum sample { SAMPLE_EXACT, SAMPLE_SLASH, SAMPLE_BELOW, SAMPLE_BESIDE, N_SAMPLES };
static const char *const sample_endings[] = {"", "/", "/\1", "\1"};
static const char *const sample_examples[] = {"", "/", "/x", "-x"};

struct paths {
	struct trail *trail;
	struct jaco_strings prefixes; /* sorted, so "" is the first */
	json_t *samples;              /* by prefix: the answers in the order of enum sample */
	json_t *routes;
	json_t *examples; /* by prefix: a path that its route treats as Caddy does */
};

static const json_t *paths_get_sample(const struct paths *paths, const char *prefix,
				      enum sample sample)
{
	return json_array_get(json_object_get(paths->samples, prefix), sample);
}

static void paths_sample(struct paths *paths, const char *prefix)
{
	json_t *answers;

	if (json_object_get(paths->samples, prefix))
		return;
	answers = json_array();
	for (enum sample i = 0; i < N_SAMPLES; i++) {
		enum sample real = *prefix || i == SAMPLE_BELOW ? i : SAMPLE_SLASH;
		const char *path = jaco_arena_printf(paths->trail->arena, "%s%s", prefix,
						     sample_endings[real]);

		json_array_append_new(answers, answer_find(paths->trail, path));
	}
	json_object_set_new(paths->samples, prefix, answers);
	jaco_strings_add(paths->trail->arena, &paths->prefixes, prefix);
}

/* A sample may meet further patterns. */
static void paths_sample_all(struct paths *paths)
{
	struct trail *trail = paths->trail;

	paths_sample(paths, "");
	for (size_t i = 0; i < trail->patterns.n; i++) {
		const char *pattern = trail->patterns.items[i];
		size_t n = strcspn(pattern, "*");

		paths_sample(paths, jaco_arena_strndup(trail->arena, pattern,
						       n - (pattern[n - 1] == '/')));
	}
	jaco_strings_sort(&paths->prefixes, true);
}

static bool paths_is_below(const char *path, const char *prefix)
{
	return jaco_str_starts(path, prefix) && strchr("/?", path[strlen(prefix)]);
}

/* The prefix of the route for @path; NULL: there is none. */
static const char *paths_find_route(const struct paths *paths, const char *path)
{
	const char *found = NULL, *prefix;
	const json_t *route;

	json_object_foreach(paths->routes, prefix, route)
	{
		if (paths_is_below(path, prefix))
			found = prefix;
	}
	return found;
}

/* The path on this site to which @answer redirects, or NULL. */
static const char *paths_find_own_target(const struct paths *paths, const json_t *answer)
{
	const char *to = trail_text(json_object_get(json_object_get(answer, "redirect"), "to"));
	const char *host = strstr(to, "://");

	if (host && jaco_str_starts(host + strlen("://"), paths->trail->host))
		to = host + strlen("://") + strlen(paths->trail->host);
	return *to == '/' ? to : NULL;
}

/* A rule for an exact path becomes one for its prefix, unless it would redirect in a loop. */
static void paths_add_route(struct paths *paths, const char *prefix)
{
	static const enum sample order[] = {SAMPLE_BELOW, SAMPLE_EXACT, SAMPLE_SLASH};
	const char *above = paths_find_route(paths, prefix);
	const json_t *parent = above ? json_object_get(paths->routes, above) : NULL;

	for (size_t i = 0; i < (*prefix ? JACO_ARRAY_SIZE(order) : 1); i++) {
		const json_t *answer = paths_get_sample(paths, prefix, order[i]);
		const char *target = paths_find_own_target(paths, answer);

		if (parent ? json_equal(answer, parent) : answer_is_closed(answer))
			continue;
		if (i > 0 && target && paths_is_below(target, prefix))
			continue;
		json_object_set(paths->routes, prefix, (json_t *)answer);
		json_object_set_new(paths->examples, prefix,
				    json_sprintf("%s%s", prefix, order[i] ? "/" : ""));
		return;
	}
}

/* A request header may carry an identity, or keep a client from forging one. */
static bool paths_keeps_rules(const json_t *route, const json_t *answer)
{
	static const char *const keys[] = {"allow", "basic_auth", "forward_auth"};
	const json_t *request = json_object_get(json_object_get(answer, "headers"), "request");

	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++)
		if (json_object_get(answer, keys[i]) &&
		    !json_equal(json_object_get(answer, keys[i]), json_object_get(route, keys[i])))
			return false;
	return !request ||
	       !json_equal(json_object_get(answer, "upstream"),
			   json_object_get(route, "upstream")) ||
	       json_equal(request, json_object_get(json_object_get(route, "headers"), "request"));
}

/* Does @route let a request reach an upstream that Caddy's @answer would have stopped? */
static bool paths_is_opened(const struct paths *paths, const json_t *route, const json_t *answer,
			    const char *path, bool is_directory)
{
	const char *target = paths_find_own_target(paths, answer);

	if (!json_object_get(route, "upstream"))
		return false;
	if (json_object_size(answer) == 0)
		return !is_directory;
	if (json_object_get(answer, "redirect") && !(target && paths_is_below(target, path)))
		return true;
	return json_object_get(answer, "denied") || !paths_keeps_rules(route, answer);
}

static void paths_check_sample(struct paths *paths, const char *prefix, enum sample sample)
{
	const json_t *answer = paths_get_sample(paths, prefix, sample);
	const char *path =
		jaco_arena_printf(paths->trail->arena, "%s%s", prefix, sample_examples[sample]);
	const char *at = paths_find_route(paths, jaco_arena_printf(paths->trail->arena, "%s%s",
								   prefix, sample_endings[sample]));
	const json_t *route = at ? json_object_get(paths->routes, at) : NULL;
	/* "/api", where Caddy has a rule for the paths below it */
	bool is_directory = sample == SAMPLE_EXACT &&
			    json_equal(route, paths_get_sample(paths, prefix, SAMPLE_SLASH));

	if (json_equal(route, answer) || (answer_is_closed(route) && answer_is_closed(answer)))
		return;
	/* as for the pages of a login service: the protected upstream gets no such request */
	if (is_directory && json_object_get(answer, "upstream") &&
	    json_equal(answer, paths_get_sample(paths, prefix, SAMPLE_BESIDE)) &&
	    !json_equal(json_object_get(answer, "upstream"), json_object_get(route, "upstream")))
		return;
	if (paths_is_opened(paths, route, answer, path, is_directory))
		trail_block(paths->trail,
			    "routes match prefixes of whole segments, so they cannot keep its rule "
			    "for %.200s",
			    path);
	else if (!at)
		trail_note(paths->trail, "paths such as %.200s have no route", path);
	else if (sample == SAMPLE_SLASH &&
		 json_equal(answer, paths_get_sample(paths, prefix, SAMPLE_BELOW)))
		return;
	else if (!is_directory || json_object_get(answer, "redirect"))
		trail_note(paths->trail, "%.150s is now treated like %.150s", path,
			   trail_text(json_object_get(paths->examples, at)));
}

static void paths_check(struct paths *paths)
{
	const json_t *route;
	const char *prefix;

	for (size_t i = 0; i < paths->prefixes.n; i++)
		for (enum sample sample = 0; sample < N_SAMPLES; sample++)
			if (i > 0 || sample == SAMPLE_SLASH)
				paths_check_sample(paths, paths->prefixes.items[i], sample);
	json_object_foreach(paths->routes, prefix, route)
	{
		const json_t *stripped = json_object_get(route, "strip_path");

		if (stripped && !jaco_str_eq_nocase(trail_text(stripped), prefix))
			trail_block(paths->trail, "the route for %.150s/ cannot remove only %.150s",
				    prefix, trail_text(stripped));
	}
}

json_t *paths_translate(struct trail *trail)
{
	json_auto_t *samples = json_object();
	json_auto_t *examples = json_object();
	struct paths paths = {
		.trail = trail, .samples = samples, .routes = json_object(), .examples = examples};

	paths_sample_all(&paths);
	for (size_t i = 0; i < paths.prefixes.n; i++)
		paths_add_route(&paths, paths.prefixes.items[i]);
	paths_check(&paths);
	if (json_object_size(paths.routes) == 0 && trail->notes.n > 0)
		trail_block(trail, "a route cannot serve only the path /");
	return paths.routes;
}
