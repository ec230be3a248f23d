/* The report of a backtest. The text and the HTML file are rendered from its JSON form. */
#pragma once

#include "common/base/json/json_arena_tree.h"
#include "common/cli/backtest/analysis.h"

void backtest_json_add(struct buf *b, const struct analysis *a);
/* These functions write the lists of sentences that begin and end the report. */
void backtest_put_hints(struct json_writer *w, const struct analysis *a);
void backtest_put_assumptions(struct json_writer *w, const struct backtest *b);
/* Prints at most `limit` rows of each section, but all listed pages. The last `nonpaging_rows` rows
 * of "unpaged" are omitted. */
void backtest_text_print(const struct json_view *report, size_t nonpaging_rows, size_t limit);
