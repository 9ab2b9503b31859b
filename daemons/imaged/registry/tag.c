/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/registry/tag.h"

#include <string.h>

#include <jansson.h>

#include "daemons/imaged/lookup.h"
#include "daemons/imaged/registry/challenge.h"
#include "daemons/imaged/registry/credential.h"
#include "daemons/imaged/registry/index.h"
#include "daemons/imaged/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/io/http.h"
#include "libjaco/io/life.h"
#include "libjaco/model/imageref.h"

#define TAG_MS            10000 /* per request */
#define TAG_HUB           "docker.io"
#define TAG_HUB_HOST      "registry-1.docker.io"
#define TAG_SHA256        "sha256:"
#define TAG_AUTHORIZATION "Authorization: "

struct tag_query {
	struct jaco_life life;
	struct imaged *im;
	char image[JACO_IMAGE_MAX + 1];
	char repository[JACO_REGKEY_BYTES]; /* "docker.io/library/nginx" */
	struct jaco_pending *rpc;
	struct jaco_http_call *http;
	struct engine_call *call;
	struct jaco_buf basic, for_engine; /* the credential in both forms; empty if none */
	struct jaco_buf authorization;     /* header; empty before the first challenge */
	char digest[ENGINE_ID_BYTES];
	tag_fn *done;
	tag_compare_fn *on_compared; /* instead of done: download @digest, then @baseline */
	char baseline[ENGINE_ID_BYTES];
	struct jaco_buf platforms, manifest; /* the latter of @digest */
	void *ctx;
};

static void tag_release(struct tag_query *query)
{
	jaco_client_cancel(query->rpc);
	jaco_http_cancel(query->http);
	engine_cancel(query->call);
	query->rpc = NULL;
	query->http = NULL;
	query->call = NULL;
}

static void on_tag_over(struct jaco_life *life)
{
	struct tag_query *query = JACO_CONTAINER_OF(life, struct tag_query, life);

	tag_release(query);
	jaco_buf_fini(&query->basic);
	jaco_buf_fini(&query->for_engine);
	jaco_buf_fini(&query->authorization);
	jaco_buf_fini(&query->platforms);
	jaco_buf_fini(&query->manifest);
	jaco_free(query);
}

void tag_cancel(struct tag_query *query)
{
	if (!query)
		return;
	tag_release(query);
	jaco_life_end(&query->life);
}

static void tag_end(struct tag_query *query, const char *id, const struct jaco_err *err)
{
	if (query->on_compared)
		query->on_compared(query->ctx, true);
	else
		query->done(query->ctx, err ? NULL : query->digest, id, err);
	jaco_life_end(&query->life);
}

static void on_tag_image(void *ctx, const struct engine_image *info, const struct jaco_err *err)
{
	struct tag_query *query = ctx;

	query->call = NULL;
	tag_end(query, info ? info->id : "",
		info || err->code == JACO_IMAGE_NOT_FOUND ? NULL : err);
}

/* An image can have several digests: the engine knows whether this is one of them. */
static void tag_find(struct tag_query *query, const char *digest)
{
	struct jaco_err err = JACO_ERR_INIT;
	jaco_auto(jaco_buf) struct jaco_buf exact = JACO_BUF_INIT;

	if (!digest || strlen(digest) != strlen(TAG_SHA256) + JACO_HASH_MAX ||
	    !jaco_str_starts(digest, TAG_SHA256) ||
	    strspn(digest + strlen(TAG_SHA256), "0123456789abcdef") != JACO_HASH_MAX) {
		jaco_err_set(&err, JACO_UNAVAILABLE, "the registry of %.200s sent no digest",
			     query->image);
		tag_end(query, "", &err);
		return;
	}
	(void)jaco_str_copy(query->digest, sizeof(query->digest), digest);
	jaco_buf_printf(&exact, "%s@%s", query->repository, digest);
	query->call = lookup_image(query->im, jaco_buf_str(&exact), on_tag_image, query);
}

static void on_tag_engine(void *ctx, const char *digest, const struct jaco_err *err)
{
	struct tag_query *query = ctx;

	query->call = NULL;
	if (err)
		tag_end(query, "", err);
	else
		tag_find(query, digest);
}

static bool tag_is_hub(const struct tag_query *query)
{
	return jaco_str_starts(query->repository, TAG_HUB "/");
}

/* Not for Docker Hub, which counts the engine's request as a pull.  Podman has no such request. */
static void tag_ask_engine(struct tag_query *query, const struct jaco_err *why)
{
	if (query->on_compared || tag_is_hub(query) || engine_info(query->im->engine)->is_podman)
		tag_end(query, "", why);
	else
		query->call = engine_image_digest(
			query->im->engine, query->image,
			query->for_engine.n ? jaco_buf_str(&query->for_engine) : NULL,
			on_tag_engine, query);
}

static void tag_on_bad_status(struct tag_query *query, int status)
{
	enum jaco_code code = status == 404                    ? JACO_IMAGE_NOT_FOUND
			      : status == 429                  ? JACO_LIMIT_EXCEEDED
			      : status == 401 || status == 403 ? JACO_PERMISSION_DENIED
							       : JACO_UNAVAILABLE;
	struct jaco_err err = JACO_ERR_INIT;

	jaco_err_set(&err, code, "the registry returned HTTP status %d for %.200s", status,
		     query->image);
	if (code == JACO_UNAVAILABLE) /* the engine follows redirects, and can do without HEAD */
		tag_ask_engine(query, &err);
	else
		tag_end(query, "", &err);
}

static void tag_request(struct tag_query *query);

static void on_tag_token(void *ctx, const struct jaco_http_reply *reply, const struct jaco_err *err)
{
	struct tag_query *query = ctx;
	const char *token;
	json_t *root;

	query->http = NULL;
	if (err) {
		tag_ask_engine(query, err);
		return;
	}
	root = json_loadb(reply->body, reply->body_bytes, 0, NULL);
	token = json_string_value(json_object_get(root, "token"));
	if (!token)
		token = json_string_value(json_object_get(root, "access_token"));
	if (reply->status == 200 && token) {
		jaco_buf_add_str(&query->authorization, TAG_AUTHORIZATION "Bearer ");
		jaco_buf_add(&query->authorization, token, strcspn(token, " \t\r\n"));
		tag_request(query);
	} else {
		tag_on_bad_status(query, reply->status == 200 ? 401 : reply->status);
	}
	json_decref(root);
}

/* Credentials and tokens are sent without TLS only to this machine. */
static bool tag_is_local(const char *host)
{
	size_t n = strcspn(host, ":/");

	return (n == 9 && jaco_str_starts(host, "localhost")) ||
	       (jaco_str_starts(host, "127.") && strspn(host, "0123456789.") == n);
}

/* Requests without TLS stay on this machine, and a proxy could read the credential: use none. */
static void tag_send(struct tag_query *query, const char *method, const char *url,
		     const char *const *headers, jaco_http_done_fn *done)
{
	bool has_tls = jaco_str_starts(url, "https://");
	const struct jaco_http_request request = {.method = method,
						  .url = url,
						  .headers = headers,
						  .timeout_ms = TAG_MS,
						  .use_env_proxy = has_tls};

	query->http = jaco_http_start(query->im->http, &request, done, query);
}

static void tag_get_token(struct tag_query *query, const struct challenge *challenge)
{
	const char *headers[2] = {NULL, NULL};
	jaco_auto(jaco_buf) struct jaco_buf url = JACO_BUF_INIT;
	jaco_auto(jaco_buf) struct jaco_buf header = JACO_BUF_SECRET(0);

	jaco_buf_printf(&url, "%s%sservice=", challenge->realm,
			strchr(challenge->realm, '?') ? "&" : "?");
	jaco_http_escape(&url, challenge->service);
	jaco_buf_add_str(&url, "&scope=repository%3A");
	jaco_http_escape(&url, strchr(query->repository, '/') + 1);
	jaco_buf_add_str(&url, "%3Apull");
	if (query->basic.n) {
		jaco_buf_printf(&header, TAG_AUTHORIZATION "%s", jaco_buf_str(&query->basic));
		headers[0] = jaco_buf_str(&header);
	}
	tag_send(query, "GET", jaco_buf_str(&url), headers, on_tag_token);
}

static void tag_authorize(struct tag_query *query, const char *header)
{
	struct challenge challenge;
	bool is_known = header && !query->authorization.n && challenge_read(header, &challenge);

	if (is_known && challenge.is_basic && query->basic.n) {
		jaco_buf_printf(&query->authorization, TAG_AUTHORIZATION "%s",
				jaco_buf_str(&query->basic));
		tag_request(query);
	} else if (is_known && !challenge.is_basic &&
		   (jaco_str_starts(challenge.realm, "https://") ||
		    (tag_is_local(query->repository) &&
		     jaco_str_starts(challenge.realm, "http://") &&
		     tag_is_local(challenge.realm + strlen("http://"))))) {
		tag_get_token(query, &challenge);
	} else if (!is_known && !query->authorization.n) {
		struct jaco_err err = JACO_ERR_INIT;

		jaco_err_set(&err, JACO_PERMISSION_DENIED,
			     "the registry of %.200s asks for an unknown kind of login",
			     query->image);
		tag_ask_engine(query, &err);
	} else {
		tag_on_bad_status(query, 401);
	}
}

static void tag_on_manifest(struct tag_query *query, const struct jaco_http_reply *reply)
{
	const struct index_document now = {query->baseline, reply->body, reply->body_bytes};
	const struct index_document next = {query->digest, query->manifest.data, query->manifest.n};

	if (!now.bytes) {
		tag_end(query, "", NULL);
	} else if (!next.bytes) {
		jaco_buf_add(&query->manifest, reply->body, reply->body_bytes);
		tag_request(query);
	} else {
		query->on_compared(query->ctx,
				   index_is_update(&now, &next, jaco_buf_str(&query->platforms)));
		jaco_life_end(&query->life);
	}
}

static void on_tag_reply(void *ctx, const struct jaco_http_reply *reply, const struct jaco_err *err)
{
	struct tag_query *query = ctx;
	const char *digest = err ? NULL : jaco_http_header(reply->call, "Docker-Content-Digest");

	query->http = NULL;
	if (err)
		tag_ask_engine(query, err);
	else if (reply->status == 401)
		tag_authorize(query, jaco_http_header(reply->call, "WWW-Authenticate"));
	else if (reply->status == 200 && query->on_compared)
		tag_on_manifest(query, reply);
	else if (reply->status != 200 || !digest)
		tag_on_bad_status(query, reply->status);
	else
		tag_find(query, digest);
}

static void tag_request(struct tag_query *query)
{
	const char *headers[] = {
		"Accept: application/vnd.oci.image.index.v1+json, "
		"application/vnd.docker.distribution.manifest.list.v2+json, "
		"application/vnd.oci.image.manifest.v1+json, "
		"application/vnd.docker.distribution.manifest.v2+json",
		"User-Agent: jaco/" JACO_VERSION,
		query->authorization.n ? jaco_buf_str(&query->authorization) : NULL, NULL};
	const char *path = strchr(query->repository, '/');
	const char *slash = strrchr(query->image, '/');
	const char *colon = strchr(slash ? slash : query->image, ':');
	const char *at = strchr(query->image, '@');
	const char *tag = at ? at + 1 : colon ? colon + 1 : "latest";
	jaco_auto(jaco_buf) struct jaco_buf url = JACO_BUF_INIT;

	jaco_buf_printf(&url, "%s://", tag_is_local(query->repository) ? "http" : "https");
	if (tag_is_hub(query))
		jaco_buf_add_str(&url, TAG_HUB_HOST);
	else
		jaco_buf_add(&url, query->repository, (size_t)(path - query->repository));
	if (query->on_compared)
		tag = query->manifest.n ? query->baseline : query->digest;
	jaco_buf_printf(&url, "/v2%s/manifests/%s", path, tag);
	tag_send(query, query->on_compared ? "GET" : "HEAD", jaco_buf_str(&url), headers,
		 on_tag_reply);
}

static void tag_set_credential(struct tag_query *query, const struct wire_registry_secret *secret)
{
	jaco_auto(jaco_buf) struct jaco_buf plain = JACO_BUF_SECRET(0);
	char *encoded;

	jaco_buf_printf(&plain, "%s:%s", secret->user, secret->password);
	jaco_buf_add_str(&query->basic, "Basic ");
	encoded = jaco_buf_reserve(&query->basic, JACO_BASE64_BYTES(plain.n));
	jaco_base64_encode(encoded, (const uint8_t *)plain.data, plain.n);
	query->basic.n += strlen(encoded);
	credential_header(secret, &query->for_engine);
}

static void on_tag_credentials(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct tag_query *query = ctx;
	const struct wire_registry_secret *secret =
		err ? NULL : credential_choose(reply, query->image);

	query->rpc = NULL;
	if (secret)
		tag_set_credential(query, secret);
	tag_request(query);
}

static struct tag_query *tag_new(struct imaged *im, const char *image, void *ctx)
{
	struct tag_query *query = jaco_alloc(sizeof(*query));

	*query = (struct tag_query){.im = im,
				    .basic = JACO_BUF_SECRET(0),
				    .for_engine = JACO_BUF_SECRET(0),
				    .authorization = JACO_BUF_SECRET(0),
				    .platforms = JACO_BUF_INIT,
				    .manifest = JACO_BUF_INIT,
				    .ctx = ctx};
	jaco_life_begin(&query->life, im->loop, on_tag_over);
	(void)jaco_str_copy(query->image, sizeof(query->image), image);
	(void)jaco_imageref_repository(image, query->repository);
	query->rpc = jaco_client_call(&im->daemon->raftd, &wire_raftd_registry_secrets, NULL,
				      TAG_MS, on_tag_credentials, query);
	return query;
}

struct tag_query *tag_resolve(struct imaged *im, const char *image, tag_fn *done, void *ctx)
{
	struct tag_query *query = tag_new(im, image, ctx);

	query->done = done;
	return query;
}

struct tag_query *tag_compare(struct imaged *im, const char *image, const char *now,
			      const char *next, const char *platforms, tag_compare_fn *done,
			      void *ctx)
{
	struct tag_query *query = tag_new(im, image, ctx);

	query->on_compared = done;
	(void)jaco_str_copy(query->baseline, sizeof(query->baseline), now);
	(void)jaco_str_copy(query->digest, sizeof(query->digest), next);
	jaco_buf_add_str(&query->platforms, platforms);
	return query;
}
