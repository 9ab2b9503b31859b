/* SPDX-License-Identifier: Apache-2.0
 *
 * pass_numbers.h - begins a pass over .def files that numbers the fields, for JACO_HAS(). */
#define MSG(m, doc)                     enum {
#define STR(m, f, req, max, doc)        wire_##m##_##f##_,
#define BIN(m, f, req, max, doc)        wire_##m##_##f##_,
#define U32(m, f, req, doc)             wire_##m##_##f##_,
#define U64(m, f, req, doc)             wire_##m##_##f##_,
#define TIME(m, f, req, doc)            wire_##m##_##f##_,
#define I64(m, f, req, doc)             wire_##m##_##f##_,
#define BOOL(m, f, req, doc)            wire_##m##_##f##_,
#define ENUM(m, f, req, set, doc)       wire_##m##_##f##_,
#define STRS(m, f, req, max, doc)       wire_##m##_##f##_,
#define DICT(m, f, req, max, doc)       wire_##m##_##f##_,
#define SUB(m, f, req, type, doc)       wire_##m##_##f##_,
#define LIST(m, f, req, max, type, doc) wire_##m##_##f##_,
#define END(m)                                                                                     \
	wire_##m##_n_                                                                              \
	}                                                                                          \
	;
#define METHOD(d, m, name, in, out, r, f)
#define KEYSPACE(n, p, d, r, w, doc)
#define OBSSPACE(t, d, w, doc)
