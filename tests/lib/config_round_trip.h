/* Checks that an active configuration, serialized without its secrets, parses back to the same
 * configuration. */
#pragma once

#include "common/core/config/config_to_yaml.h"

#include <stdio.h>
#include <stdlib.h>

/* Aborts with a message on stderr if the round trip changes the configuration. Matchers are
 * compared only as strings, so this does not detect a canonical matcher that `mode` interprets
 * differently. */
static inline void config_assert_round_trip(const struct am_config *c, enum matcher_mode mode)
{
    struct arena *a = arena_new(0);
    struct str first = config_text(c, a), second;
    struct config_report report;
    struct am_config *again = NULL;

    config_report_init(&report, STR("again")); /* Paths already include their directory. */
    if (am_config_parse(first, mode, &again, &report) < 0) {
        fprintf(stderr, "it does not read back: %d: %s\n" STR_FMT "\n", report.errors.v[0].line,
                report.errors.v[0].text, STR_ARG(first));
        abort();
    }
    second = config_text(again, a);
    if (!str_eq(first, second)) {
        fprintf(stderr, "it reads back as something else:\n" STR_FMT "\n--- not ---\n" STR_FMT "\n",
                STR_ARG(second), STR_ARG(first));
        abort();
    }
    config_report_clear(&report);
    am_config_free(again);
    arena_free(a);
}
