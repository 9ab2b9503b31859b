/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/contact.h"

#include <string.h>

#include "libjaco/base/str.h"

static bool contact_is_used(const struct certd *certd, const char *address)
{
	const struct jaco_view_entry *entry;

	if (strcmp(certd->daemon->config.acme_email, address) == 0)
		return true;
	JACO_VIEW_FOREACH(&certd->daemon->view, "/deployment/", entry)
		if (jaco_str_eq(((const struct wire_deployment *)entry->msg)->acme_email, address))
			return true;
	return false;
}

static void contact_add(const char *address, char out[static CONTACT_BYTES])
{
	size_t n = strlen(out);

	if (n + strlen(address) + 2 <= CONTACT_BYTES)
		(void)jaco_str_format(out + n, CONTACT_BYTES - n, "%s%s", n ? " " : "", address);
}

void contact_merge(const struct certd *certd, const char *known, const char *contact,
		   char out[static CONTACT_BYTES])
{
	char copy[CONTACT_BYTES], *save = NULL, *word;
	bool is_known = !*contact;

	(void)jaco_str_copy(copy, sizeof(copy), known);
	out[0] = '\0';
	for (word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save)) {
		bool is_own = strcmp(word, contact) == 0;

		is_known |= is_own;
		if (is_own || contact_is_used(certd, word))
			contact_add(word, out);
	}
	if (!is_known)
		contact_add(contact, out);
}

void contact_write(const char *contacts, struct jaco_buf *out)
{
	char copy[CONTACT_BYTES], *save = NULL, *word;
	const char *comma = "";

	(void)jaco_str_copy(copy, sizeof(copy), contacts);
	jaco_buf_add_str(out, "\"contact\":[");
	for (word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save)) {
		jaco_buf_printf(out, "%s\"mailto:%s\"", comma, word);
		comma = ",";
	}
	jaco_buf_add_char(out, ']');
}
