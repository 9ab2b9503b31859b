/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/hookd/notify/chat.h"

#include "tests/lib/test.h"

#define GAP "\xe2\x80\x8b"

static void expect(const char *text, const char *escaped)
{
	jaco_auto(jaco_buf) struct jaco_buf out = JACO_BUF_INIT;

	chat_escape(&out, text);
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

JT_MAIN(JT_RUN(mentions_become_text), JT_RUN(links_show_their_target),
	JT_RUN(commands_and_addresses_are_unchanged))
