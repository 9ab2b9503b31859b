/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/rules/provenance.h"

#include <string.h>

#include "libjaco/base/str.h"

#define LOCAL "local:"

/* Terminals act on control characters, chats on backticks, and both on marks of direction. */
static const char *provenance_clean(const char *subject, struct jaco_arena *arena)
{
	unsigned char *text = (unsigned char *)jaco_arena_strdup(arena, subject);

	for (unsigned char *at = text; *at; at++) {
		if (*at == '`')
			*at = '\'';
		else if (*at < ' ' || *at == 0x7f)
			*at = ' ';
		else if (*at == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0)
			memset(at, ' ', 2);
		else if (*at == 0xe2 && ((at[1] == 0x80 && at[2] >= 0xa8 && at[2] <= 0xae) ||
					 (at[1] == 0x81 && at[2] >= 0xa6 && at[2] <= 0xa9)))
			memset(at, ' ', 3);
	}
	return (const char *)text;
}

static bool provenance_is_login(const char *login)
{
	size_t n = 0;

	while (login[n] && (jaco_ascii_is_alnum(login[n]) || strchr("._-", login[n])))
		n++;
	return n > 0 && !login[n];
}

struct wire_provenance *jaco_provenance_make(const char *identity,
					     const struct wire_provenance *claim,
					     const struct wire_provenance *code,
					     struct jaco_arena *arena)
{
	struct wire_provenance *out = jaco_arena_alloc(arena, sizeof(*out));

	out->identity = identity;
	if (claim && claim->login && provenance_is_login(claim->login) &&
	    jaco_str_starts(identity, LOCAL) &&
	    !jaco_str_eq(identity + strlen(LOCAL), claim->login))
		out->login = claim->login;
	if (!code || !code->commit || !*code->commit ||
	    code->commit[strspn(code->commit, "0123456789abcdef")])
		return out;
	out->commit = code->commit;
	out->subject = code->subject ? provenance_clean(code->subject, arena) : NULL;
	out->dirty = code->dirty;
	return out;
}

const char *jaco_provenance_name_person(const struct wire_provenance *provenance,
					struct jaco_arena *arena)
{
	const char *identity = provenance->identity ? provenance->identity : "-";

	return provenance->login ? jaco_arena_printf(arena, "%s (%s)", provenance->login, identity)
				 : identity;
}

const char *jaco_provenance_name_commit(const struct wire_provenance *provenance,
					struct jaco_arena *arena)
{
	if (!provenance || !provenance->commit)
		return NULL;
	return jaco_arena_printf(arena, "%.7s%s", provenance->commit,
				 provenance->dirty ? "-dirty" : "");
}

const char *jaco_provenance_describe(const struct wire_provenance *provenance,
				     struct jaco_arena *arena)
{
	const char *commit = jaco_provenance_name_commit(provenance, arena), *person;

	if (!provenance)
		return NULL;
	person = jaco_provenance_name_person(provenance, arena);
	if (commit && provenance->subject)
		commit = jaco_arena_printf(arena, "%s \"%s\"", commit, provenance->subject);
	return jaco_arena_printf(arena, "%s%sby %s", commit ? commit : "", commit ? ", " : "",
				 person);
}

const char *jaco_provenance_find_note(const struct wire_provenance *provenance, const char *message)
{
	return message && provenance && provenance->commit &&
			       jaco_str_starts(provenance->commit, message)
		       ? NULL
		       : message;
}
