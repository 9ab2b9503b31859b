/* SPDX-License-Identifier: Apache-2.0
 *
 * request.h - a request to the modelled engine, which answers after a random delay. */
#pragma once

#include "daemons/imaged/registry/tag.h"
#include "daemons/imaged/transfer/fetch.h"
#include "libjaco/engine/attach.h"
#include "libjaco/engine/call.h"
#include "tests/generated/simulator/simulator.h"

#define READ_MS   5
#define CHANGE_MS 200 /* at least; twice that at most */

struct request;
typedef void request_fn(struct request *request);

/* The callbacks and the life are those of the product's call. */
struct request {
	struct engine_call call;
	struct sim_node *node;
	struct jaco_timer timer;
	request_fn *answer;
	json_t *subject;
	union {
		tag_fn *tag;
		tag_compare_fn *compared;
		image_fetch_fn *fetch;
		const struct engine_attach_ops *attach;
	} done; /* of what is no plain call to the engine in the product */
	struct jaco_timer poll; /* of an attachment */
	bool is_attached;
};

/* Calls @answer after @ms to twice that.  With NULL, the request stays open. */
struct engine_call *request_begin(struct engine *engine, int64_t ms, request_fn *answer,
				  json_t *take_subject, void *ctx);

/* A request whose callback is engine_done_fn, about the container, volume or image @name. */
struct engine_call *request_plain(struct engine *engine, int64_t ms, request_fn *answer,
				  const char *name, engine_done_fn *done, void *ctx);

/* The answers to such a request. */
void request_succeed(struct request *request);
void request_fail(struct request *request, enum jaco_code code, const char *text);

/* The container that @request is about, or NULL. */
json_t *request_container(const struct request *request);
