/* SPDX-License-Identifier: Apache-2.0
 *
 * Sealing and certificates. */
#include "libjaco/crypto/seal.h"

#include "daemons/raftd/link/identity.h"
#include "libjaco/api/secret.h"
#include "tests/lib/test.h"

static const uint8_t key[JACO_SEAL_KEY_BYTES] = "0123456789abcdef0123456789abcde";

JT_CASE(what_is_sealed_opens_under_its_own_name_only)
{
	jaco_auto(jaco_buf) struct jaco_buf sealed = JACO_BUF_INIT, open = JACO_BUF_INIT;
	uint8_t other[JACO_SEAL_KEY_BYTES] = "another";
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_seal_close(key, "/secret/a", "hunter2", 7, &sealed, &err), &err);
	JT_OK(jaco_seal_open(key, "/secret/a", sealed.data, sealed.n, &open, &err), &err);
	JT_EQ(open.n, 7);
	JT_MEM(open.data, "hunter2", 7);
	JT_NULL(memmem(sealed.data, sealed.n, "hunter", 6));
	JT_FAILS_WITH(jaco_seal_open(key, "/secret/b", sealed.data, sealed.n, &open, &err),
		      INTERNAL, "/secret/b", &err);
	JT_FAILS_WITH(jaco_seal_open(other, "/secret/a", sealed.data, sealed.n, &open, &err),
		      INTERNAL, "cannot decrypt", &err);
	for (size_t n = 0; n < sealed.n; n++)
		JT_EQ(jaco_seal_open(key, "/secret/a", sealed.data, n, &open, &err),
		      -JACO_INTERNAL);
	sealed.data[3] ^= 1;
	JT_EQ(jaco_seal_open(key, "/secret/a", sealed.data, sealed.n, &open, &err), -JACO_INTERNAL);
}

JT_CASE(sealing_twice_never_looks_the_same)
{
	jaco_auto(jaco_buf) struct jaco_buf one = JACO_BUF_INIT, two = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_seal_close(key, "/secret/a", "", 0, &one, &err), &err);
	JT_OK(jaco_seal_close(key, "/secret/a", "", 0, &two, &err), &err);
	JT_EQ(one.n, two.n);
	JT_NE(memcmp(one.data, two.data, one.n), 0);
}

JT_CASE(what_is_compared_looks_the_same_under_one_name)
{
	jaco_auto(jaco_buf) struct jaco_buf one = JACO_BUF_INIT, two = JACO_BUF_INIT,
					    other = JACO_BUF_INIT, open = JACO_BUF_INIT;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(jaco_seal_close_equal(key, "a", "hunter2", 7, &one, &err), &err);
	JT_OK(jaco_seal_close_equal(key, "a", "hunter2", 7, &two, &err), &err);
	JT_OK(jaco_seal_close_equal(key, "b", "hunter2", 7, &other, &err), &err);
	JT_EQ(one.n, two.n);
	JT_MEM(one.data, two.data, one.n);
	JT_NE(memcmp(one.data, other.data, JACO_SEAL_NONCE_BYTES), 0);
	JT_OK(jaco_seal_open(key, "a", one.data, one.n, &open, &err), &err);
	JT_MEM(open.data, "hunter2", 7);
}

static bool has(const struct wire_bin *text, const char *part)
{
	return memmem(text->data, text->n, part, strlen(part)) != NULL;
}

JT_CASE(secrets_of_a_compose_document_are_sealed_and_nothing_else)
{
	static const char text[] = "x-password: &p hunter2\n"
				   "services:\n"
				   "  web:\n"
				   "    image: x\n"
				   "configs: {c: {content: greeting}}\n"
				   "secrets:\n"
				   "  text: {content: *p}\n"
				   "  none: {content: \"\"}\n"
				   "  bytes: {x-jaco-encoding: base64, content: aHVudGVyAA==}\n";
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct wire_bin jaco = {"deployment: shop\n", 17}, sealed, opened;
	struct documents files =
		documents_parse(jaco, (struct wire_bin){text, sizeof(text) - 1}, &arena);
	struct jaco_err err = JACO_ERR_INIT;

	JT_EQ(secret_seal(key, &files, &err), 1);
	sealed = documents_write_own(&files);
	JT_FALSE(has(&sealed, "hunter2"));
	JT_FALSE(has(&sealed, "aHVudGVyAA"));
	JT_TRUE(has(&sealed, "greeting"));
	files = documents_parse(jaco, sealed, &arena);
	JT_EQ(secret_seal(key, &files, &err), 0);
	JT_OK(secret_open(key, "shop", &files, &err), &err);
	opened = documents_write_own(&files);
	JT_TRUE(has(&opened, "content: hunter2"));
	JT_TRUE(has(&opened, "aHVudGVyAA=="));
	JT_FALSE(has(&opened, "sealed"));
	JT_EQ(secret_seal(key, &files, &err), 1);
	opened = documents_write_own(&files);
	JT_EQ(opened.n, sealed.n);
	JT_MEM(opened.data, sealed.data, sealed.n);
	files = documents_parse(jaco, sealed, &arena);
	JT_FAILS_WITH(secret_open(key, "other", &files, &err), VALIDATION_FAILED,
		      "secrets.text: the content was encrypted by another cluster", &err);
}

JT_CASE(a_node_certificate_is_vouched_for_by_its_own_ca_only)
{
	static struct identity ca, foreign, node;
	char fingerprint[IDENTITY_FINGERPRINT_TEXT], again[IDENTITY_FINGERPRINT_TEXT];
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(identity_make_ca("one", &ca, &err), &err);
	JT_OK(identity_make_ca("one", &foreign, &err), &err);
	JT_OK(identity_make_node(&ca, "one", "n1", &node, &err), &err);
	JT_OK(identity_verify(ca.cert, node.cert, &err), &err);
	JT_FAILS_WITH(identity_verify(foreign.cert, node.cert, &err), VALIDATION_FAILED,
		      "not signed by this cluster's CA", &err);
	JT_OK(identity_fingerprint(node.cert, fingerprint, &err), &err);
	JT_OK(identity_fingerprint(ca.cert, again, &err), &err);
	JT_EQ(strlen(fingerprint), 64);
	JT_NE(strcmp(fingerprint, again), 0);
	JT_FAILS_WITH(identity_fingerprint("junk", again, &err), VALIDATION_FAILED, "not a PEM",
		      &err);
	JT_TRUE(strstr(node.key, "PRIVATE KEY") != NULL);
	identity_wipe(&node);
	JT_EQ(node.key[0], 0);
}

JT_CASE(a_renewed_certificate_has_the_key_and_a_life_of_its_own)
{
	static struct identity ca, node, other;
	static char renewed[IDENTITY_PEM_MAX];
	char pin[IDENTITY_FINGERPRINT_TEXT], again[IDENTITY_FINGERPRINT_TEXT];
	struct jaco_err err = JACO_ERR_INIT;
	struct identity_life life;

	JT_OK(identity_make_ca("one", &ca, &err), &err);
	JT_OK(identity_make_node(&ca, "one", "n1", &node, &err), &err);
	JT_OK(identity_make_node(&ca, "one", "n1", &other, &err), &err);
	JT_OK(identity_renew(&ca, "one", "n1", node.key, renewed, &err), &err);
	JT_OK(identity_verify(ca.cert, renewed, &err), &err);
	JT_NE(strcmp(renewed, node.cert), 0);
	JT_OK(identity_key_fingerprint(node.cert, pin, &err), &err);
	JT_OK(identity_key_fingerprint(renewed, again, &err), &err);
	JT_EQ(strcmp(pin, again), 0);
	JT_OK(identity_key_fingerprint(other.cert, again, &err), &err);
	JT_NE(strcmp(pin, again), 0);
	JT_OK(identity_get_life(renewed, &life, &err), &err);
	JT_EQ(life.not_after - life.issued, IDENTITY_NODE_DAYS * 86400);
	JT_TRUE(identity_renew(&ca, "one", "n1", "junk", renewed, &err) < 0);
	JT_FAILS_WITH(identity_get_life("junk", &life, &err), VALIDATION_FAILED, "not a PEM", &err);
}

JT_MAIN(JT_RUN(what_is_sealed_opens_under_its_own_name_only),
	JT_RUN(sealing_twice_never_looks_the_same),
	JT_RUN(what_is_compared_looks_the_same_under_one_name),
	JT_RUN(secrets_of_a_compose_document_are_sealed_and_nothing_else),
	JT_RUN(a_node_certificate_is_vouched_for_by_its_own_ca_only),
	JT_RUN(a_renewed_certificate_has_the_key_and_a_life_of_its_own))
