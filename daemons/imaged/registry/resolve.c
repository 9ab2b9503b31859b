/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/imaged/registry/resolve.h"

#include "daemons/imaged/registry/credential.h"
#include "daemons/imaged/registry/tag.h"
#include "daemons/imaged/state.h"
#include "libjaco/model/imageref.h"

#define SECRETS_MS 10000

struct resolve { /* in the arena of its call */
	LIST_ENTRY(resolve) entry;
	struct imaged *im;
	struct jaco_call *call;
	const char *image;
	struct jaco_pending *rpc;
	struct tag_query *query;
};

static void resolve_on_cancel(struct jaco_call *call, void *ctx)
{
	struct resolve *resolve = ctx;

	jaco_client_cancel(resolve->rpc);
	tag_cancel(resolve->query);
	LIST_REMOVE(resolve, entry);
}

static void resolve_end(struct resolve *resolve, const struct wire_image_resolved *answer,
			const struct jaco_err *err)
{
	resolve_on_cancel(resolve->call, resolve);
	if (err)
		jaco_call_fail(resolve->call, err);
	else
		jaco_call_reply(resolve->call, imaged_image_resolve, answer);
}

static void resolve_on_tag(void *ctx, const char *digest, const char *id,
			   const struct jaco_err *err)
{
	struct resolve *resolve = ctx;

	resolve->query = NULL;
	resolve_end(resolve, &(struct wire_image_resolved){.digest = digest, .id = *id ? id : NULL},
		    err);
}

static void resolve_on_compared(void *ctx, bool is_update)
{
	struct resolve *resolve = ctx;

	resolve->query = NULL;
	resolve_end(resolve, &(struct wire_image_resolved){.update = is_update}, NULL);
}

static void resolve_on_secrets(void *ctx, const void *reply, const struct jaco_err *err)
{
	struct jaco_err refusal = JACO_ERR_INIT;
	struct resolve *resolve = ctx;

	resolve->rpc = NULL;
	if (err || !credential_choose(reply, resolve->image)) {
		resolve->query = tag_resolve(resolve->im, resolve->image, resolve_on_tag, resolve);
		return;
	}
	jaco_err_set(&refusal, JACO_PERMISSION_DENIED, "the cluster has a login for %.200s",
		     resolve->image);
	resolve_end(resolve, NULL, &refusal);
}

int imaged_on_image_resolve(struct imaged *im, struct jaco_call *call,
			    const struct wire_image_resolve *req, struct jaco_err *err)
{
	char repository[JACO_REGKEY_BYTES];
	struct resolve *resolve;

	if (!jaco_imageref_is_valid(req->image) ||
	    !jaco_imageref_repository(req->image, repository))
		return jaco_err_set(err, JACO_VALIDATION_FAILED, "%s is not an image name",
				    req->image);
	resolve = jaco_arena_alloc(call->arena, sizeof(*resolve));
	*resolve = (struct resolve){.im = im, .call = call, .image = req->image};
	LIST_INSERT_HEAD(&im->resolves, resolve, entry);
	jaco_call_on_cancel(call, resolve_on_cancel, resolve);
	if (req->now && req->next)
		resolve->query = tag_compare(im, req->image, req->now, req->next,
					     req->platforms ? req->platforms : "",
					     resolve_on_compared, resolve);
	else if (req->no_login)
		resolve->rpc = jaco_client_call(&im->daemon->raftd, &wire_raftd_registry_secrets,
						NULL, SECRETS_MS, resolve_on_secrets, resolve);
	else
		resolve->query = tag_resolve(im, req->image, resolve_on_tag, resolve);
	return 0;
}

void resolve_stop_all(struct imaged *im, const struct jaco_err *why)
{
	while (!LIST_EMPTY(&im->resolves))
		resolve_end(LIST_FIRST(&im->resolves), NULL, why);
}
