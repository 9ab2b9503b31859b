/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/accounts.h"

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define CA "https://ca.example/dir"

struct known {
	const char *contact; /* that it was made for */
	bool is_registered;
};

/* The contact of the account that serves @contact; "": a new one is made. */
static const char *choose(const struct known *known, size_t n, const char *contact)
{
	const char *best = "";
	unsigned rank, highest = 0;

	for (size_t i = 0; i < n; i++) {
		struct wire_acme_account account = {.directory = CA};
		char key[JACO_KEY_MAX];

		if (known[i].is_registered)
			account.url = CA "/1";
		jaco_accounts_key(CA, known[i].contact, key);
		JT_EQ(jaco_accounts_rank(key, &account, "https://other.example/", contact), 0);
		rank = jaco_accounts_rank(key, &account, CA, contact);
		if (rank > highest) {
			highest = rank;
			best = known[i].contact;
		}
	}
	return best;
}

JT_CASE(a_registered_account_serves_every_contact)
{
	const struct known known[] = {{"b@x", false}, {"a@x", true}, {"c@x", true}};

	JT_STR(choose(known, 3, "c@x"), "c@x");
	JT_STR(choose(known, 3, "a@x"), "a@x");
	JT_STR(choose(known, 3, "b@x"), "a@x");
	JT_STR(choose(known, 3, ""), "a@x");
	JT_STR(choose(known, 1, "c@x"), "b@x");
	JT_STR(choose(known, 0, "c@x"), "");
}

/* As released versions stored it. */
JT_CASE(account_store_key_is_stable)
{
	char key[JACO_KEY_MAX];

	jaco_accounts_key("https://ca.example/dir", "a@example.org", key);
	JT_STR(key, "/acme/account/1c08217105a2bb07c793dd3303dbde4f");
}

JT_MAIN(JT_RUN(a_registered_account_serves_every_contact), JT_RUN(account_store_key_is_stable))
