/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/tsig.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ldns/ldns.h>

#include "tests/lib/test.h"

#define SECRET "a2V5IG9mIHRoZSB0ZXN0cw=="

static int parse(const char *text, struct tsig_key *out, struct jaco_err *err)
{
	char copy[1024];

	JT_TRUE(jaco_str_copy(copy, sizeof(copy), text));
	return tsig_parse(copy, out, err);
}

JT_CASE(a_key_is_read_as_tsig_keygen_writes_it)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct tsig_key key;

	JT_OK(parse("key \"jaco\" {\n\talgorithm hmac-sha256;\n\tsecret \"" SECRET "\";\n};\n",
		    &key, &err),
	      &err);
	JT_STR(key.name, "jaco");
	JT_STR(key.algorithm, "hmac-sha256.");
	JT_STR(key.secret, SECRET);
	JT_OK(parse("# ours\nkey Jaco.example.com.{secret " SECRET ";// x\nalgorithm HMAC-SHA512;}",
		    &key, &err),
	      &err);
	JT_STR(key.name, "jaco.example.com");
	JT_STR(key.secret, SECRET);
}

JT_CASE(key_syntax_error_names_its_line)
{
	static const struct {
		const char *text, *wrong;
	} cases[] = {
		{"", "line 1: expected key \"NAME\""},
		{"\n\nzone", "line 3: expected key \"NAME\""},
		{"key \"a b\" {", "line 1: the key's name"},
		{"key \"\" {", "line 1: the key's name"},
		{"key jaco\n", "line 2: \"{\" is missing"},
		{"key jaco {\nalgorithm hmac-sha224;", "line 2: the algorithm is not one of"},
		{"key jaco {\nsecret \"not base64\";", "line 2: the secret is not base64"},
		{"key jaco {\nsecret \"\";", "line 2: the secret is not base64"},
		{"key jaco {\nalgorithm hmac-md5\n}", "line 3: \";\" is missing"},
		{"key jaco {\nalgorithm hmac-md5;\n", "line 3: algorithm or secret is missing"},
		{"key jaco {\nalgorithm hmac-md5;\n};", "line 3: the key needs"},
	};
	struct jaco_err err = JACO_ERR_INIT;
	struct tsig_key key;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(cases); i++)
		JT_FAILS_WITH(parse(cases[i].text, &key, &err), PARSE_FAILED, cases[i].wrong, &err);
}

static bool verify(const struct tsig_key *key, const uint8_t *wire, size_t n, const ldns_rdf *mac)
{
	ldns_pkt *pkt = NULL;
	bool is_good = ldns_wire2pkt(&pkt, wire, n) == LDNS_STATUS_OK &&
		       tsig_verify(key, pkt, wire, n, mac);

	ldns_pkt_free(pkt);
	return is_good;
}

/* As a server answers: its signature goes on from that of the question. */
static void check_algorithm(const char *name)
{
	struct jaco_err err = JACO_ERR_INIT;
	struct tsig_key key, other;
	char text[256];
	ldns_pkt *asked = query_new("example.com", LDNS_RR_TYPE_SOA, false);
	ldns_pkt *answer = query_new("example.com", LDNS_RR_TYPE_SOA, false);
	uint8_t *wire = NULL;
	ldns_rdf *mac;
	size_t n;

	JT_TRUE(jaco_str_format(text, sizeof(text), "key k {algorithm %s;secret " SECRET ";};",
				name));
	JT_OK(parse(text, &key, &err), &err);
	mac = tsig_sign(&key, asked);
	JT_NOT_NULL(mac);
	JT_EQ(ldns_pkt_tsig_sign(answer, key.name, key.secret, 300, key.algorithm, mac),
	      LDNS_STATUS_OK);
	JT_EQ(ldns_pkt2wire(&wire, answer, &n), LDNS_STATUS_OK);
	JT_TRUE(verify(&key, wire, n, mac));
	other = key;
	other.secret[0] = 'b';
	JT_FALSE(verify(&other, wire, n, mac));
	wire[2] ^= 0x04; /* who has the zone */
	JT_FALSE(verify(&key, wire, n, mac));
	LDNS_FREE(wire);
	ldns_rdf_deep_free(mac);
	ldns_pkt_free(asked);
	ldns_pkt_free(answer);
}

JT_CASE(response_must_be_signed_with_the_key)
{
	check_algorithm("hmac-sha256");
	check_algorithm("hmac-sha512");
	check_algorithm("hmac-sha1");
	check_algorithm("hmac-md5");
}

JT_CASE(unsigned_response_is_rejected)
{
	struct tsig_key key = {.name = "k", .algorithm = "hmac-sha256.", .secret = SECRET};
	ldns_pkt *pkt = query_new("example.com", LDNS_RR_TYPE_SOA, false);
	uint8_t *wire = NULL;
	size_t n;

	JT_EQ(ldns_pkt2wire(&wire, pkt, &n), LDNS_STATUS_OK);
	JT_FALSE(verify(&key, wire, n, NULL));
	LDNS_FREE(wire);
	ldns_pkt_free(pkt);
}

JT_CASE(a_key_that_every_user_can_read_is_exposed)
{
	char path[64];
	int fd = memfd_create("key", MFD_CLOEXEC);

	JT_TRUE(fd >= 0 && jaco_str_format(path, sizeof(path), "/proc/self/fd/%d", fd));
	JT_EQ(fchmod(fd, 0640), 0);
	JT_FALSE(tsig_is_exposed(path));
	JT_EQ(fchmod(fd, 0644), 0);
	JT_TRUE(tsig_is_exposed(path));
	JT_EQ(close(fd), 0);
	JT_FALSE(tsig_is_exposed(path));
}

JT_MAIN(JT_RUN(a_key_is_read_as_tsig_keygen_writes_it), JT_RUN(key_syntax_error_names_its_line),
	JT_RUN(response_must_be_signed_with_the_key), JT_RUN(unsigned_response_is_rejected),
	JT_RUN(a_key_that_every_user_can_read_is_exposed))
