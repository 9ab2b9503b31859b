/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/dns/tsig.h"

#include <string.h>
#include <sys/stat.h>

#include <ldns/ldns.h>

#include "libjaco/base/buf.h"
#include "libjaco/base/mem.h"
#include "libjaco/io/fs.h"

#define FILE_BYTES_MAX 16384
#define FUDGE_S        300   /* RFC 8945 section 10 */
#define SIGNED_MAX     16384 /* ldns verifies at most 64 KiB, including MACs and names */

/* The algorithms that both tsig-keygen(8) and ldns support; tests check this. */
static const struct {
	const char *name, *wire;
} algorithms[] = {
	{"hmac-sha256", "hmac-sha256."},
	{"hmac-sha512", "hmac-sha512."},
	{"hmac-sha1", "hmac-sha1."},
	{"hmac-md5", "hmac-md5.sig-alg.reg.int."},
};

/* --- the file --- */

struct reader {
	char *at;
	unsigned line;
	char end; /* the character that the last word's NUL overwrote */
};

static void tsig_skip_blanks(struct reader *r)
{
	for (;;) {
		if (jaco_ascii_is_space(*r->at)) {
			r->line += *r->at++ == '\n';
		} else if (*r->at == '#' || (r->at[0] == '/' && r->at[1] == '/')) {
			r->at += strcspn(r->at, "\n");
		} else {
			return;
		}
	}
}

/* Returns the next word without its quotes, one of "{};", or "" at the end. */
static const char *tsig_next_word(struct reader *r)
{
	static const char *const marks[] = {"{", "}", ";"};
	const char *word;
	bool is_quoted;

	if (r->end) {
		*r->at = r->end;
		r->end = '\0';
	}
	tsig_skip_blanks(r);
	for (size_t i = 0; i < JACO_ARRAY_SIZE(marks); i++)
		if (*r->at == *marks[i]) {
			r->at++;
			return marks[i];
		}
	is_quoted = *r->at == '"';
	r->at += is_quoted;
	word = r->at;
	r->at += strcspn(r->at, is_quoted ? "\"\n" : " \t\r\n{};\"");
	if (is_quoted && *r->at == '"') {
		*r->at++ = '\0';
	} else if (*r->at) {
		r->end = *r->at;
		*r->at = '\0';
	}
	return word;
}

static int tsig_syntax_error(const struct reader *r, struct jaco_err *err, const char *what)
{
	return jaco_err_set(err, JACO_PARSE_FAILED, "line %u: %s", r->line, what);
}

static int tsig_expect(struct reader *r, const char *mark, struct jaco_err *err)
{
	char what[32];

	if (strcmp(tsig_next_word(r), mark) == 0)
		return 0;
	(void)jaco_str_format(what, sizeof(what), "\"%s\" is missing", mark);
	return tsig_syntax_error(r, err, what);
}

static int tsig_parse_algorithm(struct reader *r, const char *name, struct tsig_key *out,
				struct jaco_err *err)
{
	for (size_t i = 0; i < JACO_ARRAY_SIZE(algorithms); i++)
		if (jaco_str_eq_nocase(name, algorithms[i].name))
			out->algorithm = algorithms[i].wire;
	return out->algorithm
		       ? 0
		       : tsig_syntax_error(r, err,
					   "the algorithm is not one of hmac-sha256, hmac-sha512, "
					   "hmac-sha1, hmac-md5");
}

static int tsig_parse_secret(struct reader *r, const char *text, struct tsig_key *out,
			     struct jaco_err *err)
{
	uint8_t secret[TSIG_SECRET_MAX];
	long n = jaco_base64_decode(text, secret, sizeof(secret));

	jaco_wipe(secret, sizeof(secret));
	if (n <= 0 || !jaco_str_copy(out->secret, sizeof(out->secret), text))
		return tsig_syntax_error(r, err, "the secret is not base64");
	return 0;
}

static int tsig_parse_name(struct reader *r, const char *name, struct tsig_key *out,
			   struct jaco_err *err)
{
	ldns_rdf *rdf = query_name(name);
	bool is_name = query_read_name(rdf, out->name);

	ldns_rdf_deep_free(rdf);
	return is_name ? 0 : tsig_syntax_error(r, err, "the key's name is not a DNS name");
}

static int tsig_parse_clause(struct reader *r, const char *what, struct tsig_key *out,
			     struct jaco_err *err)
{
	int rc;

	if (strcmp(what, "algorithm") == 0)
		rc = tsig_parse_algorithm(r, tsig_next_word(r), out, err);
	else if (strcmp(what, "secret") == 0)
		rc = tsig_parse_secret(r, tsig_next_word(r), out, err);
	else
		rc = tsig_syntax_error(r, err, "algorithm or secret is missing");
	return rc < 0 ? rc : tsig_expect(r, ";", err);
}

int tsig_parse(char *text, struct tsig_key *out, struct jaco_err *err)
{
	struct reader r = {.at = text, .line = 1};
	const char *word;

	*out = (struct tsig_key){.algorithm = NULL};
	if (strcmp(tsig_next_word(&r), "key") != 0)
		return tsig_syntax_error(
			&r, err, "expected key \"NAME\" { ... }; as written by tsig-keygen");
	if (tsig_parse_name(&r, tsig_next_word(&r), out, err) < 0 || tsig_expect(&r, "{", err) < 0)
		return -(int)err->code;
	for (word = tsig_next_word(&r); strcmp(word, "}") != 0; word = tsig_next_word(&r))
		if (tsig_parse_clause(&r, word, out, err) < 0)
			return -(int)err->code;
	if (!out->algorithm || !out->secret[0])
		return tsig_syntax_error(&r, err, "the key needs an algorithm and a secret");
	return 0;
}

int tsig_read(const char *path, struct tsig_key *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf text = JACO_BUF_SECRET(0);
	char none[1] = "";

	if (jaco_fs_read(path, FILE_BYTES_MAX, &text, err) < 0)
		return -(int)err->code;
	return tsig_parse(text.n ? text.data : none, out, err) < 0 ? jaco_err_wrap(err, "%s", path)
								   : 0;
}

bool tsig_is_exposed(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && (st.st_mode & S_IROTH);
}

/* --- signatures --- */

ldns_rdf *tsig_sign(const struct tsig_key *key, ldns_pkt *pkt)
{
	if (ldns_pkt_tsig_sign(pkt, key->name, key->secret, FUDGE_S, key->algorithm, NULL) !=
	    LDNS_STATUS_OK)
		return NULL;
	return ldns_rdf_clone(ldns_rr_rdf(ldns_pkt_tsig(pkt), 3));
}

/* Check the algorithm first: ldns takes it from the response and leaks the record if unknown. */
bool tsig_verify(const struct tsig_key *key, ldns_pkt *pkt, const uint8_t *msg, size_t n,
		 const ldns_rdf *mac)
{
	const ldns_rr *tsig = ldns_pkt_tsig(pkt);
	ldns_rdf *algorithm;
	bool is_match;

	if (!tsig || ldns_rr_rd_count(tsig) <= 6 || n > SIGNED_MAX)
		return false;
	algorithm = ldns_dname_new_frm_str(key->algorithm);
	is_match = ldns_dname_compare(ldns_rr_rdf(tsig, 0), algorithm) == 0;
	ldns_rdf_deep_free(algorithm);
	return is_match && ldns_pkt_tsig_verify(pkt, msg, n, key->name, key->secret, mac);
}
