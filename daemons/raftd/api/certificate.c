/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/raftd/api/certificate.h"

#include <string.h>

#include "daemons/raftd/link/identity.h"
#include "daemons/raftd/store/read.h"
#include "libjaco/api/deployment.h"
#include "libjaco/base/digest.h"
#include "libjaco/base/log.h"
#include "libjaco/base/mem.h"
#include "libjaco/base/str.h"
#include "libjaco/base/time.h"
#include "libjaco/crypto/seal.h"
#include "libjaco/daemon/keys.h"
#include "libjaco/wire/records.h"

#define RETRY_MS        2000
#define COMMON_NAME_MAX 64 /* RFC 5280 appendix A.1 */

/* --- for containers --- */

static int certificate_open(struct raftd *raftd, struct jaco_arena *arena,
			    struct wire_certificate *out, struct jaco_err *err)
{
	jaco_auto(jaco_buf) struct jaco_buf pem = JACO_BUF_SECRET(0);
	const char *name = jaco_keys_cert(arena, out->domain);
	uint8_t key[JACO_SEAL_KEY_BYTES];
	struct wire_cert cert;
	int rc = store_get(&raftd->node.store, name, &wire_cert_desc, arena, &cert, NULL, err);

	if (rc == 0)
		return jaco_err_set(err, JACO_UNAVAILABLE, "%s has no certificate yet",
				    out->domain);
	if (rc < 0)
		return rc;
	jaco_seal_derive(raftd->seal_key, CERTIFICATE_KEYS, key);
	rc = jaco_seal_open(key, name, cert.key.data, cert.key.n, &pem, err);
	jaco_wipe(key, sizeof(key));
	if (rc < 0)
		return rc;
	out->chain = cert.chain;
	out->key = (struct wire_bin){jaco_arena_memdup(arena, pem.data, pem.n), pem.n};
	return 0;
}

/* Signed by an authority whose key is discarded. */
static int certificate_make_untrusted(struct jaco_arena *arena, struct wire_certificate *out,
				      struct jaco_err *err)
{
	jaco_auto(identity) struct identity ca = {.cert = ""}, leaf = {.cert = ""};
	const char *name = strlen(out->domain) <= COMMON_NAME_MAX ? out->domain : "preview.invalid";

	if (identity_make_ca("preview", &ca, err) < 0 ||
	    identity_make_node(&ca, "preview", name, &leaf, err) < 0)
		return jaco_err_pass(err);
	out->chain = jaco_arena_printf(arena, "%s%s", leaf.cert, ca.cert);
	out->key = (struct wire_bin){jaco_arena_strdup(arena, leaf.key), strlen(leaf.key)};
	return 0;
}

/* The current record decides: an older revision may name a domain that has a new owner. */
static int certificate_read(struct raftd *raftd, struct jaco_call *call,
			    const struct jaco_manifest *manifest, struct wire_certificate *out,
			    struct jaco_err *err)
{
	struct wire_deployment deployment;
	int rc;

	if (manifest->preview_of || jaco_str_eq(out->domain, JACO_COPY_DOMAIN))
		return certificate_make_untrusted(call->arena, out, err);
	rc = store_get(&raftd->node.store, deploy_key(call->arena, manifest->deployment),
		       &wire_deployment_desc, call->arena, &deployment, NULL, err);
	if (rc < 0)
		return rc;
	if (rc == 0 || deployment.deleting)
		return jaco_err_set(err, JACO_DEPLOYMENT_NOT_FOUND, "there is no deployment %s",
				    manifest->deployment);
	if (!jaco_records_cert_use(&deployment, out->domain))
		return jaco_err_set(err, JACO_PERMISSION_DENIED,
				    "%s no longer lists the certificate of %s", deployment.name,
				    out->domain);
	return certificate_open(raftd, call->arena, out, err);
}

int certificate_list(struct raftd *raftd, struct jaco_call *call,
		     const struct jaco_manifest *manifest, const struct jaco_service *service,
		     struct wire_secrets *out, struct jaco_err *err)
{
	out->certificates.v =
		jaco_arena_alloc_n(call->arena, service->n_files + 1, sizeof(*out->certificates.v));
	for (size_t i = 0; i < service->n_files; i++) {
		const struct jaco_file *file = &service->files[i];
		struct wire_certificate *one = &out->certificates.v[out->certificates.n];

		if (!file->domain || !jaco_str_eq(file->name, JACO_FILE_KEY))
			continue;
		one->domain = file->domain;
		if (certificate_read(raftd, call, manifest, one, err) < 0)
			return jaco_err_pass(err);
		out->certificates.n++;
	}
	return 0;
}

/* --- renewal --- */

/* Bring @use up to date, and restart the services that have the previous certificate.  Returns true
 * if that changed @deployment. */
static bool certificate_update_use(struct store *store, struct jaco_arena *arena,
				   struct wire_deployment *deployment, struct wire_cert_use *use)
{
	struct jaco_err ignored = JACO_ERR_INIT;
	char digest[JACO_SHA256_TEXT_BYTES];
	struct wire_cert cert;

	if (store_get(store, jaco_keys_cert(arena, use->domain), &wire_cert_desc, arena, &cert,
		      NULL, &ignored) <= 0)
		return false;
	jaco_sha256_text(cert.chain, strlen(cert.chain), digest);
	if (jaco_str_eq(use->digest, digest))
		return false;
	for (size_t i = 0; use->digest && i < deployment->services.n; i++)
		deployment->services.v[i].restart_nonce +=
			wire_strs_has(&deployment->services.v[i].restarts_for, use->domain);
	deployment->updated = (uint64_t)jaco_time_wall_ms(); /* schedd's timeouts count from it */
	use->digest = jaco_arena_strdup(arena, digest);
	return true;
}

static void certificate_on_committed(void *ctx, const struct machine_result *result,
				     const struct jaco_err *err)
{
	if (!result)
		JACO_LOG_FAILURE(JACO_LOG_WARNING, "cannot pass a certificate on to containers",
				 err);
}

/* Returns true if the record at @key was outdated. */
static bool certificate_update(struct raftd *raftd, struct jaco_arena *arena, const char *key,
			       struct wire_deployment *deployment, uint64_t revision)
{
	struct draft txn = {.raftd = raftd, .arena = arena};
	struct store *store = &raftd->node.store;
	bool is_changed = false;

	for (size_t i = 0; !deployment->deleting && i < deployment->certificates.n; i++)
		is_changed |= certificate_update_use(store, arena, deployment,
						     &deployment->certificates.v[i]);
	if (!is_changed)
		return false;
	draft_replace(&txn, key, revision, &wire_deployment_desc, deployment);
	if (txn.err.code ||
	    store_propose(store, &txn.txn, certificate_on_committed, raftd, &txn.err) < 0)
		certificate_on_committed(raftd, NULL, &txn.err);
	return true;
}

static void certificate_on_timer(struct jaco_timer *timer, void *ctx)
{
	struct jaco_err err = JACO_ERR_INIT;
	const struct jaco_view_entry *entry;
	const struct jaco_view *census;
	struct raftd *raftd = ctx;

	if (!raftd->node.is_initialised || !store_is_leader(&raftd->node.store))
		return;
	census = store_census(&raftd->node.store, &err);
	if (!census) {
		certificate_on_committed(raftd, NULL, &err);
		return;
	}
	JACO_VIEW_FOREACH(census, "/deployment/", entry) {
		jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;

		if (((const struct wire_deployment *)entry->msg)->certificates.n > 0 &&
		    certificate_update(raftd, &arena, entry->key, jaco_view_copy(entry, &arena),
				       entry->revision))
			jaco_timer_arm_if_idle(timer, RETRY_MS);
	}
}

void certificate_review(struct raftd *raftd)
{
	jaco_timer_arm(&raftd->certificates, 0);
}

void certificate_init(struct raftd *raftd)
{
	jaco_timer_init(&raftd->node.daemon->loop, &raftd->certificates, certificate_on_timer,
			raftd);
}
