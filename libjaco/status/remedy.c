/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/remedy.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

#define APPLY     "`jaco apply"
#define DIRECTORY " in the directory of "

/* The options that make jaco apply deploy @deployment; NULL: it needs none. */
static const char *remedy_options(const struct wire_deployment *deployment,
				  struct jaco_arena *arena)
{
	const char *of = deployment->preview_of;

	if (of && jaco_str_starts(deployment->name, of) && deployment->name[strlen(of)] == '-')
		return jaco_arena_printf(arena, "%s%s --preview %s",
					 deployment->renamed ? " --name " : "",
					 deployment->renamed ? of : "",
					 deployment->name + strlen(of) + 1);
	return of || deployment->renamed ? jaco_arena_printf(arena, " --name %s", deployment->name)
					 : NULL;
}

/* jaco apply takes the files in the current directory, whichever project they belong to. */
static const char *remedy_add_directory(const struct wire_deployment *deployment,
					const char *remedy, struct jaco_arena *arena)
{
	const char *at = strstr(remedy, APPLY), *end = at ? strchr(at + 1, '`') : NULL;

	if (!end || strstr(remedy, DIRECTORY) || strstr(remedy, " with the files of "))
		return remedy;
	end += jaco_str_starts(end, "` again") ? strlen("` again") : 1;
	return jaco_arena_printf(arena, "%.*s" DIRECTORY "%s%s", (int)(end - remedy), remedy,
				 deployment->name, end);
}

const char *jaco_remedy_for(const struct wire_deployment *deployment, const char *remedy,
			    struct jaco_arena *arena)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	const char *options = deployment ? remedy_options(deployment, arena) : NULL, *at;

	if (!deployment || !remedy)
		return remedy;
	remedy = remedy_add_directory(deployment, remedy, arena);
	if (!options)
		return remedy;
	while ((at = strstr(remedy, APPLY))) {
		size_t n = (size_t)(at - remedy) + strlen(APPLY);

		jaco_buf_add(&text, remedy, n);
		remedy += n;
		if (!jaco_str_starts(remedy, options))
			jaco_buf_add_str(&text, options);
	}
	jaco_buf_add_str(&text, remedy);
	return jaco_arena_strdup(arena, jaco_buf_str(&text));
}

const char *jaco_remedy_registry(const char *image, struct jaco_arena *arena)
{
	char registry[JACO_REGKEY_BYTES];

	return image && jaco_imageref_repository(image, registry)
		       ? jaco_arena_strndup(arena, registry, strcspn(registry, "/"))
		       : "the registry";
}
