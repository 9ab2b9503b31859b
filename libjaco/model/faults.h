/* SPDX-License-Identifier: Apache-2.0
 *
 * faults.h - a fault is an error that has a row in faults.def, and values for that row.  Pure.
 *
 * The values are details of the error, so a fault is returned, kept and copied like any error.  Its
 * text is "summary: detail; remedy", for logs and for readers that do not know the row. */
#pragma once

#include <stdint.h>

#include "libjaco/base/arena.h"
#include "libjaco/base/buf.h"
#include "libjaco/base/err.h"

/* How the node @host, a string literal, becomes a member again. */
#define JACO_REMEDY_REJOIN(host)                                                                   \
	"run `jaco node issue-join-token` on another node, and the jaco node join command that "   \
	"it prints on " host

/* For a {node} whose services wait for a majority. */
#define JACO_REMEDY_RESUME                                                                         \
	"start the other nodes, or restore the connection to them; if you know that they are "     \
	"off, `jaco node resume {node}` lets the services of {node} continue, but if they run, a " \
	"takeover loses those writes"

/* A list of values: key, value, key, value ...  It lasts until the end of the block. */
#define JACO_VALUES(...)      ((const char *const[]){__VA_ARGS__, NULL})
#define JACO_FAULTS_NUMBER(n) jaco_faults_number((char[24]){0}, (n))

enum jaco_faults_id {
	JACO_FAULTS_NONE,
#define FAULT(id, ...) JACO_FAULTS_##id,
#include "libjaco/model/faults.def"
	JACO_FAULTS_END
};

struct jaco_faults_row {
	const char *code;
	enum jaco_code error;
	const char *summary, *detail, *remedy; /* templates; each may be NULL */
};

extern const struct jaco_faults_row jaco_faults_rows[JACO_FAULTS_END];

/* NONE if this version does not know @code, which may be NULL. */
enum jaco_faults_id jaco_faults_find(const char *code);

/* Like jaco_err_set().  The values must not point into @err. */
int jaco_faults_set(struct jaco_err *err, enum jaco_faults_id id, const char *const *values);

/* The fault that @err is or wraps, or NONE. */
enum jaco_faults_id jaco_faults_of(const struct jaco_err *err);
/* The values of @err.  NULL if it is no fault, or if its text says more than they do. */
const char *const *jaco_faults_values(const struct jaco_err *err, struct jaco_arena *arena);

/* The value of @key, or NULL.  @values may be NULL. */
const char *jaco_faults_value(const char *const *values, const char *key);

/* Returns @n bytes of @template with each {key} replaced by its value, or by "?" if it has none.
 * If @values is NULL, nothing is replaced. */
const char *jaco_faults_fill(const char *template, size_t n, const char *const *values,
			     struct jaco_arena *arena);

/* Returns "summary: detail"; @detail may be NULL or empty.  Each "; " becomes ", ", since older
 * versions take the first one for the start of the remedy. */
const char *jaco_faults_join(const char *summary, const char *detail, struct jaco_arena *arena);

const char *jaco_faults_number(char out[static 24], uint64_t n);
