/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/status/remedy.h"

#include <string.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

#define WORDS_MAX    32 /* as in remedy_command */
#define COMMANDS_MAX 16

static void remedy_insert(struct wire_strs *words, size_t at, const char *word)
{
	if (words->n == WORDS_MAX)
		return;
	memmove(words->v + at + 1, words->v + at, (words->n++ - at) * sizeof(*words->v));
	words->v[at] = word;
}

/* Split @n bytes of a template at the blanks outside single quotes.  "{script}" is for a shell. */
static struct wire_strs remedy_split(const char *at, size_t n, const char *const *values,
				     struct jaco_arena *arena)
{
	struct wire_strs words = {.v = jaco_arena_alloc_n(arena, WORDS_MAX, sizeof(*words.v))};
	const char *end = at + n;

	if (values && jaco_str_starts(at, "{script}")) {
		remedy_insert(&words, 0, "sh");
		remedy_insert(&words, 1, "-c");
	}
	while (at < end) {
		bool is_quoted = *at == '\'';
		size_t len = strcspn(at += is_quoted, is_quoted ? "'`" : " `");

		if (len)
			remedy_insert(&words, words.n, jaco_faults_fill(at, len, values, arena));
		at += len + (at + len < end);
	}
	return words;
}

static bool remedy_is(const struct wire_strs *words, const char *const *start)
{
	for (size_t i = 0; start[i]; i++)
		if (i == words->n || (*start[i] && !jaco_str_eq(words->v[i], start[i])))
			return false;
	return true;
}

static void remedy_name_deployment(struct wire_strs *apply, const struct wire_deployment *target)
{
	const char *of = target->preview_of;
	bool is_preview =
		of && jaco_str_starts(target->name, of) && target->name[strlen(of)] == '-';

	if (is_preview) {
		remedy_insert(apply, 2, "--preview");
		remedy_insert(apply, 3, target->name + strlen(of) + 1);
	}
	if (target->renamed || (of && !is_preview)) {
		remedy_insert(apply, 2, "--name");
		remedy_insert(apply, 3, is_preview ? of : target->name);
	}
}

static void remedy_print(struct jaco_buf *text, const struct wire_strs *words)
{
	for (size_t i = 0; i < words->n; i++)
		jaco_buf_printf(text, "%c%s", i ? ' ' : '`', words->v[i]);
	jaco_buf_add_char(text, '`');
}

static void remedy_add_command(struct jaco_remedy *remedy, struct wire_strs words,
			       struct jaco_arena *arena)
{
	if (!words.n || remedy->n_commands == COMMANDS_MAX)
		return;
	*JACO_ARENA_APPEND(arena, remedy->commands, remedy->n_commands) =
		(struct wire_remedy_command){.words = words};
}

void jaco_remedy_add(struct jaco_remedy *remedy, const struct jaco_remedy_scope *scope,
		     const char *template, const char *const *values)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT;
	struct jaco_arena *arena = scope->arena;
	bool has_directory = false;

	jaco_buf_add_str(&text, remedy->text ? remedy->text : "");
	for (const char *at = template; *at;) {
		size_t n = strcspn(at, "`");
		struct wire_strs words;
		bool is_apply;

		jaco_buf_add_str(&text, jaco_faults_fill(at, n, values, arena));
		if (!at[n])
			break;
		at += n + 1;
		n = strcspn(at, "`");
		words = remedy_split(at, n, values, arena);
		is_apply = scope->deployment && remedy_is(&words, JACO_VALUES("jaco", "apply"));
		if (is_apply) {
			remedy_name_deployment(&words, scope->deployment);
			remedy_print(&text, &words);
		} else {
			jaco_buf_printf(&text, "`%s`", jaco_faults_fill(at, n, values, arena));
		}
		remedy_add_command(remedy, words, arena);
		at += n + (at[n] == '`');
		/* it takes the files in the current directory, whichever project they belong to */
		if (is_apply && !has_directory) {
			n = jaco_str_starts(at, " again") ? strlen(" again") : 0;
			jaco_buf_printf(&text, "%.*s in the directory of %s", (int)n, at,
					scope->deployment->name);
			at += n;
			has_directory = true;
		}
	}
	remedy->text = jaco_arena_strdup(arena, jaco_buf_str(&text));
}

const char *jaco_remedy_for(const struct wire_deployment *deployment, const char *template,
			    struct jaco_arena *arena)
{
	struct jaco_remedy remedy = {.text = NULL};

	jaco_remedy_add(&remedy, &(struct jaco_remedy_scope){deployment, .arena = arena}, template,
			NULL);
	return remedy.text;
}

const char *jaco_remedy_registry(const char *image, struct jaco_arena *arena)
{
	char registry[JACO_REGKEY_BYTES];

	return image && jaco_imageref_repository(image, registry)
		       ? jaco_arena_strndup(arena, registry, strcspn(registry, "/"))
		       : "the registry";
}
