/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/certd/acme/answer.h"

#include <string.h>

#include <jansson.h>

#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/model/name.h"

#define MEMBERS_MAX 64 /* challenges per authorization */

static int answer_invalid(struct jaco_err *err, const char *member)
{
	return jaco_err_set(err, JACO_PARSE_FAILED, "the authority's response has no usable %s",
			    member);
}

bool answer_is_url(const char *url)
{
	size_t n = strlen(url);

	if (!jaco_str_starts(url, "https://") || n >= ANSWER_URL_BYTES || !url[8] || url[8] == '/')
		return false;
	for (size_t i = 0; i < n; i++)
		if (url[i] <= ' ' || url[i] > '~' || strchr("\"\\<>^`{|}#@", url[i]))
			return false;
	return true;
}

static bool answer_is_token(const char *text)
{
	size_t n = strlen(text);

	for (size_t i = 0; i < n; i++)
		if (!jaco_ascii_is_alnum(text[i]) && text[i] != '-' && text[i] != '_')
			return false;
	return n > 0 && n < ANSWER_TOKEN_BYTES;
}

/* Returns "" if @member is missing or not a string. */
static const char *answer_get_string(const json_t *object, const char *member)
{
	const char *text = json_string_value(json_object_get(object, member));

	return text ? text : "";
}

static int answer_copy_url(const json_t *object, const char *member,
			   char out[static ANSWER_URL_BYTES], struct jaco_err *err)
{
	const char *url = answer_get_string(object, member);

	if (!answer_is_url(url))
		return answer_invalid(err, member);
	(void)jaco_str_copy(out, ANSWER_URL_BYTES, url);
	return 0;
}

static void answer_copy_line(const char *text, char *out, size_t bytes)
{
	(void)jaco_str_copy(out, bytes, text);
	for (char *c = out; *c; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			*c = ' ';
	jaco_str_make_utf8(out);
}

/* Copy @text.  If it is too long, cut the text before its link so that the link stays usable. */
static void answer_copy_detail(const char *text, char out[static ANSWER_DETAIL_BYTES])
{
	static const char gap[] = "... ";
	const char *link = strstr(text, "https://");
	size_t n = link ? strcspn(link, " ") + strlen(gap) : ANSWER_DETAIL_BYTES;
	char cut[ANSWER_DETAIL_BYTES];

	answer_copy_line(text, out, ANSWER_DETAIL_BYTES);
	if (strlen(text) < ANSWER_DETAIL_BYTES || n >= ANSWER_DETAIL_BYTES ||
	    (size_t)(link - text) + n < ANSWER_DETAIL_BYTES)
		return;
	(void)jaco_str_format(cut, sizeof(cut), "%.*s%s%.*s", (int)(ANSWER_DETAIL_BYTES - 1 - n),
			      text, gap, (int)(n - strlen(gap)), link);
	answer_copy_line(cut, out, ANSWER_DETAIL_BYTES);
}

static void answer_parse_problem(const json_t *object, struct answer_problem *out)
{
	const char *type = answer_get_string(object, "type"), *colon = strrchr(type, ':');

	answer_copy_line(colon ? colon + 1 : type, out->type, sizeof(out->type));
	answer_copy_detail(answer_get_string(object, "detail"), out->text);
}

static json_t *answer_load_json(const char *data, size_t n, struct jaco_err *err)
{
	json_t *root = json_loadb(data, n, JSON_REJECT_DUPLICATES, NULL);

	if (json_is_object(root))
		return root;
	json_decref(root);
	(void)jaco_err_set(err, JACO_PARSE_FAILED, "the authority's response is not JSON");
	return NULL;
}

static int answer_parse_state(const json_t *object, enum answer_state *out, struct jaco_err *err)
{
	static const struct {
		const char *name;
		enum answer_state state;
	} names[] = {
		{"pending", ANSWER_PENDING},       {"ready", ANSWER_READY},
		{"processing", ANSWER_PROCESSING}, {"valid", ANSWER_VALID},
		{"invalid", ANSWER_INVALID},       {"deactivated", ANSWER_INVALID},
		{"expired", ANSWER_INVALID},       {"revoked", ANSWER_INVALID},
	};
	const char *text = answer_get_string(object, "status");

	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (strcmp(names[i].name, text) == 0) {
			*out = names[i].state;
			return 0;
		}
	return answer_invalid(err, "status");
}

/* Copy the first entry of a list of DNS names. */
static bool answer_copy_name(const json_t *object, const char *member,
			     char out[static JACO_DOMAIN_MAX + 1])
{
	const char *name = json_string_value(json_array_get(json_object_get(object, member), 0));
	struct jaco_err err = JACO_ERR_INIT;

	return name && jaco_name_check_domain(name, false, &err) >= 0 &&
	       jaco_str_copy(out, JACO_DOMAIN_MAX + 1, name);
}

/* Read the issuer name and account prefix for dns-persist-01.  draft-ietf-acme-dns-persist-02
 * (section 3.2) puts them in the directory.  Draft 01 puts them in the challenge, and uses an
 * issuer name from caaIdentities. */
static void answer_parse_issuer(const json_t *meta, struct answer_directory *out)
{
	const char *prefix = answer_get_string(meta, "accountHashPrefix");

	if (answer_is_url(prefix) && answer_copy_name(meta, "issuerDomainNames", out->issuer))
		(void)jaco_str_copy(out->account_prefix, sizeof(out->account_prefix), prefix);
	else
		(void)answer_copy_name(meta, "caaIdentities", out->issuer);
}

/* List as many profile names as fit (draft-ietf-acme-profiles section 3). */
static void answer_parse_profiles(const json_t *meta, char out[static ANSWER_TEXT_BYTES])
{
	json_t *profiles = json_object_get(meta, "profiles"), *value;
	const char *name;
	size_t n = 0;

	json_object_foreach(profiles, name, value)
	{
		size_t bytes = strlen(name);

		if (!answer_is_token(name) || n + bytes + 3 > ANSWER_TEXT_BYTES)
			continue;
		(void)jaco_str_format(out + n, ANSWER_TEXT_BYTES - n, "%s%s", n ? ", " : "", name);
		n += strlen(out + n);
	}
}

bool answer_has_profile(const struct answer_directory *directory, const char *name)
{
	const char *at = directory->profiles;
	size_t n = strlen(name);

	for (; *at; at += strcspn(at, ","), at += strspn(at, ", "))
		if (strncmp(at, name, n) == 0 && (at[n] == ',' || at[n] == '\0'))
			return n > 0;
	return false;
}

int answer_read_directory(const char *data, size_t n, struct answer_directory *out,
			  struct jaco_err *err)
{
	json_auto_t *root = answer_load_json(data, n, err);
	const json_t *meta = json_object_get(root, "meta");
	int rc;

	if (!root)
		return -(int)err->code;
	*out = (struct answer_directory){
		.wants_binding = json_is_true(json_object_get(meta, "externalAccountRequired"))};
	rc = answer_copy_url(root, "newNonce", out->new_nonce, err);
	if (rc >= 0)
		rc = answer_copy_url(root, "newAccount", out->new_account, err);
	if (rc >= 0)
		rc = answer_copy_url(root, "newOrder", out->new_order, err);
	answer_copy_line(answer_get_string(meta, "termsOfService"), out->terms, sizeof(out->terms));
	answer_parse_issuer(meta, out);
	answer_parse_profiles(meta, out->profiles);
	(void)answer_copy_url(root, "renewalInfo", out->renewal_info, NULL);
	return rc;
}

int answer_read_order(const char *data, size_t n, struct answer_order *out, struct jaco_err *err)
{
	json_auto_t *root = answer_load_json(data, n, err);
	const json_t *list = json_object_get(root, "authorizations");
	const char *first = json_string_value(json_array_get(list, 0));

	if (!root)
		return jaco_err_pass(err);
	*out = (struct answer_order){.state = ANSWER_PENDING};
	if (answer_parse_state(root, &out->state, err) < 0 ||
	    answer_copy_url(root, "finalize", out->finalize, err) < 0)
		return jaco_err_pass(err);
	if (json_array_size(list) != 1 || !first || !answer_is_url(first))
		return answer_invalid(err, "single authorization");
	(void)jaco_str_copy(out->authorization, sizeof(out->authorization), first);
	answer_parse_problem(json_object_get(root, "error"), &out->problem);
	if (out->state != ANSWER_VALID)
		return 0;
	return answer_copy_url(root, "certificate", out->certificate, err);
}

/* Only http-01 and dns-01 have tokens.  A malformed dns-01 challenge is ignored, so that it does
 * not prevent validation through HTTP. */
static int answer_parse_challenge(const json_t *challenge, struct answer_authorization *out,
				  struct jaco_err *err)
{
	const struct {
		const char *type;
		char *url, *token;
	} known[] = {{"http-01", out->url, out->token},
		     {"dns-01", out->dns_url, out->dns_token},
		     {"dns-persist-01", out->txt_url, NULL}};
	const char *token = answer_get_string(challenge, "token"),
		   *type = answer_get_string(challenge, "type");
	size_t i = 0;

	while (i < JACO_ARRAY_SIZE(known) && strcmp(type, known[i].type) != 0)
		i++;
	if (i == JACO_ARRAY_SIZE(known))
		return 0;
	if (known[i].url == out->dns_url &&
	    (!answer_is_token(token) || !answer_is_url(answer_get_string(challenge, "url"))))
		return 0;
	if (known[i].token && !answer_is_token(token))
		return answer_invalid(err, "token");
	if (known[i].token)
		(void)jaco_str_copy(known[i].token, ANSWER_TOKEN_BYTES, token);
	if (known[i].url == out->txt_url) {
		if (!answer_copy_name(challenge, "issuer-domain-names", out->txt_issuer))
			(void)answer_copy_name(challenge, "issuerDomainNames", out->txt_issuer);
		(void)answer_copy_url(challenge, "accounturi", out->txt_account, NULL);
	}
	if (json_object_get(challenge, "error"))
		answer_parse_problem(json_object_get(challenge, "error"), &out->problem);
	return answer_copy_url(challenge, "url", known[i].url, err);
}

int answer_read_authorization(const char *data, size_t n, struct answer_authorization *out,
			      struct jaco_err *err)
{
	json_auto_t *root = answer_load_json(data, n, err);
	const json_t *list = json_object_get(root, "challenges");

	if (!root)
		return jaco_err_pass(err);
	*out = (struct answer_authorization){.state = ANSWER_PENDING};
	if (answer_parse_state(root, &out->state, err) < 0)
		return jaco_err_pass(err);
	if (!jaco_str_copy(out->domain, sizeof(out->domain),
			   answer_get_string(json_object_get(root, "identifier"), "value")))
		return answer_invalid(err, "identifier");
	if (json_array_size(list) > MEMBERS_MAX)
		return answer_invalid(err, "list of challenges");
	for (size_t i = 0; i < json_array_size(list); i++)
		if (answer_parse_challenge(json_array_get(list, i), out, err) < 0)
			return jaco_err_pass(err);
	return 0;
}

int answer_read_renewal(const char *data, size_t n, struct answer_renewal *out,
			struct jaco_err *err)
{
	json_auto_t *root = answer_load_json(data, n, err);
	const json_t *window = json_object_get(root, "suggestedWindow");
	struct answer_renewal renewal = {.why = ""};

	if (!root)
		return -(int)err->code;
	if (!jaco_rfc3339_parse(answer_get_string(window, "start"), &renewal.start_ms) ||
	    !jaco_rfc3339_parse(answer_get_string(window, "end"), &renewal.end_ms) ||
	    renewal.end_ms <= renewal.start_ms)
		return answer_invalid(err, "renewal window");
	(void)answer_copy_url(root, "explanationURL", renewal.why, NULL);
	*out = renewal;
	return 0;
}

void answer_read_problem(const char *data, size_t n, struct answer_problem *out)
{
	struct jaco_err err = JACO_ERR_INIT;
	json_auto_t *root = answer_load_json(data, n, &err);

	*out = (struct answer_problem){.type = ""};
	if (root)
		answer_parse_problem(root, out);
}
