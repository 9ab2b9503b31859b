/* SPDX-License-Identifier: Apache-2.0
 *
 * fuzz_legacy.c - any bytes as the text of a fault, as its remedy, and as a value. */
#include "libjaco/base/assert.h"
#include "libjaco/status/legacy.h"
#include "libjaco/status/remedy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	jaco_auto(jaco_arena) struct jaco_arena arena = JACO_ARENA_INIT;
	const char *text = jaco_arena_strndup(&arena, size ? (const char *)data : "", size);
	const struct wire_deployment preview = {.name = "a-b", .preview_of = "a", .renamed = true};
	const struct jaco_remedy_scope scope = {&preview, &arena};
	struct jaco_remedy remedy = {.text = NULL};
	struct wire_fault *fault;
	struct jaco_err err;

	(void)jaco_legacy_alarm(text, &arena);
	(void)jaco_legacy_replica(text, &arena);
	jaco_remedy_add(&remedy, &scope, text, NULL);
	jaco_remedy_add(&remedy, &scope, text, JACO_VALUES("node", text));
	(void)jaco_faults_set(&err, JACO_FAULTS_OTLP_FAILS,
			      JACO_VALUES("node", text, "endpoint", text, "output", text));
	JACO_ASSERT(jaco_faults_export(&err, &fault, &arena) && fault);
	return 0;
}
