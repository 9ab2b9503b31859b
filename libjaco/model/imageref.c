/* SPDX-License-Identifier: Apache-2.0
 *
 * imageref.c - image references and registry credentials. */
#include "libjaco/model/imageref.h"

#include <string.h>

#include "libjaco/base/path.h"
#include "libjaco/base/str.h"

static bool is_component(const char *text, size_t n)
{
	if (n == 0)
		return false;
	for (size_t i = 0; i < n; i++) {
		char c = text[i];

		if (!((c >= 'a' && c <= 'z') || jaco_ascii_is_digit(c)) &&
		    (i == 0 || i + 1 == n || !strchr("._-", c)))
			return false;
	}
	return true;
}

static bool has_upper(const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (text[i] >= 'A' && text[i] <= 'Z')
			return true;
	return false;
}

/* Is the first segment of @text (of @n characters) a host?  No path has capitals, so "NAS/app" is
 * one as well, as the engine has it. */
static bool is_host(const char *text, size_t n)
{
	return has_upper(text, n) || memchr(text, '.', n) || memchr(text, ':', n) ||
	       (n == 9 && strncmp(text, "localhost", 9) == 0);
}

static bool is_host_text(const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!jaco_ascii_is_alnum(text[i]) && !strchr(".-:[]_", text[i]))
			return false;
	return n > 0;
}

struct parts {
	const char *host;
	size_t n_host;
	const char *path;
	size_t n_path;
	const char *tag; /* NULL: none */
	size_t n_tag;
	const char *digest;
};

static bool split(const char *image, struct parts *out)
{
	const char *at = strchr(image, '@');
	size_t n = at ? (size_t)(at - image) : strlen(image);
	const char *slash = memchr(image, '/', n);
	size_t colon = n;

	*out = (struct parts){.path = image, .n_path = n, .digest = at ? at + 1 : NULL};
	if (slash && is_host(image, (size_t)(slash - image))) {
		out->host = image;
		out->n_host = (size_t)(slash - image);
		out->path = slash + 1;
		out->n_path = n - out->n_host - 1;
	}
	while (colon > 0 && image[colon - 1] != ':' && image[colon - 1] != '/')
		colon--;
	if (colon > 0 && image[colon - 1] == ':' && image + colon > out->path) {
		out->tag = image + colon;
		out->n_tag = n - colon;
		out->n_path = (size_t)(image + colon - 1 - out->path);
	}
	return out->n_path > 0;
}

static bool is_path(const char *path, size_t n)
{
	while (n > 0) {
		const char *slash = memchr(path, '/', n);
		size_t part = slash ? (size_t)(slash - path) : n;

		if (!is_component(path, part))
			return false;
		if (!slash)
			return true;
		path += part + 1;
		n -= part + 1;
	}
	return false;
}

static bool is_tag(const char *tag, size_t n)
{
	if (n == 0 || n > 128 || !(jaco_ascii_is_alnum(*tag) || *tag == '_'))
		return false;
	for (size_t i = 0; i < n; i++)
		if (!jaco_ascii_is_alnum(tag[i]) && !strchr("._-", tag[i]))
			return false;
	return true;
}

bool jaco_imageref_is_valid(const char *image)
{
	struct parts parts;

	if (strlen(image) > JACO_IMAGE_MAX || !split(image, &parts))
		return false;
	if (parts.host && !is_host_text(parts.host, parts.n_host))
		return false;
	if (!is_path(parts.path, parts.n_path) || (parts.tag && !is_tag(parts.tag, parts.n_tag)))
		return false;
	return !parts.digest || (strchr(parts.digest, ':') && strlen(parts.digest) >= 32);
}

static bool is_docker_hub(const char *host)
{
	return strcmp(host, "index.docker.io") == 0 || strcmp(host, "registry-1.docker.io") == 0 ||
	       strcmp(host, "docker.io") == 0;
}

bool jaco_imageref_repository(const char *image, char out[static JACO_REGKEY_BYTES])
{
	struct parts parts;
	char host[256] = "docker.io";

	if (!split(image, &parts) || parts.n_host >= sizeof(host) || parts.n_path > JACO_IMAGE_MAX)
		return false;
	if (parts.host) {
		memcpy(host, parts.host, parts.n_host);
		host[parts.n_host] = '\0';
		for (char *c = host; *c; c++)
			*c = jaco_ascii_lower(*c);
		if (is_docker_hub(host))
			(void)jaco_str_copy(host, sizeof(host), "docker.io");
	}
	return jaco_str_format(out, JACO_REGKEY_BYTES, "%s/%s%.*s", host,
			       strcmp(host, "docker.io") == 0 &&
					       !memchr(parts.path, '/', parts.n_path)
				       ? "library/"
				       : "",
			       (int)parts.n_path, parts.path);
}

bool jaco_imageref_registry_key(const char *text, char out[static JACO_REGKEY_BYTES])
{
	const char *port = jaco_str_starts(text, "http://") ? ":80" : ":443", *path;
	char key[JACO_REGKEY_BYTES], host[JACO_REGKEY_BYTES];
	size_t n;

	if (jaco_str_starts(text, "http://") || jaco_str_starts(text, "https://"))
		text = strstr(text, "//") + 2;
	n = strcspn(text, "?#");
	while (n > 0 && text[n - 1] == '/')
		n--;
	if (n >= sizeof(key))
		return false;
	for (size_t i = 0; i < n; i++) {
		key[i] = jaco_ascii_lower(text[i]);
		if (!jaco_ascii_is_alnum(key[i]) && !strchr("._-:/[]", key[i]))
			return false;
	}
	key[n] = '\0';
	path = strchrnul(key, '/');
	(void)jaco_str_format(host, sizeof(host), "%.*s", (int)(path - key), key);
	if (jaco_str_ends(host, port))
		host[strlen(host) - strlen(port)] = '\0';
	if (!is_docker_hub(host))
		return *host && jaco_str_format(out, JACO_REGKEY_BYTES, "%s%s", host, path);
	/* ".../v1/" is how Docker's own configuration writes the hub itself */
	return jaco_str_format(out, JACO_REGKEY_BYTES, "docker.io%s",
			       strcmp(path, "/v1") == 0 ? "" : path);
}

static bool imageref_split_tag(const char *image, struct parts *out)
{
	if (!split(image, out))
		return false;
	if (!out->tag) {
		out->tag = "latest";
		out->n_tag = strlen(out->tag);
	}
	return true;
}

bool jaco_imageref_is_same_tag(const char *a, const char *b)
{
	char repository_a[JACO_REGKEY_BYTES], repository_b[JACO_REGKEY_BYTES];
	struct parts x, y;

	return imageref_split_tag(a, &x) && imageref_split_tag(b, &y) && x.n_tag == y.n_tag &&
	       memcmp(x.tag, y.tag, x.n_tag) == 0 && jaco_imageref_repository(a, repository_a) &&
	       jaco_imageref_repository(b, repository_b) && strcmp(repository_a, repository_b) == 0;
}

enum jaco_sent jaco_imageref_sent(const char *image)
{
	static const char hex[] = "0123456789abcdef";
	const char *at = jaco_str_starts(image, JACO_BUILT) ? image + strlen(JACO_BUILT) : "";
	size_t n = strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-");
	bool is_file = jaco_str_starts(at + n, "/file/");

	if (n == 0 || n > JACO_DEPLOYMENT_MAX || (!is_file && !jaco_str_starts(at + n, "/files/")))
		return JACO_SENT_NOTHING;
	at += n + strlen(is_file ? "/file/" : "/files/");
	if (strspn(at, hex) != JACO_SENT_DIGITS || at[JACO_SENT_DIGITS] != ':')
		return JACO_SENT_NOTHING;
	at += JACO_SENT_DIGITS + 1;
	if (strspn(at, hex) != JACO_BUILT_DIGITS || at[JACO_BUILT_DIGITS])
		return JACO_SENT_NOTHING;
	return is_file ? JACO_SENT_ONE_FILE : JACO_SENT_DIRECTORY;
}

const char *jaco_imageref_content(const char *image)
{
	return jaco_path_name(image);
}

bool jaco_imageref_is_same_content(const char *a, const char *b)
{
	return a && b &&
	       strncmp(jaco_imageref_content(a), jaco_imageref_content(b), JACO_SENT_DIGITS) == 0;
}

bool jaco_imageref_is_tag(const char *image)
{
	return !strchr(image, '@') && !jaco_str_starts(image, "sha256:");
}
