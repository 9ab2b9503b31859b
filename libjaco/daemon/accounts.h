/* SPDX-License-Identifier: Apache-2.0
 *
 * accounts.h - selects the certificate authority account for an order.  Pure.
 *
 * One account serves all contact addresses: an external account binding can be used only once.
 * Clusters created by earlier versions may have one account for each address, and keep them, since
 * TXT records name them. */
#pragma once

#include "libjaco/base/limits.h"
#include "libjaco/wire/wire.h"

#define JACO_ACCOUNTS "/acme/account/"

/* Build the store key of a new account for @contact, which may be "". */
void jaco_accounts_key(const char *directory, const char *contact, char out[static JACO_KEY_MAX]);

/* Rank the account at @key for @contact at @directory; 0: unusable.  The caller uses the first
 * account with the highest rank. */
unsigned jaco_accounts_rank(const char *key, const struct wire_acme_account *account,
			    const char *directory, const char *contact);
