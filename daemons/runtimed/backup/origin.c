/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/runtimed/backup/origin.h"

#include <string.h>

#include "daemons/runtimed/image/image.h"
#include "daemons/runtimed/slot/state.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

#define FRESH_MS   (12 * 3600 * 1000LL)
#define KEPT_MS    (7 * 24 * 3600 * 1000LL) /* of an answer that nobody needs */

struct origin {
	struct origin *next;
	struct runtimed *rt;
	char name[JACO_IMAGE_MAX + 1], content[JACO_IMAGE_MAX + 1];
	enum origin_verdict verdict;
	int64_t asked_ms; /* monotonic */
	struct jaco_pending *rpc;
};

/* Does @address, which may be NULL or have a port, name the machine @host? */
static bool origin_is_host(const char *address, const char *host)
{
	return address && jaco_str_starts(address, host) && strchr(":", address[strlen(host)]);
}

static bool origin_is_in_cluster(const struct jaco_view *view, const char *name)
{
	char host[JACO_REGKEY_BYTES];

	if (!jaco_imageref_repository(name, host))
		return false;
	host[*host == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":/")] = '\0';
	JACO_VIEW_FOREACH_RECORD(view, "/route/", wire_route, route)
		if (jaco_str_eq(route->domain, host))
			return true;
	JACO_VIEW_FOREACH_RECORD(view, "/node/", wire_node, node)
		if (jaco_str_eq(node->host, host) || origin_is_host(node->peer_addr, host))
			return true;
	return jaco_str_eq(host, "localhost") || jaco_str_eq(host, "127.0.0.1") ||
	       jaco_str_eq(host, "[::1]");
}

/* Some registries deny access to a repository that no longer exists. */
static bool origin_is_refusal(const struct jaco_err *err)
{
	return err->code == JACO_IMAGE_NOT_FOUND || err->code == JACO_PERMISSION_DENIED;
}

static void origin_on_digest(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct origin *origin = ctx;

	origin->rpc = NULL;
	if (!err || origin_is_refusal(err))
		origin->verdict = err ? ORIGIN_UNSAFE : ORIGIN_SAFE;
}

/* A login at Docker Hub is often there only for its higher pull limit. */
static void origin_query_digest(struct origin *origin)
{
	struct wire_image_resolve req = {.image = origin->content};
	char repository[JACO_REGKEY_BYTES] = "";

	(void)jaco_imageref_repository(origin->name, repository);
	req.no_login = !jaco_str_starts(repository, "docker.io/library/");
	origin->rpc = image_resolve(origin->rt, &req, origin_on_digest, origin);
}

static void origin_on_tag(void *ctx, const void *reply, const struct jaco_err *err)
{
	const struct wire_image_resolved *resolved = reply;
	struct origin *origin = ctx;

	origin->rpc = NULL;
	if (!err && resolved->digest && jaco_str_ends(origin->content, resolved->digest))
		origin->verdict = ORIGIN_SAFE;
	else if (!err || origin_is_refusal(err))
		origin_query_digest(origin);
}

static void origin_remove(struct origin **link)
{
	struct origin *origin = *link;

	*link = origin->next;
	jaco_client_cancel(origin->rpc);
	jaco_free(origin);
}

static struct origin *origin_get(struct runtimed *rt, const char *name, const char *content)
{
	struct origin **link = &rt->parts.origin, *origin;

	while ((origin = *link)) {
		if (jaco_str_eq(origin->name, name) && jaco_str_eq(origin->content, content))
			return origin;
		if (runtimed_now(rt) - origin->asked_ms > KEPT_MS)
			origin_remove(link);
		else
			link = &origin->next;
	}
	origin = *link = jaco_alloc(sizeof(*origin));
	*origin = (struct origin){
		.rt = rt, .verdict = ORIGIN_UNKNOWN, .asked_ms = runtimed_now(rt) - FRESH_MS};
	(void)jaco_str_copy(origin->name, sizeof(origin->name), name);
	(void)jaco_str_copy(origin->content, sizeof(origin->content), content);
	return origin;
}

enum origin_verdict origin_check(struct runtimed *rt, const char *name, const char *content)
{
	struct origin *origin;

	if (origin_is_in_cluster(rt->view, name))
		return ORIGIN_UNSAFE;
	origin = origin_get(rt, name, content);
	if (!origin->rpc && image_is_imaged_up(rt) &&
	    runtimed_now(rt) - origin->asked_ms >= FRESH_MS) {
		origin->asked_ms = runtimed_now(rt);
		if (strchr(name, '@')) /* no tag is known to keep it */
			origin_query_digest(origin);
		else
			origin->rpc = image_resolve(rt, &(struct wire_image_resolve){.image = name},
						    origin_on_tag, origin);
	}
	return origin->rpc ? ORIGIN_PENDING : origin->verdict;
}

static void origin_fini(struct runtimed *rt)
{
	while (rt->parts.origin)
		origin_remove(&rt->parts.origin);
}

const struct part origin_part = {.close = origin_fini};
