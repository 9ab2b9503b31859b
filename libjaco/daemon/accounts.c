/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/accounts.h"

#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"

void jaco_accounts_key(const char *directory, const char *contact, char out[static JACO_KEY_MAX])
{
	char text[1024], digest[JACO_SHA256_TEXT_BYTES];

	(void)jaco_str_format(text, sizeof(text), "%s %s", directory, contact);
	jaco_sha256_text(text, strlen(text), digest);
	(void)jaco_str_format(out, JACO_KEY_MAX, JACO_ACCOUNTS "%.32s", digest);
}

unsigned jaco_accounts_rank(const char *key, const struct wire_acme_account *account,
			    const char *directory, const char *contact)
{
	char own[JACO_KEY_MAX];

	if (!jaco_str_eq(account->directory, directory))
		return 0;
	jaco_accounts_key(directory, contact, own);
	return 1 + (strcmp(key, own) == 0) + (account->url ? 2 : 0);
}
