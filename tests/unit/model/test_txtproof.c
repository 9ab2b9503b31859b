/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/model/txtproof.h"

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define URI "https://ca.example/account-hash/sha-256/NpDnSwUthQK8zCgFdefYxAdAVPnygMLbs9US6oO-5ug"
#define NOW INT64_C(1800000000000)

/* The example of the draft, section 13.2. */
JT_CASE(an_account_has_one_uri_for_all_domains)
{
	char uri[JACO_TXTPROOF_URI_MAX + 1], prefix[JACO_TXTPROOF_URI_MAX + 1];

	JT_TRUE(jaco_txtproof_uri("https://ca.example/account-hash/",
				  "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs",
				  "https://ca.example/acct/123", uri));
	JT_STR(uri, URI);
	JT_FALSE(jaco_txtproof_uri("", "x", "y", uri));
	JT_FALSE(jaco_txtproof_uri("https://ca.example/;x=", "x", "y", uri));
	JT_FALSE(jaco_txtproof_uri("https://ca.example/\"", "x", "y", uri));
	memset(prefix, 'a', sizeof(prefix) - 1);
	prefix[sizeof(prefix) - 1] = '\0';
	JT_FALSE(jaco_txtproof_uri(prefix, "x", "y", uri));
}

JT_CASE(suggested_record_passes_the_check)
{
	static const char *const domains[] = {"shop.test", "*.shop.test"};
	struct jaco_arena arena = JACO_ARENA_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(domains); i++) {
		const char *value = jaco_txtproof_value(domains[i], "ca.example", URI, &arena);

		JT_STR(jaco_txtproof_name(domains[i], &arena), "_validation-persist.shop.test");
		JT_EQ(jaco_txtproof_check(&value, 1, domains[i], "ca.example", URI, NOW),
		      JACO_TXTPROOF_FITS);
	}
	jaco_arena_fini(&arena);
}

static enum jaco_txtproof judge(const char *text)
{
	const char *const texts[] = {"v=spf1 -all", text};

	return jaco_txtproof_check(texts, 2, "*.shop.test", "ca.example", URI, NOW);
}

JT_CASE(record_errors_are_classified)
{
	JT_EQ(jaco_txtproof_check(NULL, 0, "a.test", "ca.example", URI, NOW), JACO_TXTPROOF_NONE);
	JT_EQ(judge("ca.example; accounturi=" URI), JACO_TXTPROOF_NARROW);
	JT_EQ(judge("ca.example; accounturi=" URI "; policy=all"), JACO_TXTPROOF_NARROW);
	JT_EQ(judge(" ca.example ;ACCOUNTURI = " URI " ; x=1;Policy=WildCard;x=2"),
	      JACO_TXTPROOF_FITS);
	JT_EQ(judge("ca.example; accounturi=" URI "x; policy=wildcard"), JACO_TXTPROOF_OTHER);
	JT_EQ(judge("other.example; accounturi=" URI "; policy=wildcard"), JACO_TXTPROOF_OTHER);
	JT_EQ(judge("ca.example; accounturi=" URI "; policy=wildcard; persistUntil=1799999999"),
	      JACO_TXTPROOF_OVER);
	JT_EQ(judge("ca.example; accounturi=" URI "; policy=wildcard; persistUntil=1800000000"),
	      JACO_TXTPROOF_FITS);
	JT_EQ(judge("ca.example; accounturi=" URI "; policy=wildcard; persistUntil=soon"),
	      JACO_TXTPROOF_MISSHAPEN);
	JT_EQ(judge("ca.example; accounturi=" URI "; accounturi=" URI), JACO_TXTPROOF_MISSHAPEN);
	JT_EQ(judge("ca.example; accounturi=" URI "; policy=wildcard;"), JACO_TXTPROOF_MISSHAPEN);
	JT_EQ(judge(""), JACO_TXTPROOF_OTHER);
	JT_EQ(judge(";;;=;"), JACO_TXTPROOF_OTHER);
}

JT_MAIN(JT_RUN(an_account_has_one_uri_for_all_domains), JT_RUN(suggested_record_passes_the_check),
	JT_RUN(record_errors_are_classified))
