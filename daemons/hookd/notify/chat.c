/* SPDX-License-Identifier: Apache-2.0
 *
 * chat.c - see chat.h. */
#include "daemons/hookd/notify/chat.h"

#include <fnmatch.h>
#include <string.h>
#include <strings.h>

#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"
#define TEXT_BYTES       2000 /* Discord's limit, which is the lowest */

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

void chat_escape(struct jaco_buf *out, const char *text, bool use_entities)
{
	bool is_in_tag = false;

	for (const char *c = text; *c; c++) {
		if (*c == '<' && (c[1] != ' ' || strchr(c, '>'))) {
			jaco_buf_add_str(out, use_entities ? "&lt;" : "<" ZERO_WIDTH_SPACE);
			is_in_tag = use_entities;
		} else if (*c == '>' && is_in_tag) {
			jaco_buf_add_str(out, "&gt;");
			is_in_tag = false;
		} else if (*c == '&' && chat_is_entity(c)) {
			jaco_buf_add_str(out, use_entities ? "&amp;" : "&" ZERO_WIDTH_SPACE);
		} else {
			jaco_buf_add(out, c, 1);
		}
		if ((*c == '@' && chat_is_mention(text, c)) || (*c == ']' && c[1] == '('))
			jaco_buf_add_str(out, ZERO_WIDTH_SPACE);
	}
}

static json_t *chat_teams_card(const char *text)
{
	json_t *block = json_pack("{ss ss sb}", "type", "TextBlock", "text", text, "wrap", true);

	return json_pack("{ss s[{ss s{ss ss s[o]}}]}", "type", "message", "attachments",
			 "contentType", "application/vnd.microsoft.card.adaptive", "content",
			 "type", "AdaptiveCard", "version", "1.2", "body", block);
}

static bool chat_matches(const char *text, const char *pattern)
{
	return fnmatch(pattern, text, FNM_CASEFOLD | FNM_EXTMATCH) == 0;
}

json_t *chat_body(const char *origin, const char *url, json_t *event)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_INIT, html = JACO_BUF_INIT;
	json_t *field = json_object_get(event, "text");
	char cut[TEXT_BYTES + 1];

	chat_escape(&text, json_string_value(field), false);
	(void)jaco_str_copy(cut, sizeof(cut), jaco_buf_str(&text));
	jaco_str_make_utf8(cut);
	if (chat_matches(origin, "*[/.]discord?(app).com/*") && !strstr(url, "/slack"))
		return json_pack("{ss s{s[]}}", "content", cut, "allowed_mentions", "parse");
	if (chat_matches(origin, "*/@(chat.googleapis.com|api.telegram.org)/*"))
		return json_pack("{ss}", "text", cut); /* Google Chat refuses other fields */
	if (chat_matches(origin, "*/ntfy.*") && !chat_matches(url, "*[?&]@(tpl|template)=*"))
		return json_string(cut);
	/* Workflows that are not for Teams have the same hosts, and read the other fields. */
	if (chat_matches(origin, "*.@(api.powerplatform|logic.azure).com[:/]*"))
		json_object_update_new(event, chat_teams_card(cut));
	/* Slack and Mattermost show only this field; scripts need the others unchanged. */
	chat_escape(&html, json_string_value(field), true);
	json_string_set_nocheck(field, jaco_buf_str(&html));
	return json_incref(event);
}
