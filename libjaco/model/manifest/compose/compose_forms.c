/* SPDX-License-Identifier: Apache-2.0
 *
 * compose_forms.c - validates values that the engine or the kernel would otherwise reject when the
 * container starts: host names, signals, addresses and numeric ranges. */
#include <string.h>

#include "libjaco/base/str.h"
#include "libjaco/model/manifest/compose/compose.h"

#define HOSTNAME_MAX 64                  /* uname(2): __NEW_UTS_LEN */
#define MEMORY_MIN   (6ll * 1024 * 1024) /* Docker's minimum for a container */

struct form {
	bool (*is_valid)(const char *text);
	const char *remedy, *what;
};

static void form_fill(struct jaco_read *read, const struct jaco_yaml_node *node, void *out,
		      const struct form *form)
{
	const char **text = out;

	jaco_fill_text(read, node, out);
	if (*text && node->kind == JACO_YAML_SCALAR && !form->is_valid(*text))
		jaco_read_mistake(read, node->pos, form->remedy, "\"%.80s\" is not %s", *text,
				  form->what);
}

static bool form_is_directory(const char *text)
{
	return *text == '/';
}

void jaco_compose_fill_directory(struct jaco_read *read, const struct jaco_yaml_node *node,
				 void *out)
{
	static const struct form form = {form_is_directory, "write one that begins with /",
					 "an absolute path"};

	form_fill(read, node, out, &form);
}

/* Accepts a name from signal(7), with or without SIG, or a number. */
static bool form_is_signal(const char *text)
{
	static const char *const names[] = {
		"ABRT", "ALRM",   "BUS",  "CHLD",  "CLD",  "CONT", "FPE",   "HUP",  "ILL",
		"INT",  "IO",     "IOT",  "KILL",  "PIPE", "POLL", "PROF",  "PWR",  "QUIT",
		"SEGV", "STKFLT", "STOP", "SYS",   "TERM", "TRAP", "TSTP",  "TTIN", "TTOU",
		"URG",  "USR1",   "USR2", "WINCH", "XCPU", "XFSZ", "VTALRM"};
	uint64_t number;

	if (jaco_str_to_u64(text, 64, &number))
		return number > 0;
	if (strncasecmp(text, "SIG", 3) == 0)
		text += 3;
	for (size_t i = 0; i < JACO_ARRAY_SIZE(names); i++)
		if (jaco_str_eq_nocase(text, names[i]))
			return true;
	return strncasecmp(text, "RTMIN", 5) == 0 || strncasecmp(text, "RTMAX", 5) == 0;
}

void jaco_compose_fill_signal(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	static const struct form form = {form_is_signal, "write one such as SIGTERM", "a signal"};

	form_fill(read, node, out, &form);
}

static bool form_is_mac(const char *text)
{
	for (int i = 0; i < 17; i++)
		if (i % 3 == 2 ? text[i] != ':' && text[i] != '-'
			       : !text[i] || !strchr("0123456789abcdefABCDEF", text[i]))
			return false;
	return text[17] == '\0';
}

void jaco_compose_fill_mac(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	static const struct form form = {form_is_mac, "write one such as 02:42:ac:11:00:02",
					 "a MAC address"};

	form_fill(read, node, out, &form);
}

/* "0-3,7" */
static bool form_is_cpuset(const char *text)
{
	return strspn(text, "0123456789,-") == strlen(text) && jaco_ascii_is_digit(*text) &&
	       jaco_ascii_is_digit(text[strlen(text) - 1]);
}

void jaco_compose_fill_cpuset(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	static const struct form form = {form_is_cpuset, "write one such as 0-3,7",
					 "a list of CPUs"};

	form_fill(read, node, out, &form);
}

const char *jaco_compose_arch(const char *text)
{
	static const char *const same[][2] = {
		{"x86_64", "amd64"}, {"x86-64", "amd64"}, {"aarch64", "arm64"}, {"armhf", "arm"}};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(same); i++)
		if (strcmp(text, same[i][0]) == 0)
			return same[i][1];
	return text;
}

const char *jaco_compose_platform_arch(const char *platform)
{
	static const char *const archs[] = {"amd64",   "arm64", "arm",      "386",     "ppc64le",
					    "riscv64", "s390x", "mips64le", "loong64", "ppc64"};
	const char *slash = strchr(platform, '/');
	const char *arch = jaco_compose_arch(slash ? slash + 1 : platform);

	for (size_t i = 0; i < JACO_ARRAY_SIZE(archs); i++) {
		size_t n = strlen(archs[i]);

		if (strncmp(arch, archs[i], n) == 0 && (arch[n] == '\0' || arch[n] == '/'))
			return archs[i];
	}
	return NULL;
}

static bool form_is_platform(const char *text)
{
	return strcmp(text, "linux") == 0 ||
	       ((!strchr(text, '/') || jaco_str_starts(text, "linux/")) &&
		jaco_compose_platform_arch(text));
}

void jaco_compose_fill_platform(struct jaco_read *read, const struct jaco_yaml_node *node,
				void *out)
{
	static const struct form form = {form_is_platform, "write one such as linux/arm64",
					 "a platform of any node"};

	form_fill(read, node, out, &form);
}

/* The kernel's length limit applies to hostname and domainname together. */
void jaco_compose_check_hostname(struct jaco_read *read, const struct compose_service *service)
{
	const char *hostname = service->s.hostname;
	const char *domain = service->s.domainname;
	size_t n = strlen(hostname ? hostname : "") + (domain ? 1 + strlen(domain) : 0);
	const struct jaco_yaml_entry *entry =
		jaco_yaml_entry(service->map, hostname ? "hostname" : "domainname");

	if (n <= HOSTNAME_MAX || !entry)
		return;
	jaco_read_push(read, entry->key);
	jaco_read_mistake(read, entry->value->pos, "write a shorter one",
			  "a host name has at most %d characters%s, this one has %zu", HOSTNAME_MAX,
			  domain ? " with its domain" : "", n);
	jaco_read_pop(read);
}

/* Detect "{{.Task.Slot}}" or "{{ .Node.Hostname }}", which only docker stack deploy expands. */
static bool form_has_template(const char *text)
{
	static const char *const subjects[] = {".Service.", ".Node.", ".Task."};

	for (text = strstr(text, "{{"); text; text = strstr(text, "{{")) {
		text += 2 + strspn(text + 2, " ");
		for (size_t i = 0; i < JACO_ARRAY_SIZE(subjects); i++)
			if (jaco_str_starts(text, subjects[i]))
				return true;
	}
	return false;
}

static void form_warn_templates(struct jaco_read *read, const struct jaco_yaml_node *node)
{
	if (node->kind == JACO_YAML_SCALAR && form_has_template(node->text))
		jaco_read_warn(read, node->pos,
			       "\"%.80s\" is a Docker Swarm template: JACO does not expand it",
			       node->text);
	for (size_t i = 0; i < node->n; i++)
		form_warn_templates(read, node->entries[i].value);
}

void jaco_compose_check_templates(struct jaco_read *read, const struct compose_service *service)
{
	static const char *const keys[] = {"environment", "hostname", "volumes"};

	for (size_t i = 0; i < JACO_ARRAY_SIZE(keys); i++) {
		const struct jaco_yaml_node *node = jaco_yaml_get(service->map, keys[i]);

		jaco_read_push(read, keys[i]);
		if (node)
			form_warn_templates(read, node);
		jaco_read_pop(read);
	}
}

/* -- numbers ------------------------------------------------------------------------------ */

static void form_fill_range(struct jaco_read *read, const struct jaco_yaml_node *node, void *out,
			    int64_t min, int64_t max)
{
	const struct jaco_opt_i64 *number = out;

	jaco_fill_i64(read, node, out);
	if (number->is_set && (number->value < min || number->value > max))
		jaco_read_mistake(read, node->pos, NULL, "%lld is outside %lld..%lld",
				  (long long)number->value, (long long)min, (long long)max);
}

void jaco_compose_fill_oom_score(struct jaco_read *read, const struct jaco_yaml_node *node,
				 void *out)
{
	form_fill_range(read, node, out, -1000, 1000);
}

void jaco_compose_fill_percent(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	form_fill_range(read, node, out, -1, 100);
}

void jaco_compose_fill_natural(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	form_fill_range(read, node, out, 0, INT32_MAX);
}

void jaco_compose_fill_limit(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	form_fill_range(read, node, out, -1, INT64_MAX / 2);
}

/* Reject "mem_limit: 512": that is 512 bytes, but the author meant megabytes. */
void jaco_compose_fill_memory(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	const struct jaco_opt_i64 *bytes = out;

	jaco_fill_size(read, node, out);
	if (bytes->is_set && bytes->value > 0 && bytes->value < MEMORY_MIN)
		jaco_read_mistake(read, node->pos, "write a size with its unit, such as 512m",
				  "%lld bytes of memory are too little to start a container",
				  (long long)bytes->value);
}

/* -- file modes --------------------------------------------------------------------------- */

/* Returns -1 unless @text has only digits of @base and is at most 07777. */
static int64_t form_parse_mode(const char *text, int base)
{
	int64_t mode = 0;

	if (!*text)
		return -1;
	for (; *text; text++) {
		if (*text < '0' || *text >= '0' + base || mode > 07777)
			return -1;
		mode = mode * base + (*text - '0');
	}
	return mode <= 07777 ? mode : -1;
}

/* The owner can read; group and others can read or have no access; neither has more rights than the
 * class before it. */
static bool form_is_usual_mode(int64_t mode)
{
	unsigned owner = (unsigned)mode >> 6 & 7;
	unsigned group = (unsigned)mode >> 3 & 7;
	unsigned others = (unsigned)mode & 7;

	return mode >= 0 && (mode < 01000 || mode == 01777) && (owner & 4) &&
	       (group == 0 || (group & 4)) && (others == 0 || (others & 4)) && !(group & ~owner) &&
	       !(others & ~group);
}

/* As in YAML and compose, 0440 and "440" are octal, and an unquoted 288 is decimal.  docker compose
 * therefore reads an unquoted 640 as 01200, but users mean 0640, so JACO uses that and warns.  This
 * is unambiguous: except for 500, no usual mode in decimal looks like a usual mode in octal. */
void jaco_compose_fill_mode(struct jaco_read *read, const struct jaco_yaml_node *node, void *out)
{
	struct jaco_opt_i64 *mode = out;
	bool is_octal = !node->is_plain || *node->text == '0', is_bare_octal;
	const char *digits;

	if (jaco_read_is_unset(node) || !jaco_read_is_scalar(read, node))
		return;
	digits = node->text + (jaco_str_starts(node->text, "0o") ? 2 : 0);
	is_bare_octal = !is_octal && form_is_usual_mode(form_parse_mode(digits, 8));
	is_octal = is_octal || is_bare_octal;
	mode->value = form_parse_mode(digits, is_octal ? 8 : 10);
	if (mode->value < 0) {
		jaco_read_error(read, node->pos, "write permission bits such as 0440",
				"\"%.40s\" is not a file mode", node->text);
		return;
	}
	if (is_bare_octal)
		jaco_read_warn_remedy(read, node->pos,
				      jaco_arena_printf(read->arena, "write \"mode: 0%s\"", digits),
				      "docker compose reads %s as decimal, since it has no leading "
				      "0; JACO uses mode 0%s",
				      node->text, digits);
	if (!is_octal && !form_is_usual_mode(mode->value))
		jaco_read_warn_remedy(read, node->pos, "write permission bits such as 0440",
				      "%s without a leading 0 is decimal: the mode is 0%o",
				      node->text, (unsigned)mode->value);
	mode->is_set = true;
}
