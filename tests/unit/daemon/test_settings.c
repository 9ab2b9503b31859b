/* SPDX-License-Identifier: Apache-2.0
 *
 * What the cluster keeps of a jacod.yaml, and what a new server gets of that. */
#include "libjaco/daemon/settings.h"

#include <string.h>

#include "libjaco/base/limits.h"
#include "tests/lib/test.h"

static const char *list(const char *text, struct jaco_arena *arena)
{
	return jaco_settings_list(text, strlen(text), arena);
}

JT_CASE(each_key_is_one_line_and_urls_have_no_value)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(list("# comment\nwg_port: 7\ndns:\n  forwarders:\n  - 9.9.9.9\n  - '[::1]:53'\n"
		    "hooks: {url: 'https://chat.test/secret'}\notlp_endpoint: "
		    "http://u:p@a\nengine:\n",
		    &arena),
	       "wg_port: \"7\"\ndns.forwarders: [\"9.9.9.9\", \"[::1]:53\"]\nhooks.url:\n"
	       "otlp_endpoint:\n");
	JT_STR(list("acme_ca: [https://ca.test/secret]", &arena), "acme_ca:\n");
	JT_STR(list("# nothing\n", &arena), "");
	JT_NULL(list("a: [", &arena));
}

JT_CASE(a_value_that_does_not_fit_leaves_its_key)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	JT_STR(list(jaco_arena_printf(&arena, "acme_ca: %0*d\nlog_level: debug", JACO_SETTINGS_MAX,
				      0),
		    &arena),
	       "acme_ca:\nlog_level: \"debug\"\n");
}

JT_CASE(only_what_holds_on_another_machine_is_portable)
{
	static const struct {
		const char *line;
		bool is_portable;
	} cases[] = {
		{"reschedule_after: \"20s\"\n", true},
		{"ingress.trusted_proxies: [\"10.0.0.0/8\"]\n", true},
		{"ingress.http_addr: [\"0.0.0.0:8080\", \"[::]:8080\"]\n", true},
		{"ingress.https_addr: \"off\"\n", true},
		{"ingress.access_log: \"/var/log/jaco/proxyd/access\"\n", true},
		{"ingress.http_addr: [\"0.0.0.0:8080\", \"203.0.113.1:80\"]\n", false},
		{"cluster_addr: \"203.0.113.1:7101\"\n", false},
		{"dns.public_addresses: [\"203.0.113.1\"]\n", false},
		{"listen_addr: \"127.0.0.1:7000\"\n", true},
		{"engine: \"podman\"\n", false},
		{"hooks.url:\n", false},
		{"hooks.command: \"/usr/local/bin/page\"\n", false},
		{"acme_dns_server: \"ns.test\"\n", false}, /* it needs its key file */
		{"of_a_newer_version: \"1\"\n", false},
		{"wg_port: \"seven\"\n", false},
	};
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++) {
		struct jaco_settings_parts parts =
			jaco_settings_split(cases[i].line, false, &arena);

		JT_STR(parts.portable, cases[i].is_portable ? cases[i].line : "");
		JT_STR(parts.bound, cases[i].is_portable ? "" : cases[i].line);
	}
	JT_STR(jaco_settings_split("dns.public_addresses: [\"203.0.113.1\"]", true, &arena).bound,
	       "");
}

JT_MAIN(JT_RUN(each_key_is_one_line_and_urls_have_no_value),
	JT_RUN(a_value_that_does_not_fit_leaves_its_key),
	JT_RUN(only_what_holds_on_another_machine_is_portable))
