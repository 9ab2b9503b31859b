/* SPDX-License-Identifier: Apache-2.0
 *
 * read.h - reading typed values out of a YAML tree, with the key path at hand.
 *
 * Internal to the manifest readers.  A reader returns false after it has reported why; *out is then
 * untouched.  The path is a stack, turned into text only when something is reported. */
#pragma once

#include "libjaco/base/limits.h"
#include "libjaco/model/manifest/finding.h"
#include "libjaco/model/manifest/service.h"
#include "libjaco/model/manifest/yaml/yaml.h"

struct jaco_read {
	struct jaco_arena *arena;
	struct jaco_findings *findings;
	const char *deployment; /* for names made from it; "" while unknown */
	bool is_client;         /* a person is there to mend it: jaco_read_mistake() */
	/* where an unknown key belongs, as a remedy; NULL, or answering NULL: nobody knows */
	const char *(*find_home)(struct jaco_read *read, const struct jaco_yaml_entry *entry);
	size_t depth;
	struct {
		const char *key; /* NULL: index */
		size_t index;
	} path[JACO_YAML_DEPTH_MAX + 8];
};

void jaco_read_push(struct jaco_read *read, const char *key);
/* Element @i of @list, by its key when it has one. */
void jaco_read_push_item(struct jaco_read *read, const struct jaco_yaml_node *list, size_t i);
void jaco_read_pop(struct jaco_read *read);
/* Advance *@entry, at first NULL, to the next element of @node, and keep that element on the path.
 * False at the end, which a loop must reach. */
bool jaco_read_next(struct jaco_read *read, const struct jaco_yaml_node *node,
		    const struct jaco_yaml_entry **entry);
const char *jaco_read_path(struct jaco_read *read); /* "services.web.ports[0]" */

/* Report at a place under the current path, and return false.  With JACO_OK it is a warning. */
bool jaco_read_error_code(struct jaco_read *read, enum jaco_code code, struct jaco_pos pos,
			  const char *remedy, const char *fmt, ...) JACO_PRINTF(5, 6);
#define jaco_read_error(read, pos, remedy, ...)                                                    \
	jaco_read_error_code(read, JACO_VALIDATION_FAILED, pos, remedy, __VA_ARGS__)
/* The same where a value is missing at @node; when a variable left it empty, its name is said. */
bool jaco_read_error_empty(struct jaco_read *read, const struct jaco_yaml_node *node,
			   const char *remedy, const char *fmt, ...) JACO_PRINTF(4, 5);
/* What cannot work but was taken by a release: the client refuses it, and a server that reads what
 * it has stored only warns.  Returns false. */
#define jaco_read_mistake(read, pos, remedy, ...)                                                  \
	jaco_read_error_code(read, (read)->is_client ? JACO_VALIDATION_FAILED : JACO_OK, pos,      \
			     remedy, __VA_ARGS__)
#define jaco_read_warn(read, pos, ...) jaco_read_warn_remedy(read, pos, NULL, __VA_ARGS__)
#define jaco_read_warn_remedy(read, pos, remedy, ...)                                              \
	((void)jaco_read_error_code(read, JACO_OK, pos, remedy, __VA_ARGS__))

/* Say that the empty element @node of a list is left out, and which variable left it so.  Written
 * empty it is a mistake, as for docker compose. */
void jaco_read_skip_empty(struct jaco_read *read, const struct jaco_yaml_node *node);

/* Null, or a variable that became empty: "not written" for everything but texts. */
bool jaco_read_is_unset(const struct jaco_yaml_node *node);

/* Is @node, which may be NULL, false or off? */
bool jaco_read_is_off(const struct jaco_yaml_node *node);

bool jaco_read_is_scalar(struct jaco_read *read, const struct jaco_yaml_node *node);
bool jaco_read_is_map(struct jaco_read *read, const struct jaco_yaml_node *node);
bool jaco_read_is_seq(struct jaco_read *read, const struct jaco_yaml_node *node);

bool jaco_read_text(struct jaco_read *read, const struct jaco_yaml_node *node, const char **out);
bool jaco_read_bool(struct jaco_read *read, const struct jaco_yaml_node *node, bool *out);
bool jaco_read_parse_bool(const char *text, bool *out);
bool jaco_read_i64(struct jaco_read *read, const struct jaco_yaml_node *node, int64_t min,
		   int64_t max, int64_t *out);
bool jaco_read_port(struct jaco_read *read, const struct jaco_yaml_node *node, uint16_t *out);
bool jaco_read_size(struct jaco_read *read, const struct jaco_yaml_node *node, int64_t *out);
bool jaco_read_duration(struct jaco_read *read, const struct jaco_yaml_node *node, int64_t *out_ms);
bool jaco_read_decimal(struct jaco_read *read, const struct jaco_yaml_node *node, double *out);

/* A list of scalars, or one scalar. */
bool jaco_read_strings(struct jaco_read *read, const struct jaco_yaml_node *node,
		       struct jaco_strings *out);

/* A map, or a list of "K=V" (and "K": value "").  Later repetitions win; sorted. */
bool jaco_read_pairs(struct jaco_read *read, const struct jaco_yaml_node *node,
		     struct jaco_pairs *out);

/* A list as it stands, or one string split like a shell without expansion. */
bool jaco_read_argv(struct jaco_read *read, const struct jaco_yaml_node *node,
		    struct jaco_argv *out);

/* POSIX shell words of @text: blanks split, quotes and backslashes protect, # begins no comment.
 * Returns false at an unfinished quote. */
bool jaco_read_split_words(struct jaco_arena *arena, const char *text, struct jaco_strings *out);

/* "[+-]90s", "1m30s", "1.5h", "100ms", "20us"; a bare number counts seconds when @bare_seconds.  As
 * Go's time.ParseDuration plus d. */
bool jaco_read_parse_duration(const char *text, bool bare_seconds, int64_t *out_ms);

/* "1.5g", "64MiB", "512 kb", "100" as docker's units.RAMInBytes: powers of 1024. */
bool jaco_read_parse_size(const char *text, int64_t *out_bytes);

void jaco_strings_add(struct jaco_arena *arena, struct jaco_strings *list, const char *text);
void jaco_strings_sort(struct jaco_strings *list, bool is_unique);
bool jaco_strings_has(const struct jaco_strings *list, const char *text);
void jaco_pairs_sort(struct jaco_pairs *pairs); /* by key; of equal keys the last stays */
const char *jaco_pairs_get(const struct jaco_pairs *pairs, const char *key);

/* One row per key of a mapping: the table is the documentation of what happens to it. */
enum jaco_outcome {
	JACO_HONOURED,
	JACO_DIFFERENCE, /* read, and the sentence is a warning; NULL: who reads it warns */
	JACO_IGNORED,    /* not read, and the sentence is a warning; NULL: nobody misses it */
	JACO_SILENT,     /* not read, nothing to say (x-*, version) */
	JACO_REFUSED,    /* the sentence is the remedy */
	JACO_LEGACY, /* refused as legacy_compose_field; the sentence is the modern equivalent */
};
typedef void jaco_fill_fn(struct jaco_read *read, const struct jaco_yaml_node *node, void *out);
struct jaco_key_row {
	const char *key;
	enum jaco_outcome outcome;
	jaco_fill_fn *fill; /* gets base + offset */
	size_t offset;
	const char *text;
	const struct jaco_key_row *rows; /* instead of fill: of a mapping, which text names */
};

/* Walk @map by @rows (sorted by key, ended by a NULL key).  Unknown keys are refused with the
 * nearest known one; keys beginning with "x-" pass.  @what: "a service". */
void jaco_read_rows(struct jaco_read *read, const struct jaco_yaml_node *map,
		    const struct jaco_key_row *rows, void *base, const char *what);

/* The same for what may be missing or no map. */
void jaco_fill_rows(struct jaco_read *read, const struct jaco_yaml_node *node,
		    const struct jaco_key_row *rows, void *base, const char *what);

/* Fillers for rows. */
jaco_fill_fn jaco_fill_text;
jaco_fill_fn jaco_fill_bool;
jaco_fill_fn jaco_fill_tri;
jaco_fill_fn jaco_fill_i64;
jaco_fill_fn jaco_fill_size;
jaco_fill_fn jaco_fill_duration;
/* Texts that are not empty, in their order; and sorted, each once. */
jaco_fill_fn jaco_fill_rules;
jaco_fill_fn jaco_fill_set;
jaco_fill_fn jaco_fill_pairs;
jaco_fill_fn jaco_fill_argv;
