/* SPDX-License-Identifier: Apache-2.0
 *
 * auth.c - see auth.h. */
#include "daemons/proxyd/client/auth.h"

#include <string.h>

#include "daemons/proxyd/client/dispatch.h"
#include "daemons/proxyd/worker/worker.h"
#include "daemons/proxyd/decide/credentials.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"

#define SITE_BYTES 6 /* of an IPv6 address: a /48 is one household's or one office's */

/* The last address of X-Forwarded-For: the one that the proxy before us has seen itself. */
static bool read_forwarded(const struct http1_head *head, struct jaco_netmatch_ip *out)
{
	const struct http1_field *f = NULL;
	char text[JACO_NETMATCH_TEXT_BYTES];
	size_t at, n;

	for (size_t i = 0; i < head->n_fields; i++)
		if (head->fields[i].id == HTTP1_F_X_FORWARDED_FOR)
			f = &head->fields[i];
	if (!f)
		return false;
	for (at = f->value_n; at > 0 && f->value[at - 1] != ',' && f->value[at - 1] != ' '; at--)
		;
	n = f->value_n - at;
	if (n >= sizeof(text))
		return false;
	memcpy(text, f->value + at, n);
	text[n] = '\0';
	return jaco_netmatch_ip_parse(text, out);
}

struct jaco_netmatch_ip auth_client(const struct worker *w, const struct dispatch_request *req)
{
	const struct route_table *table = w->table;
	struct jaco_netmatch_ip ip = *req->ip;

	if (jaco_netmatch_any(table->trusted, table->n_trusted, &ip))
		(void)read_forwarded(req->head, &ip);
	return ip;
}

struct jaco_netmatch_ip auth_source(const struct worker *w, const struct dispatch_request *req)
{
	return auth_site(auth_client(w, req));
}

struct jaco_netmatch_ip auth_site(struct jaco_netmatch_ip ip)
{
	if (!jaco_netmatch_ip_is_v4(&ip))
		memset(ip.b + SITE_BYTES, 0, sizeof(ip.b) - SITE_BYTES);
	return ip;
}

static const struct route_user *find_user(const struct route *route, const char *credentials)
{
	size_t n = strcspn(credentials, ":");
	const struct route_user *user = NULL;

	for (size_t i = 0; i < route->n_users; i++)
		if (strlen(route->users[i].name) == n &&
		    memcmp(route->users[i].name, credentials, n) == 0)
			user = &route->users[i];
	return user && user->hash ? user : NULL;
}

/* One whose hash an unknown user costs.  Which one depends on the name and on what only we know, so
 * that hashes of unequal cost do not tell known names from others either. */
static const struct route_user *find_decoy(const struct route *route, const char *credentials)
{
	jaco_auto(jaco_buf) struct jaco_buf buf = JACO_BUF_SECRET(0);
	uint8_t digest[JACO_SHA256_BYTES];
	const struct route_user *user;

	jaco_buf_add(&buf, credentials, strcspn(credentials, ":"));
	for (size_t i = 0; i < route->n_users; i++)
		if (route->users[i].hash)
			jaco_buf_add_str(&buf, route->users[i].hash);
	jaco_sha256(buf.data, buf.n, digest);
	for (size_t i = 0; i < route->n_users; i++) {
		user = &route->users[((digest[0] | digest[1] << 8) + i) % route->n_users];
		if (user->hash)
			return user;
	}
	return NULL;
}

enum hasher_verdict auth_check(struct worker *worker, const struct dispatch_request *req,
			       const struct route *route)
{
	char credentials[CREDENTIALS_MAX];
	struct hasher_question question = {.credentials = credentials};
	enum hasher_verdict verdict = HASHER_WRONG;
	const struct route_user *user;

	if (!credentials_read(http1_find(req->head, HTTP1_F_AUTHORIZATION), credentials))
		return HASHER_WRONG;
	user = find_user(route, credentials);
	question.is_decoy = !user;
	if (!user)
		user = find_decoy(route, credentials);
	if (user) {
		question.hash = user->hash;
		question.source = auth_source(worker, req);
		verdict = hasher_check(worker, &question, req->wait);
	}
	jaco_wipe(credentials, sizeof(credentials));
	return verdict;
}

enum hasher_verdict auth_check_password(struct worker *worker, const struct dispatch_request *req,
					const struct route *route)
{
	char credentials[CREDENTIALS_MAX];
	struct hasher_question question = {.hash = route->password.hash,
					   .credentials = credentials,
					   .source = auth_source(worker, req)};
	enum hasher_verdict verdict = HASHER_WRONG;

	if (credentials_read(http1_find(req->head, HTTP1_F_AUTHORIZATION), credentials) &&
	    jaco_str_starts(credentials, route->password.name) &&
	    credentials[strlen(route->password.name)] == ':')
		verdict = hasher_check(worker, &question, req->wait);
	jaco_wipe(credentials, sizeof(credentials));
	return verdict;
}
