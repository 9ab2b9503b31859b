/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/notify/chat.h"

#include <string.h>

#include "libjaco/daemon/config.h"
#include "tests/lib/test.h"

#define GAP "\xe2\x80\x8b"

static void expect(const char *text, const char *escaped)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	chat_escape(&out, text, true);
	JT_STR(jaco_buf_str(&out), escaped ? escaped : text);
}

JT_CASE(mentions_become_text)
{
	expect("<!channel> <@U01> a -> b", "&lt;!channel&gt; &lt;@" GAP "U01&gt; a -> b");
	expect("<users/all> <at>ada</at>", "&lt;users/all&gt; &lt;at&gt;ada&lt;/at&gt;");
	expect("@ada, (@here) @**all**", "@" GAP "ada, (@" GAP "here) @" GAP "**all**");
	expect("x@everyone x@Room", "x@" GAP "everyone x@" GAP "Room");
	expect("&#64;here &lt;!here&gt;", "&amp;#64;here &amp;lt;!here&amp;gt;");
}

JT_CASE(links_show_their_target)
{
	expect("<https://a.test|fix> < b|c>", "&lt;https://a.test|fix&gt; &lt; b|c&gt;");
	expect("![fix](https://a.test)", "![fix]" GAP "(https://a.test)");
	expect("<img src=//a.test", "&lt;img src=//a.test");
}

JT_CASE(commands_and_addresses_are_unchanged)
{
	expect("run `jaco server add root@HOST && psql < dump`", NULL);
	expect("ghcr.io/a/web@sha256:00 [::1]:80 https://a.test/?a=1&b=2 2>&1", NULL);
	expect("", NULL);
}

static json_t *body_for(const char *url, const char *text)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	json_t *event = json_pack("{ss ss}", "event", "alarm", "text", text);
	json_t *body = chat_body(jaco_config_shown(url, &arena), url, event);

	json_decref(event);
	return body;
}

/* @expected is JSON with single quotes. */
static void expect_body(const char *url, const char *expected)
{
	json_t *body = body_for(url, "<b> @here"), *wanted;
	char text[512];

	for (size_t i = 0; i <= strlen(expected); i++)
		text[i] = expected[i] == '\'' ? '"' : expected[i];
	wanted = json_loads(text, JSON_DECODE_ANY, NULL);
	if (!json_equal(body, wanted))
		fail_msg("%s gets %s", url, json_dumps(body, JSON_ENCODE_ANY));
	json_decref(wanted);
	json_decref(body);
}

#define PLAIN   "'<" GAP "b> @" GAP "here'"
#define FIELDS  "'event':'alarm','text':'&lt;b&gt; @" GAP "here'"
#define DISCORD "{'content':" PLAIN ",'allowed_mentions':{'parse':[]}}"
#define TEAMS                                                                                      \
	"{" FIELDS ",'type':'message','attachments':[{"                                            \
	"'contentType':'application/vnd.microsoft.card.adaptive','content':{"                      \
	"'type':'AdaptiveCard','version':'1.2',"                                                   \
	"'body':[{'type':'TextBlock','text':" PLAIN ",'wrap':true}]}}]}"

JT_CASE(each_service_gets_its_own_body)
{
	expect_body("https://hooks.slack.com/services/T0/B0/x", "{" FIELDS "}");
	expect_body("https://mattermost.example.com/hooks/x", "{" FIELDS "}");
	expect_body("https://discord.com/api/webhooks/1/x", DISCORD);
	expect_body("https://ptb.discordapp.com/api/webhooks/1/x?thread_id=2", DISCORD);
	expect_body("https://a.b.environment.api.powerplatform.com:443/powerautomate/x", TEAMS);
	expect_body("https://prod-1.westeurope.logic.azure.com/workflows/x?sig=y", TEAMS);
	expect_body("https://chat.googleapis.com/v1/spaces/A/messages?key=k", "{'text':" PLAIN "}");
	expect_body("https://api.telegram.org/bot1:x/sendMessage?chat_id=2", "{'text':" PLAIN "}");
	expect_body("https://ntfy.sh/slack", PLAIN);
	expect_body("https://me:secret@NTFY.example.com:8443/ops?priority=4", PLAIN);
}

JT_CASE(other_urls_get_the_event)
{
	expect_body("https://discord.com/api/webhooks/1/x/slack?wait=true", "{" FIELDS "}");
	expect_body("https://ntfy.sh/ops?tpl=yes&m={{.text}}", "{" FIELDS "}");
	expect_body("https://ntfy.sh/ops?m={{.text}}&template=yes", "{" FIELDS "}");
	expect_body("https://notdiscord.com/api/webhooks/1/x", "{" FIELDS "}");
	expect_body("https://example.com/discord.com/ntfy.sh/", "{" FIELDS "}");
}

JT_CASE(discord_gets_no_more_than_it_accepts)
{
	char text[1025] = "x";
	json_t *body, *content;

	memset(text + 1, '@', sizeof(text) - 2); /* the limit is within a zero-width space */
	body = body_for("https://discord.com/api/webhooks/1/x", text);
	content = json_object_get(body, "content");
	JT_EQ(json_string_length(content), 2000);
	json_decref(body);
}

JT_MAIN(JT_RUN(mentions_become_text), JT_RUN(links_show_their_target),
	JT_RUN(commands_and_addresses_are_unchanged), JT_RUN(each_service_gets_its_own_body),
	JT_RUN(other_urls_get_the_event), JT_RUN(discord_gets_no_more_than_it_accepts))
