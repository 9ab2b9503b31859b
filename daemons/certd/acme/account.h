/* SPDX-License-Identifier: Apache-2.0
 *
 * account.h - finds or registers the ACME account for an order.  The whole cluster shares one
 * account per authority (libjaco/wire/accounts.h).
 *
 * The key is stored before it is registered, so if certd dies during registration, the account can
 * be recovered by its key (RFC 8555 section 7.3). */
#pragma once

#include "daemons/certd/acme/order.h"

/* The stored account to use for @contact, or NULL. */
const struct wire_acme_account *account_find(const struct certd *certd, const char *directory,
					     const char *contact);

/* Is it time to check again whether the authority of @account supports dns-persist-01? */
bool account_is_stale(const struct wire_acme_account *account);

/* Select the next authority that may support dns-persist-01; false if there is none. */
bool account_choose(struct order *order);

/* Find or create the account, then call @next.  A dns-persist-01 order ends instead if its TXT
 * record does not name the account. */
void account_open(struct order *order, void (*next)(struct order *order));

/* Learn from @authz whether the authority supports dns-persist-01 and what the TXT record must
 * contain.  False: the existing record does not match, and the order ends until it does. */
bool account_learn(struct order *order, const struct answer_authorization *authz);

/* The name is already validated, so no challenge supplies the account URI: use the account URL. */
void account_assume(struct order *order);

/* Register the account key, also when the authority has lost the account, then call the @next that
 * was passed to account_open(). */
void account_register(struct order *order);
