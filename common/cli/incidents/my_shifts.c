#include "common/cli/incidents/my_shifts.h"

#include "common/base/json/json_fields.h"
#include "common/cli/lib/human_output.h"

#include <stdio.h>

#define DATE_N 10 /* Length of "2026-12-24". */

static void print_roles(struct json_object *roles)
{
    JSON_EACH (roles, it) {
        struct str team = STR_EMPTY, role = STR_EMPTY;

        if (JSON_GET(it.o, NULL, INTO("team", &team), INTO("role", &role)) == 0)
            table_print_line(stdout, "You are always on call for team " STR_FMT " (" STR_FMT ").",
                             STR_ARG(team), STR_ARG(role));
    }
}

static void print_shifts(struct json_object *shifts)
{
    static const struct object_column columns[] = {
        {"SCHEDULE", {"schedule"}},
        {"FROM", {"from"}},
        {"UNTIL", {"until"}},
    };

    JSON_EACH (shifts, it) {
        bool current = false;

        if (JSON_GET(it.o, NULL, INTO("current", &current)) == 0 && current)
            json_object_object_add(it.o, "from", json_object_new_string("now"));
    }
    (void)printf("\n");
    objects_print_table(shifts, columns, ARRAY_SIZE(columns), "");
}

void my_shifts_print(struct json_object *response)
{
    struct json_object *shifts = NULL, *roles = NULL;
    struct str user = STR_EMPTY, until = STR_EMPTY;
    bool on_call = false;

    (void)!JSON_GET(response, NULL, INTO("user", &user), INTO("on_call", &on_call),
                    INTO("complete_until", &until));
    table_print_line(stdout, "You (" STR_FMT ") are %son call now.", STR_ARG(user),
                     on_call ? "" : "not ");
    if (json_get_array(response, "roles", &roles, NULL) == 0)
        print_roles(roles);
    if (json_get_array(response, "shifts", &shifts, NULL) == 0 && shifts != NULL &&
        json_object_array_length(shifts) > 0)
        print_shifts(shifts);
    else
        table_print_line(stdout, "You have no shifts before " STR_FMT ".",
                         STR_ARG(str_sub(until, 0, DATE_N)));
}
