/* SPDX-License-Identifier: Apache-2.0
 *
 * spec_hash.c - hashes over canonical forms: of one service, of a manifest, of a plan. */
#include "libjaco/model/manifest/compare/spec_hash.h"

#include <inttypes.h>
#include <string.h>

#include "libjaco/base/digest.h"
#include "libjaco/base/str.h"
#include "libjaco/model/imageref.h"

/* Append @pairs so that no two different lists give the same bytes: lengths before texts. */
static void jaco_spec_hash_feed(struct jaco_buf *out, const struct jaco_pairs *pairs)
{
	jaco_buf_printf(out, "%zu\n", pairs->n);
	for (size_t i = 0; i < pairs->n; i++) {
		size_t n_key = strlen(pairs->items[i].key);
		size_t n_value = strlen(pairs->items[i].value);

		jaco_buf_printf(out, "%zu:%zu:", n_key, n_value);
		jaco_buf_add(out, pairs->items[i].key, n_key);
		jaco_buf_add(out, pairs->items[i].value, n_value);
	}
}

void jaco_spec_hash_set(struct jaco_service *service, struct jaco_arena *scratch)
{
	jaco_auto(jaco_buf) struct jaco_buf bytes = JACO_BUF_INIT;
	struct jaco_pairs pairs = jaco_service_canon(service, scratch);

	jaco_buf_add_str(&bytes, "jaco spec 1\n");
	jaco_spec_hash_feed(&bytes, &pairs);
	jaco_sha256_text(bytes.data, bytes.n, service->spec_hash);
}

static void feed_rest(struct jaco_buf *out, const struct jaco_manifest *manifest,
		      struct jaco_arena *scratch)
{
	for (size_t i = 0; i < manifest->n_routes; i++) {
		struct jaco_pairs pairs = jaco_route_canon(&manifest->routes[i], scratch);

		jaco_buf_printf(out, "route %s %s\n", manifest->routes[i].domain,
				manifest->routes[i].path);
		jaco_spec_hash_feed(out, &pairs);
	}
	if (manifest->error_pages.n) /* without, the hash is that of earlier versions */
		jaco_spec_hash_feed(out, &manifest->error_pages);
	for (size_t i = 0; i < manifest->n_networks; i++) {
		jaco_buf_printf(out, "network %s %d\n", manifest->networks[i].name,
				manifest->networks[i].is_internal);
		if (manifest->networks[i].subnet.bits) {
			char text[JACO_CIDR_TEXT_BYTES];

			jaco_cidr_render(text, manifest->networks[i].subnet);
			jaco_buf_printf(out, "subnet %s\n", text);
		}
		if (manifest->networks[i].has_ipv6)
			jaco_buf_printf(
				out, "ipv6 %s\n",
				manifest->networks[i].subnet6 ? manifest->networks[i].subnet6 : "");
		if (manifest->networks[i].is_shared)
			jaco_buf_printf(out, "shared %s\n", manifest->networks[i].public_name);
		jaco_spec_hash_feed(out, &manifest->networks[i].labels);
	}
	for (size_t i = 0; i < manifest->n_volumes; i++) {
		jaco_buf_printf(out, "volume %s %s %d\n", manifest->volumes[i].name,
				manifest->volumes[i].engine_name, manifest->volumes[i].is_external);
		jaco_spec_hash_feed(out, &manifest->volumes[i].driver_opts);
		jaco_spec_hash_feed(out, &manifest->volumes[i].labels);
	}
	for (size_t i = 0; i < manifest->n_directories; i++) {
		const struct jaco_directory *one = &manifest->directories[i];

		if (one->seed) /* by content: the id of its image is unknown until it is sent */
			jaco_buf_printf(out, "seed %s %.*s\n", one->name, JACO_SENT_DIGITS,
					jaco_imageref_content(one->seed));
	}
}

void jaco_manifest_hash(const struct jaco_manifest *manifest, char out[static JACO_HASH_MAX + 1])
{
	jaco_auto(jaco_buf) struct jaco_buf bytes = JACO_BUF_INIT;
	jaco_auto(jaco_arena) struct jaco_arena scratch = JACO_ARENA_INIT;

	jaco_buf_printf(&bytes, "jaco manifest 1\n%s %d %s\n", manifest->deployment, manifest->acme,
			manifest->acme_email ? manifest->acme_email : "");
	for (size_t i = 0; i < manifest->n_services; i++) {
		const struct jaco_service *service = &manifest->services[i];
		struct jaco_pairs place = jaco_service_canon_place(service, &scratch);

		jaco_buf_printf(&bytes, "service %s %s\n", service->name, service->spec_hash);
		jaco_spec_hash_feed(&bytes, &place);
	}
	feed_rest(&bytes, manifest, &scratch);
	jaco_sha256_text(bytes.data, bytes.n, out);
}

void jaco_plan_hash(const struct jaco_manifest *after, uint64_t revision,
		    char out[static JACO_HASH_MAX + 1])
{
	char manifest[JACO_HASH_MAX + 1];
	char text[JACO_HASH_MAX + 64];

	jaco_manifest_hash(after, manifest);
	(void)jaco_str_format(text, sizeof(text), "jaco plan 1\n%" PRIu64 "\n%s", revision,
			      manifest);
	jaco_sha256_text(text, strlen(text), out);
}
