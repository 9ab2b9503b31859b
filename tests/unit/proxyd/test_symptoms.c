/* SPDX-License-Identifier: Apache-2.0 */
#include "daemons/proxyd/decide/symptoms.h"

#include <string.h>

#include "libjaco/base/mem.h"
#include "tests/lib/test.h"

#define NOW_MS 1000000

static const struct paths_pattern *pattern(const char *line)
{
	static struct paths_pattern out;

	paths_read(line, strlen(line), false, &out);
	return &out;
}

/* Clients 0 to @n - 1 get one response each. */
static void respond(struct symptoms *s, int n, const char *line, unsigned status, int64_t ms)
{
	for (int i = 0; i < n; i++)
		symptoms_note_response(
			s,
			&(struct symptoms_response){
				.pattern = pattern(line),
				.request = {.client = (uint8_t)i, .page = (uint32_t)strlen(line)},
				.status = status,
				.ms = ms},
			NOW_MS);
}

static bool break_path(struct symptoms *s, const char *line)
{
	return paths_note_failed(&s->paths, pattern(line), 0, 500, NOW_MS);
}

JT_CASE(pattern_has_no_query_id_or_token)
{
	JT_STR(pattern("GET / HTTP/1.1")->name, "GET /");
	JT_STR(pattern("POST /api/v2/pay?card=1/2 HTTP/1.1")->name, "POST /api/v2/pay");
	JT_STR(pattern("GET /reset/8fK2x/done")->name, "GET /reset/*/done");
	JT_STR(pattern("GET /abcdefghijklmnopq/ann@a.test")->name, "GET /*/*");
	JT_STR(pattern("GET /a/b/c/d/e")->name, "GET /a/b/c/*");
	JT_STR(pattern("")->name, " ");
}

JT_CASE(path_of_one_client_keeps_only_its_first_segment)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));

	for (int i = 0; i < 3; i++)
		respond(s, 1, "GET /hook/swordfish", 200, 1);
	JT_TRUE(break_path(s, "GET /hook/swordfish"));
	JT_STR(s->paths.failing[0].pattern.name, "GET /hook/*");
	symptoms_free(s);
}

JT_CASE(path_fails_only_if_it_worked_and_others_still_do)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));

	JT_FALSE(break_path(s, "GET /pay"));
	respond(s, 3, "GET /pay", 200, 1);
	JT_TRUE(break_path(s, "GET /pay"));
	JT_TRUE(break_path(s, "GET /pay"));
	JT_EQ(s->paths.failing[0].count, 1);
	respond(s, 1, "GET /", 200, 1);
	JT_TRUE(break_path(s, "GET /pay"));
	JT_EQ(s->paths.failing[0].count, 2);
	respond(s, 1, "GET /pay", 200, 1);
	JT_EQ(paths_expire(&s->paths, NOW_MS), 0);
	symptoms_free(s);
}

JT_CASE(frequent_path_outlives_many_rare_ones_but_not_a_day)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));

	for (int i = 0; i < 10000; i++) {
		char line[] = "GET /xxx";

		for (int k = 5, rest = i; line[k]; k++, rest /= 26)
			line[k] = (char)('a' + rest % 26);
		respond(s, 1, i % 33 ? line : "GET /cart", 200, 1);
	}
	JT_TRUE(paths_find(&s->paths, pattern("GET /cart")->id, NOW_MS));
	JT_FALSE(paths_find(&s->paths, pattern("GET /cart")->id, NOW_MS + 90000000));
	symptoms_free(s);
}

JT_CASE(each_page_is_compared_with_its_own_past)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));

	respond(s, 9, "GET /", 200, 200);
	respond(s, 9, "GET /report", 200, 9000);
	JT_EQ(symptoms_sum(s, SYMPTOMS_SLOW, NOW_MS).count, 0);
	respond(s, 50, "GET /", 200, 4000);
	JT_EQ(symptoms_sum(s, SYMPTOMS_SLOW, NOW_MS).count, 50);
	JT_EQ(symptoms_sum(s, SYMPTOMS_SLOW, NOW_MS).usual_ms, 200);
	respond(s, 20, "GET /", 200, 200);
	JT_EQ(symptoms_sum(s, SYMPTOMS_SLOW, NOW_MS).count, 0);
	symptoms_free(s);
}

JT_CASE(long_poll_without_news_is_not_slow)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));

	respond(s, 3, "GET /news", 200, 5);
	respond(s, 2, "GET /news", 200, 25000);
	respond(s, 1, "GET /news", 200, 5);
	respond(s, 30, "GET /news", 200, 25000);
	JT_EQ(symptoms_sum(s, SYMPTOMS_SLOW, NOW_MS).count, 2);
	symptoms_free(s);
}

JT_CASE(rare_page_does_not_date_the_start_of_a_fault)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));

	for (int i = 0; i < 3; i++)
		paths_note_served(&s->paths, pattern("GET /terms")->id,
				  (struct sample_request){.page = 0}, 1, 1000);
	respond(s, 3, "GET /", 200, 1);
	respond(s, 1, "GET /terms", 200, 4000);
	respond(s, 1, "GET /", 200, 4000);
	JT_EQ(symptoms_sum(s, SYMPTOMS_SLOW, NOW_MS).good_ms, NOW_MS);
	symptoms_free(s);
}

JT_CASE(only_pages_that_worked_can_be_missing)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));

	respond(s, 3, "GET /item/1", 200, 1);
	respond(s, 9, "GET /item/999", 404, 1);
	respond(s, 9, "GET /wp-admin", 404, 1);
	respond(s, 2, "GET /item/1", 400, 1);
	JT_EQ(symptoms_sum(s, SYMPTOMS_MISSING, NOW_MS).count, 2);
	JT_EQ(symptoms_clients(s, 0), 7);
	symptoms_free(s);
}

JT_CASE(sum_has_the_worst_client_of_the_last_minute)
{
	struct symptoms *s = jaco_alloc(sizeof(*s));
	struct symptoms_sum sum;

	for (int64_t i = 0; i < 120; i++)
		symptoms_note_bad(s, SYMPTOMS_FAILED, i % 10 ? 7 : 8, false, NOW_MS + i * 1000);
	sum = symptoms_sum(s, SYMPTOMS_FAILED, NOW_MS + 119000);
	JT_TRUE(sum.count == 60 && sum.client == 7 && sum.of_client == 54);
	JT_EQ(symptoms_sum(s, SYMPTOMS_FAILED, NOW_MS + 180000).count, 0);
	symptoms_free(s);
}

JT_MAIN(JT_RUN(pattern_has_no_query_id_or_token),
	JT_RUN(path_of_one_client_keeps_only_its_first_segment),
	JT_RUN(path_fails_only_if_it_worked_and_others_still_do),
	JT_RUN(frequent_path_outlives_many_rare_ones_but_not_a_day),
	JT_RUN(each_page_is_compared_with_its_own_past),
	JT_RUN(long_poll_without_news_is_not_slow),
	JT_RUN(rare_page_does_not_date_the_start_of_a_fault),
	JT_RUN(only_pages_that_worked_can_be_missing),
	JT_RUN(sum_has_the_worst_client_of_the_last_minute))
