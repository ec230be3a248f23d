/* Renders a backtest's JSON report as one HTML file, which has no scripts and loads nothing. */
#pragma once

#include "common/base/json/json_arena_tree.h"

/* The last `nonpaging_rows` rows of "unpaged" are not meant to page. */
MUST_CHECK int backtest_html_write(const char *path, const struct json_view *report,
                                   size_t nonpaging_rows, struct err *err);
