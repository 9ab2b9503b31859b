/* SPDX-License-Identifier: Apache-2.0
 *
 * The first byte chooses the parser, the rest is what the engine said. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "libjaco/engine/demux.h"
#include "libjaco/engine/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_container(void *ctx, const struct engine_container *c)
{
	*(size_t *)ctx += c->n_networks + strlen(c->name);
}

static void on_network(void *ctx, const struct engine_network *net)
{
	*(size_t *)ctx += strlen(net->name);
}

static void on_line(void *ctx, bool is_stderr, const char *text, size_t n)
{
	*(size_t *)ctx += strlen(text) + n + is_stderr + demux_time_prefix(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct jaco_err err = JACO_ERR_INIT;
	union {
		struct engine_container container;
		struct engine_network network;
		struct engine_image image;
		struct engine_event event;
		struct engine_pull_line line;
		struct engine_usage usage;
		struct engine_disk disk;
		struct engine_info info;
		char id[ENGINE_ID_BYTES];
		char text[ENGINE_TEXT_BYTES];
	} out;
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	struct engine_info info = {.is_remap_unknown = true};
	struct demux demux;
	size_t sum = 0;
	const char *text = (const char *)data + 1;

	if (size == 0)
		return 0;
	size--;
	memset(&out, 0, sizeof(out));
	switch (data[0] % 13) {
	case 0:
		engine_json_container_list(text, size, "c1", on_container, &sum, &err);
		break;
	case 1:
		engine_json_container(text, size, NULL, &out.container, &err);
		engine_json_compare(text, size,
				    "{\"HostConfig\": {\"Mounts\": [{\"Target\": \"/data\"}]}}",
				    &err);
		break;
	case 2:
		engine_json_network(text, size, &out.network, &err);
		break;
	case 3:
		engine_json_network_list(text, size, "c1", on_network, &sum, &err);
		break;
	case 4:
		engine_json_event(text, size, &out.event, &err);
		break;
	case 5:
		engine_json_pull(text, size, &out.line, &err);
		break;
	case 6:
		engine_json_id(text, size, out.id, &err);
		engine_json_descriptor(text, size, out.id, &err);
		engine_json_image(text, size, size & 1, &out.image, &err);
		(void)engine_json_image_has_digest(text, size, "web@sha256:1");
		break;
	case 7:
		engine_json_version(text, size, &out.info, &err);
		break;
	case 8:
		engine_json_message(text, size, NULL, out.text);
		break;
	case 10:
		out.disk = engine_json_disk(text, size, &arena);
		break;
	case 11:
		engine_json_usage(text, size, &out.usage, &err);
		break;
	case 12:
		engine_json_info(text, size, &info, out.text, &err);
		break;
	default:
		demux_init(&demux, false, on_line, &sum);
		demux_feed(&demux, text, size, &err);
		demux_fini(&demux);
		break;
	}
	return 0;
}
