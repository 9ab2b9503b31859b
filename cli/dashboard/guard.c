/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/guard.h"

#include <string.h>

#include "cli/dashboard/pages.h"
#include "libjaco/base/str.h"

/* clang-format off */
static const struct {
	const char *name, *type, *text;
} pages[] = {
	{"", "text/html; charset=utf-8", pages_page_html},
	{"page.css", "text/css; charset=utf-8", pages_page_css},
	{"sign_in.html", "text/html; charset=utf-8", pages_sign_in_html},
#define SCRIPT(name) {#name ".js", "text/javascript; charset=utf-8", pages_##name##_js}
	SCRIPT(actions),
	SCRIPT(amend),
	SCRIPT(app),
	SCRIPT(changes),
	SCRIPT(chart),
	SCRIPT(create),
	SCRIPT(data),
	SCRIPT(deployment),
	SCRIPT(dom),
	SCRIPT(drain),
	SCRIPT(events),
	SCRIPT(graphs),
	SCRIPT(load),
	SCRIPT(logs),
	SCRIPT(manifest),
	SCRIPT(marks),
	SCRIPT(mask),
	SCRIPT(model),
	SCRIPT(nodes),
	SCRIPT(overview),
	SCRIPT(patch),
	SCRIPT(problems),
	SCRIPT(range),
	SCRIPT(run),
	SCRIPT(secrets),
	SCRIPT(shell),
	SCRIPT(sign_in),
	SCRIPT(story),
	SCRIPT(style),
	SCRIPT(terminal),
	SCRIPT(tokens),
	SCRIPT(words),
};
/* clang-format on */

bool guard_is_own_page(const struct jaco_httpd_call *http, const char *scheme)
{
	char host[512], origin[512], site[32], mode[32]; /* large enough for any domain name */
	bool has_origin = jaco_httpd_header(http, "Origin", origin, sizeof(origin)) || *origin;

	if (!jaco_httpd_header(http, "Host", host, sizeof(host)))
		return false;
	if (has_origin &&
	    (!jaco_str_starts(origin, scheme) || !jaco_str_eq(origin + strlen(scheme), host)))
		return false;
	if (!jaco_httpd_header(http, "Sec-Fetch-Site", site, sizeof(site)) ||
	    jaco_str_eq(site, "same-origin") || jaco_str_eq(site, "none"))
		return true;
	return jaco_str_eq(jaco_httpd_path(http), "/") &&
	       jaco_httpd_header(http, "Sec-Fetch-Mode", mode, sizeof(mode)) &&
	       jaco_str_eq(mode, "navigate");
}

bool guard_send_page(struct jaco_httpd_call *http, const char *name)
{
	char fields[1024];

	for (size_t i = 0; i < JACO_ARRAY_SIZE(pages); i++) {
		if (!jaco_str_eq(name, pages[i].name))
			continue;
		(void)jaco_str_format(fields, sizeof(fields), "Content-Type: %s\r\n" GUARD_FIELDS,
				      pages[i].type);
		jaco_httpd_reply(http, 200, fields, pages[i].text, strlen(pages[i].text));
		return true;
	}
	return false;
}
