#include "common/cli/oncall/my_shifts.h"

#include "common/cli/lib/am_client.h"
#include "common/cli/lib/human_output.h"

#include <stdio.h>

#define DATE_N 10 /* Length of "2026-12-24". */

static void print_shifts(struct json_object *shifts)
{
    static const struct object_column columns[] = {
        {"SCHEDULE", {"schedule"}},
        {"FROM", {"from"}},
        {"UNTIL", {"until"}},
    };

    JSON_EACH (shifts, it) {
        if (am_flag_of(it.o, "current", false))
            objects_set_text(it.o, "from", STR("now"));
    }
    (void)printf("\n");
    objects_print_table(shifts, columns, ARRAY_SIZE(columns), "");
}

void my_shifts_print(struct json_object *response)
{
    table_print_line(stdout, "You (%s) are %son call now.", am_text_of(response, "user").p,
                     am_flag_of(response, "on_call", false) ? "" : "not ");
    JSON_EACH (am_list_of(response, "roles"), it)
        table_print_line(stdout, "You are always on call for team %s (%s).",
                         am_text_of(it.o, "team").p, am_text_of(it.o, "role").p);
    if (am_length(am_list_of(response, "shifts")) > 0)
        print_shifts(am_list_of(response, "shifts"));
    else
        table_print_line(stdout, "You have no shifts before %.*s.", DATE_N,
                         am_text_of(response, "complete_until").p);
}
