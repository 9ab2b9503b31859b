/* SPDX-License-Identifier: Apache-2.0
 *
 * chat.c - see chat.h. */
#include "daemons/hookd/notify/chat.h"

#include <string.h>
#include <strings.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"

/* "root@n1" and "web@sha256:..." mention nobody, but some chats find a group even in a word. */
static bool chat_is_mention(const char *text, const char *at)
{
	static const char *const groups[] = {"all", "channel", "everyone", "here", "room"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(groups); i++)
		if (strncasecmp(at + 1, groups[i], strlen(groups[i])) == 0)
			return true;
	return at == text || !jaco_ascii_is_alnum(at[-1]);
}

/* Markdown decodes "&#64;here". */
static bool chat_is_entity(const char *at)
{
	size_t n = 1;

	while (at[n] == '#' || jaco_ascii_is_alnum(at[n]))
		n++;
	return n > 1 && at[n] == ';';
}

void chat_escape(struct jaco_buf *out, const char *text)
{
	bool is_in_tag = false;

	for (const char *c = text; *c; c++) {
		if (*c == '<' && (c[1] != ' ' || strchr(c, '>'))) {
			jaco_buf_add_str(out, "&lt;");
			is_in_tag = true;
		} else if (*c == '>' && is_in_tag) {
			jaco_buf_add_str(out, "&gt;");
			is_in_tag = false;
		} else if (*c == '&' && chat_is_entity(c)) {
			jaco_buf_add_str(out, "&amp;");
		} else {
			jaco_buf_add(out, c, 1);
		}
		if ((*c == '@' && chat_is_mention(text, c)) || (*c == ']' && c[1] == '('))
			jaco_buf_add_str(out, ZERO_WIDTH_SPACE);
	}
}
