/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/dashboard/load_table.h"

#define SERIES_MAX 4096

enum load_column { CPU, MEMORY, REQUESTS, ERRORS, MEDIAN, SLOW, COLUMNS };

static const char *const column_names[COLUMNS] = {"cpu",    "memory", "requests",
						  "errors", "median", "slow"};

struct load_cell {
	double v[COLUMNS]; /* the durations are multiplied by the requests */
	bool is_set;
};

static void load_table_add_point(struct load_cell *cell, const struct wire_load_point *point)
{
	double ms = (double)point->ms, requests = (double)point->requests * 1e3 / ms;

	cell->is_set = true;
	cell->v[CPU] += (double)point->cpu_us / ms / 10;
	cell->v[MEMORY] += (double)point->memory_bytes;
	cell->v[REQUESTS] += requests;
	cell->v[ERRORS] += (double)point->errors * 1e3 / ms;
	cell->v[MEDIAN] += point->median_us / 1e3 * requests;
	cell->v[SLOW] += point->slow_us / 1e3 * requests;
}

void load_table_add(struct load_table *table, const struct wire_load_series *series)
{
	struct jaco_strmap *map = series->deployment ? &table->series : &table->nodes;
	const char *name = !series->deployment                    ? series->node
			   : table->by_service && series->service ? series->service
								  : series->deployment;
	struct load_cell *cells = jaco_strmap_find(map, name);

	if (series->problem)
		jaco_strmap_put(&table->problems, jaco_arena_strdup(&table->arena, series->node),
				jaco_arena_strdup(&table->arena, series->problem));
	if (!series->points.n || (!cells && map->n == SERIES_MAX))
		return;
	if (!cells) {
		cells = jaco_arena_alloc_n(&table->arena, table->n, sizeof(*cells));
		jaco_strmap_put(map, jaco_arena_strdup(&table->arena, name), cells);
	}
	for (size_t i = 0; i < series->points.n; i++) {
		const struct wire_load_point *point = &series->points.v[i];
		uint64_t step = (point->time - table->start_ms) / table->step_ms;

		if (point->ms && point->time >= table->start_ms && step < table->n)
			load_table_add_point(&cells[step], point);
	}
}

/* A service whose node is down has only the requests that other nodes counted. */
static void load_table_print_cell(const struct load_cell *cell, int column, struct jaco_buf *out)
{
	bool is_known = column >= MEDIAN     ? cell->v[REQUESTS] > 0
			: column >= REQUESTS ? cell->is_set
					     : cell->v[CPU] + cell->v[MEMORY] > 0;

	if (is_known)
		jaco_buf_printf(out, "%.3g",
				cell->v[column] / (column >= MEDIAN ? cell->v[REQUESTS] : 1));
	else
		jaco_buf_add_str(out, "null");
}

static void load_table_print_series(const struct load_cell *cells, size_t n, struct jaco_buf *out)
{
	for (int column = 0; column < COLUMNS; column++) {
		jaco_buf_printf(out, "%s\"%s\":[", column ? "," : "{", column_names[column]);
		for (size_t i = 0; i < n; i++) {
			jaco_buf_add_str(out, i ? "," : "");
			load_table_print_cell(&cells[i], column, out);
		}
		jaco_buf_add_char(out, ']');
	}
	jaco_buf_add_char(out, '}');
}

static void load_table_print_map(const struct load_table *table, const struct jaco_strmap *map,
				 struct jaco_buf *out)
{
	size_t n_printed = 0;

	jaco_buf_add_char(out, '{');
	for (size_t i = 0; i < map->n_slots; i++) {
		if (!map->slots[i].key)
			continue;
		jaco_buf_add_str(out, n_printed++ ? "," : "");
		jaco_buf_add_json(out, map->slots[i].key);
		jaco_buf_add_char(out, ':');
		if (map == &table->problems)
			jaco_buf_add_json(out, map->slots[i].value);
		else
			load_table_print_series(map->slots[i].value, table->n, out);
	}
	jaco_buf_add_char(out, '}');
}

void load_table_print(const struct load_table *table, struct jaco_buf *out)
{
	jaco_buf_add_str(out, "{\"series\":");
	load_table_print_map(table, &table->series, out);
	jaco_buf_add_str(out, ",\"nodes\":");
	load_table_print_map(table, &table->nodes, out);
	jaco_buf_add_str(out, ",\"problems\":");
	load_table_print_map(table, &table->problems, out);
	jaco_buf_add_char(out, '}');
}

void load_table_fini(struct load_table *table)
{
	jaco_strmap_fini(&table->series);
	jaco_strmap_fini(&table->nodes);
	jaco_strmap_fini(&table->problems);
	jaco_arena_fini(&table->arena);
}
