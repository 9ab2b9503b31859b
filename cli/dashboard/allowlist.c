/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/allowlist.h"

#include <string.h>

#include "libjaco/base/auto.h"

#define WORD_MAX  4096
#define WORDS_MAX 128

#define FILES " --jaco /dev/fd/3 -f -"

/* "*" matches any word except an option.  The words may be followed by any of the options, which
 * commas separate. */
static const struct {
	const char *words, *options;
} allowed[] = {
	{"apply" FILES " --plan *", "--env-file /dev/fd/4,-m *,--no-adopt"},
	{"audit --since * -o json", ""},
	{"backup drill *", ""},
	{"backup files * * --id * -o json", ""},
	{"backup list", ""},
	{"backup list *", "-o json"},
	{"backup prune *", ""},
	{"backup restore *", "--id *,--at *,--as *,--node *,--missing,--cancel,--wait,--yes"},
	{"backup restore * --id * --path *", "--yes"},
	{"backup run *", ""},
	{"cert renew *", ""},
	{"config" FILES, "--env-file /dev/fd/4,-o json"},
	{"delete * --yes", "--volumes,--wait"},
	{"diff" FILES, "--env-file /dev/fd/4,-o json"},
	{"env list * -o json", ""},
	{"env set * *", ""},
	{"env unset * *", ""},
	{"events --since *", "--until *,--summary,--details,-o json"},
	{"events * --since *", "--until *,--summary,--details,-o json"},
	{"exec -t * -- sh", ""},
	{"explain *", ""},
	{"get deployment * -o json", ""},
	{"get volumes -o json", ""},
	{"get volumes * -o json", ""},
	{"history * -o json", ""},
	{"job enable *", ""},
	{"job history * -o json", ""},
	{"job list * -o json", ""},
	{"logs *", "-f,-n 500,--since *,-t,-o json"},
	{"loss dismiss *", "--id *"},
	{"loss open *", "--id *,--as *"},
	{"maintenance * off", ""},
	{"node cordon *", ""},
	{"node drain *", "--dry-run,--force,--no-wait,-o json"},
	{"node uncordon *", ""},
	{"promote *", "--dry-run,--cancel,--yes"},
	{"restart *", ""},
	{"rollback *", "--to *,--no-adopt,--with-data,--yes"},
	{"rpc volume.sizes -o json", ""},
	{"run *", ""},
	{"scale * *", ""},
	{"scale * --reset", ""},
	{"secret set *", ""},
	{"start *", ""},
	{"stop *", ""},
	{"token issue --name *", "--read-only,--allow-privileged,--deployment *,--ttl *,-o json"},
	{"token list -o json", ""},
	{"token revoke *", ""},
	{"top * -o json", ""},
	{"validate" FILES " -o json", ""},
	{"volume move * *", "--yes"},
	{"volume move * --cancel", ""},
	{"volume remove * --node *", ""},
};

/* The number of words from @first on that @pattern matches, up to its end or a comma; 0: none. */
static size_t allowlist_match(const json_t *words, size_t first, const char *pattern)
{
	size_t i = first, n;

	for (; *pattern && *pattern != ','; pattern += n + (pattern[n] == ' '), i++) {
		const char *word = json_string_value(json_array_get(words, i));

		n = strcspn(pattern, " ,");
		if (!word || strlen(word) > WORD_MAX)
			return 0;
		if (n == 1 && *pattern == '*' ? !*word || *word == '-'
					      : strlen(word) != n || strncmp(word, pattern, n) != 0)
			return 0;
	}
	return i - first;
}

static size_t allowlist_match_option(const json_t *words, size_t first, const char *options)
{
	size_t n = 0;

	for (const char *at = options; at && !n; at = strchr(at, ',')) {
		at += *at == ',';
		n = allowlist_match(words, first, at);
	}
	return n;
}

bool allowlist_has(const json_t *words)
{
	size_t n_words = json_array_size(words);

	for (size_t i = 0; n_words <= WORDS_MAX && i < JACO_ARRAY_SIZE(allowed); i++) {
		size_t n = allowlist_match(words, 0, allowed[i].words), at = n;

		for (; n && at < n_words; at += n)
			n = allowlist_match_option(words, at, allowed[i].options);
		if (n)
			return true;
	}
	return false;
}
