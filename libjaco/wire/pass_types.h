/* SPDX-License-Identifier: Apache-2.0
 *
 * pass_types.h - begins a pass over .def files that defines a C struct for each message. */
#define MSG(m, doc)                                                                                \
	struct wire_##m {                                                                          \
		uint64_t has;
#define STR(m, f, req, max, doc)  const char *f;
#define BIN(m, f, req, max, doc)  struct wire_bin f;
#define U32(m, f, req, doc)       uint32_t f;
#define U64(m, f, req, doc)       uint64_t f;
#define TIME(m, f, req, doc)      uint64_t f;
#define I64(m, f, req, doc)       int64_t f;
#define BOOL(m, f, req, doc)      bool f;
#define ENUM(m, f, req, set, doc) enum jaco_##set f;
#define STRS(m, f, req, max, doc) struct wire_strs f;
#define DICT(m, f, req, max, doc) struct wire_dict f;
#define SUB(m, f, req, type, doc) struct wire_##type *f;
#define LIST(m, f, req, max, type, doc)                                                            \
	struct {                                                                                   \
		struct wire_##type *v;                                                             \
		size_t n;                                                                          \
	} f;
#define END(m)                                                                                     \
	}                                                                                          \
	;
#define METHOD(d, m, name, in, out, r, f)
#define KEYSPACE(n, p, d, r, w, doc)
#define OBSSPACE(t, d, w, doc)
