/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/engine/create/resolv.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/cidr.h"

void resolv_host_search(const char *text, char out_search[static RESOLV_SEARCH_BYTES])
{
	out_search[0] = '\0';
	while (*text) {
		size_t n = strcspn(text, "\n");
		size_t key = strcspn(text, " \t\n");

		if ((key == 6 && memcmp(text, "search", key) == 0) ||
		    (key == 6 && memcmp(text, "domain", key) == 0)) {
			const char *value = text + key + strspn(text + key, " \t");

			jaco_str_format(out_search, RESOLV_SEARCH_BYTES, "%.*s",
					(int)JACO_MIN((size_t)(text + n - value),
						      (size_t)RESOLV_SEARCH_BYTES - 1),
					value);
		}
		text += n + (text[n] == '\n');
	}
}

/* Values that are empty or contain whitespace or control characters would corrupt the line. */
static bool resolv_is_word(const char *text)
{
	for (const char *c = text; *c; c++)
		if ((unsigned char)*c <= ' ' || *c == 0x7f)
			return false;
	return *text != '\0';
}

static void resolv_add_line(struct jaco_buf *out, const char *key, const struct jaco_strings *words)
{
	bool is_begun = false;

	for (size_t i = 0; i < words->n; i++) {
		if (!resolv_is_word(words->items[i]) || jaco_str_eq(words->items[i], "."))
			continue; /* "." means no search domain, as in the engine */
		jaco_buf_printf(out, "%s %s", is_begun ? "" : key, words->items[i]);
		is_begun = true;
	}
	if (is_begun)
		jaco_buf_add_char(out, '\n');
}

static bool resolv_has_ndots(const struct jaco_strings *options)
{
	for (size_t i = 0; i < options->n; i++)
		if (jaco_str_starts(options->items[i], "ndots:"))
			return true;
	return false;
}

void resolv_render(struct jaco_buf *out, const uint32_t *servers, size_t n,
		   const struct jaco_service *service, const char *host_search)
{
	for (size_t i = 0; i < n && i < RESOLV_SERVERS_MAX; i++) {
		char text[JACO_IPV4_TEXT_BYTES];

		jaco_ipv4_render(text, servers[i]);
		jaco_buf_printf(out, "nameserver %s\n", text);
	}
	if (service->dns_search.n > 0)
		resolv_add_line(out, "search", &service->dns_search);
	else if (*host_search)
		jaco_buf_printf(out, "search %s\n", host_search);
	if (!resolv_has_ndots(&service->dns_opt))
		jaco_buf_add_str(out, "options ndots:0\n");
	resolv_add_line(out, "options", &service->dns_opt);
}
