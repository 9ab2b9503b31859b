/* SPDX-License-Identifier: Apache-2.0 */
#include "libjaco/daemon/authority.h"

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

static bool is_inside_at(const char *directory, const char *bundle)
{
	struct jaco_config config;

	jaco_config_init(&config);
	config.acme_ca.n = 1;
	(void)jaco_str_copy(config.acme_ca.v[0], sizeof(config.acme_ca.v[0]), directory);
	(void)jaco_str_copy(config.acme_ca_bundle, sizeof(config.acme_ca_bundle), bundle);
	JT_EQ(!jaco_authority_refusal(&config, "nas.local"), jaco_authority_is_inside(&config));
	return jaco_authority_is_inside(&config);
}

JT_CASE(private_ca_is_distinguished_from_a_public_one)
{
	static const char public[] = "https://acme-v02.api.letsencrypt.org/directory";

	JT_FALSE(is_inside_at(public, ""));
	JT_TRUE(is_inside_at("https://ca.corp.internal:9000/acme/directory", ""));
	JT_TRUE(is_inside_at("https://127.0.0.1:14000/dir", ""));
	JT_TRUE(is_inside_at("https://[::1]:14000/dir", ""));
	JT_TRUE(is_inside_at("https://pebble:14000/dir", ""));
	JT_TRUE(is_inside_at(public, "/etc/jaco/ca.crt"));
}

JT_CASE(private_names_are_not_ordered_from_a_public_ca)
{
	static const char *const inside[] = {
		"shop.test",   "shop.localhost",  "nas.local",         "shop.example.com",
		"example.org", "a.b.example.net", "git.corp.internal", "printer.home.arpa"};
	struct jaco_config config;

	jaco_config_init(&config);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(inside); i++)
		JT_TRUE(jaco_authority_refusal(&config, inside[i]) != NULL);
	JT_TRUE(!jaco_authority_refusal(&config, "myexample.com"));
}

JT_MAIN(JT_RUN(private_ca_is_distinguished_from_a_public_one),
	JT_RUN(private_names_are_not_ordered_from_a_public_ca))
