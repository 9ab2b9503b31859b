/* SPDX-License-Identifier: Apache-2.0
 *
 * pages.h - declares this directory's static files, which contrib/embed compiles in unchanged. */
#pragma once

extern const char pages_page_html[], pages_page_css[], pages_sign_in_html[];
extern const char pages_actions_js[], pages_app_js[], pages_changes_js[], pages_chart_js[],
	pages_create_js[], pages_data_js[], pages_deployment_js[], pages_dom_js[], pages_drain_js[],
	pages_events_js[], pages_graphs_js[], pages_load_js[], pages_logs_js[], pages_manifest_js[],
	pages_mask_js[], pages_model_js[], pages_nodes_js[], pages_overview_js[], pages_patch_js[],
	pages_problems_js[], pages_range_js[], pages_run_js[], pages_secrets_js[], pages_shell_js[],
	pages_sign_in_js[], pages_style_js[], pages_terminal_js[], pages_tokens_js[],
	pages_words_js[], pages_amend_js[], pages_marks_js[], pages_story_js[];
