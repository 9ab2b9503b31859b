/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/answer.h"

#include <string.h>

#include "libjaco/base/str.h"
#include "tests/lib/test.h"

#define READ(what, text, out, err) answer_read_##what(text, strlen(text), out, err)

JT_CASE(acme_directory_is_parsed)
{
	struct answer_directory d;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(directory,
		   "{\"newNonce\":\"https://ca/n\",\"newAccount\":\"https://ca/a\","
		   "\"newOrder\":\"https://ca/o\",\"meta\":{\"termsOfService\":\"https://ca/t\","
		   "\"externalAccountRequired\":true}}",
		   &d, &err),
	      &err);
	JT_STR(d.new_nonce, "https://ca/n");
	JT_STR(d.terms, "https://ca/t");
	JT_TRUE(d.wants_binding);
	JT_STR(d.account_prefix, "");
	JT_FAILS_WITH(READ(directory, "{\"newNonce\":\"http://ca/n\"}", &d, &err), PARSE_FAILED,
		      "newNonce", &err);
	JT_FAILS_WITH(READ(directory, "[]", &d, &err), PARSE_FAILED, "JSON", &err);
	JT_FAILS_WITH(READ(directory, "<html>", &d, &err), PARSE_FAILED, "JSON", &err);
}

#define URLS                                                                                       \
	"\"newNonce\":\"https://ca/n\",\"newAccount\":\"https://ca/a\","                           \
	"\"newOrder\":\"https://ca/o\""

/* A person copies both into a zone. */
JT_CASE(issuer_domain_names_are_validated)
{
	struct answer_directory d;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(directory,
		   "{" URLS ",\"meta\":{\"accountHashPrefix\":\"https://ca/h/\","
		   "\"issuerDomainNames\":[\"ca.test\",\"b.test\"]}}",
		   &d, &err),
	      &err);
	JT_STR(d.account_prefix, "https://ca/h/");
	JT_STR(d.issuer, "ca.test");
	JT_OK(READ(directory,
		   "{" URLS ",\"meta\":{\"accountHashPrefix\":\"https://ca/h/\","
		   "\"issuerDomainNames\":[\"ca.test; x=1\"]}}",
		   &d, &err),
	      &err);
	JT_STR(d.account_prefix, "");
	JT_OK(READ(directory, "{" URLS ",\"meta\":{\"issuerDomainNames\":[\"ca.test\"]}}", &d,
		   &err),
	      &err);
	JT_STR(d.issuer, "");
	JT_OK(READ(directory, "{" URLS ",\"meta\":{\"caaIdentities\":[\"ca.test\"]}}", &d, &err),
	      &err);
	JT_STR(d.issuer, "ca.test");
	JT_STR(d.account_prefix, "");
}

#define ORDER(status, more)                                                                        \
	"{\"status\":\"" status "\",\"authorizations\":[\"https://ca/z/1\"],"                      \
	"\"finalize\":\"https://ca/f\"" more "}"

JT_CASE(order_requires_the_fields_of_its_status)
{
	struct answer_order o;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(order, ORDER("ready", ""), &o, &err), &err);
	JT_EQ(o.state, ANSWER_READY);
	JT_STR(o.authorization, "https://ca/z/1");
	JT_FAILS_WITH(READ(order, ORDER("valid", ""), &o, &err), PARSE_FAILED, "certificate", &err);
	JT_OK(READ(order, ORDER("valid", ",\"certificate\":\"https://ca/c\""), &o, &err), &err);
	JT_FAILS_WITH(READ(order, ORDER("odd", ""), &o, &err), PARSE_FAILED, "status", &err);
	JT_OK(READ(order,
		   ORDER("invalid", ",\"error\":{\"type\":\"urn:ietf:params:acme:error:dns\","
				    "\"detail\":\"no\\naddress\"}"),
		   &o, &err),
	      &err);
	JT_STR(o.problem.type, "dns");
	JT_STR(o.problem.text, "no address");
}

#define PROOF(token)                                                                               \
	"{\"status\":\"pending\",\"identifier\":{\"type\":\"dns\",\"value\":\"a.test\"},"          \
	"\"challenges\":[{\"type\":\"dns-01\",\"url\":\"https://ca/1\",\"token\":\"x\"},"          \
	"{\"type\":\"http-01\",\"url\":\"https://ca/2\",\"token\":\"" token "\"}]}"

/* It becomes part of a key of the store and of a path that proxyd answers. */
JT_CASE(challenge_token_must_be_safe_in_a_path)
{
	struct answer_authorization a;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(authorization, PROOF("Ab-_9"), &a, &err), &err);
	JT_STR(a.url, "https://ca/2");
	JT_STR(a.token, "Ab-_9");
	JT_STR(a.txt_url, "");
	JT_STR(a.dns_url, "https://ca/1");
	JT_STR(a.dns_token, "x");
	JT_FAILS_WITH(READ(authorization, PROOF("../jaco"), &a, &err), PARSE_FAILED, "token", &err);
	JT_FAILS_WITH(READ(authorization, PROOF(""), &a, &err), PARSE_FAILED, "token", &err);
}

#define PROOFS(dns)                                                                                \
	"{\"status\":\"pending\",\"identifier\":{\"type\":\"dns\",\"value\":\"a.test\"},"          \
	"\"challenges\":[{\"type\":\"dns-01\"," dns "},"                                           \
	"{\"type\":\"http-01\",\"url\":\"https://ca/2\",\"token\":\"y\"}]}"

JT_CASE(invalid_dns_challenge_leaves_the_http_challenge_usable)
{
	static const char *const texts[] = {PROOFS("\"url\":\"https://ca/1\""),
					    PROOFS("\"url\":\"https://ca/1\",\"token\":\"a/b\""),
					    PROOFS("\"url\":\"http://ca/1\",\"token\":\"x\"")};
	struct answer_authorization a;
	struct jaco_err err = JACO_ERR_INIT;

	for (size_t i = 0; i < JACO_ARRAY_SIZE(texts); i++) {
		JT_OK(READ(authorization, texts[i], &a, &err), &err);
		JT_STR(a.dns_url, "");
		JT_STR(a.url, "https://ca/2");
		JT_STR(a.token, "y");
	}
}

JT_CASE(only_plain_https_urls_are_accepted)
{
	JT_TRUE(answer_is_url("https://ca.test:14000/dir?a=b"));
	JT_FALSE(answer_is_url("http://ca.test/"));
	JT_FALSE(answer_is_url("https:///x"));
	JT_FALSE(answer_is_url("https://user@ca.test/"));
	JT_FALSE(answer_is_url("https://ca.test/ x"));
	JT_FALSE(answer_is_url("file:///etc/passwd"));
}

JT_CASE(profiles_are_parsed_into_a_readable_list)
{
	struct answer_directory d;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(directory,
		   "{" URLS ",\"renewalInfo\":\"https://ca/r\",\"meta\":{\"profiles\":{"
		   "\"classic\":\"https://ca/1\",\"short\\n\":\"x\",\"shortlived\":\"y\"}}}",
		   &d, &err),
	      &err);
	JT_STR(d.profiles, "classic, shortlived");
	JT_STR(d.renewal_info, "https://ca/r");
	JT_TRUE(answer_has_profile(&d, "classic") && answer_has_profile(&d, "shortlived"));
	JT_FALSE(answer_has_profile(&d, "short") || answer_has_profile(&d, "lived") ||
		 answer_has_profile(&d, ""));
	JT_OK(READ(directory, "{" URLS ",\"meta\":{\"profiles\":[\"a\"]}}", &d, &err), &err);
	JT_STR(d.profiles, "");
	JT_FALSE(answer_has_profile(&d, "a"));
}

#define WINDOW(start, end)                                                                         \
	"{\"suggestedWindow\":{\"start\":\"" start "\",\"end\":\"" end                             \
	"\"},\"explanationURL\":\"https://ca/why\"}"

JT_CASE(renewal_window_needs_a_valid_start_and_end)
{
	struct answer_renewal r;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(renewal, WINDOW("2026-01-02T04:00:00Z", "2026-01-03T04:00:00Z"), &r, &err),
	      &err);
	JT_EQ(r.end_ms - r.start_ms, 86400000);
	JT_STR(r.why, "https://ca/why");
	JT_FAILS_WITH(
		READ(renewal, WINDOW("2026-01-03T04:00:00Z", "2026-01-03T04:00:00Z"), &r, &err),
		PARSE_FAILED, "window", &err);
	JT_FAILS_WITH(READ(renewal, WINDOW("soon", "later"), &r, &err), PARSE_FAILED, "window",
		      &err);
	JT_FAILS_WITH(READ(renewal, "{}", &r, &err), PARSE_FAILED, "window", &err);
}

/* It has no token: the record has been there for long. */
JT_CASE(persistent_txt_challenge_needs_only_a_url)
{
	struct answer_authorization a;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(authorization,
		   "{\"status\":\"pending\",\"identifier\":{\"value\":\"a.test\"},\"wildcard\":"
		   "true,"
		   "\"challenges\":[{\"type\":\"dns-persist-01\",\"url\":\"https://ca/3\"}]}",
		   &a, &err),
	      &err);
	JT_STR(a.txt_url, "https://ca/3");
	JT_STR(a.url, "");
	JT_STR(a.txt_issuer, "");
}

/* As boulder and pebble send it. */
JT_CASE(persistent_txt_challenge_provides_account_and_issuer)
{
	struct answer_authorization a;
	struct jaco_err err = JACO_ERR_INIT;

	JT_OK(READ(authorization,
		   "{\"status\":\"pending\",\"identifier\":{\"type\":\"dns\",\"value\":\"a.test\"},"
		   "\"challenges\":[{\"type\":\"dns-persist-01\",\"url\":\"https://ca/3\","
		   "\"status\":\"pending\",\"accounturi\":\"https://ca/acct/1\","
		   "\"issuer-domain-names\":[\"ca.test\"]}]}",
		   &a, &err),
	      &err);
	JT_STR(a.txt_account, "https://ca/acct/1");
	JT_STR(a.txt_issuer, "ca.test");
}

/* Boulder's, to a client whose name it has paused: the token of the link has some 300 letters. */
JT_CASE(link_in_a_long_problem_is_not_truncated)
{
	static const char before[] = "Your account is temporarily prevented from requesting "
				     "certificates for ";
	char token[301], names[121], text[1024], json[1200];
	struct answer_problem problem;

	memset(token, 'j', sizeof(token) - 1);
	memset(names, 'n', sizeof(names) - 1);
	token[sizeof(token) - 1] = names[sizeof(names) - 1] = '\0';
	for (size_t n = 0; n < sizeof(names); n += 20) {
		(void)jaco_str_format(text, sizeof(text),
				      "%s%s and possibly others. Please visit: "
				      "https://unpause.ca.example/sfe/v1/unpause?jwt=%s",
				      before, names + n, token);
		(void)jaco_str_format(json, sizeof(json),
				      "{\"type\":\"urn:ietf:params:acme:error:rateLimited\","
				      "\"detail\":\"%s\"}",
				      text);
		answer_read_problem(json, strlen(json), &problem);
		JT_TRUE(jaco_str_starts(problem.text, before));
		JT_STR(strstr(problem.text, "https://"), strstr(text, "https://"));
	}
}

JT_MAIN(JT_RUN(link_in_a_long_problem_is_not_truncated), JT_RUN(acme_directory_is_parsed),
	JT_RUN(issuer_domain_names_are_validated),
	JT_RUN(persistent_txt_challenge_needs_only_a_url),
	JT_RUN(persistent_txt_challenge_provides_account_and_issuer),
	JT_RUN(profiles_are_parsed_into_a_readable_list),
	JT_RUN(renewal_window_needs_a_valid_start_and_end),
	JT_RUN(order_requires_the_fields_of_its_status),
	JT_RUN(challenge_token_must_be_safe_in_a_path), JT_RUN(only_plain_https_urls_are_accepted),
	JT_RUN(invalid_dns_challenge_leaves_the_http_challenge_usable))
