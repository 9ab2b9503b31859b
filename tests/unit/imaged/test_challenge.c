/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/registry/challenge.h"

#include "tests/lib/test.h"

JT_CASE(authentication_challenge_provides_realm_and_service)
{
	struct challenge c;

	JT_TRUE(challenge_read("Bearer realm=\"https://auth.docker.io/token\","
			       "service=\"registry.docker.io\",scope=\"repository:a/b:pull,push\"",
			       &c));
	JT_STR(c.realm, "https://auth.docker.io/token");
	JT_STR(c.service, "registry.docker.io");
	JT_TRUE(!c.is_basic);
	JT_TRUE(challenge_read("bearer error=\"a \\\"b\\\"\", Realm=https://x.example/t", &c));
	JT_STR(c.realm, "https://x.example/t");
	JT_STR(c.service, "");
	JT_TRUE(challenge_read("Bearer realm=\"https://x.example/t\",service=\"My Registry\"", &c));
	JT_STR(c.service, "My Registry");
	JT_TRUE(challenge_read("Basic realm=\"Registry\"", &c) && c.is_basic);
}

JT_CASE(malformed_challenge_is_rejected)
{
	static const char *const broken[] = {
		"",
		"Digest realm=\"x\"",
		"Bearer ",
		"Bearer service=\"x\"",
		"Bearer realm",
		"Bearer realm=\"https://x.example",
		"Bearer realm=\"https://x.example\\",
		"Bearer realm=\"https://x.example/ a\"",
		"Bearer realm=\"https://x.example/\r\nHost: a\"",
	};
	struct challenge c;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(broken); i++)
		JT_TRUE(!challenge_read(broken[i], &c));
}

JT_MAIN(JT_RUN(authentication_challenge_provides_realm_and_service),
	JT_RUN(malformed_challenge_is_rejected))
