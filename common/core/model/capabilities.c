#include "common/core/model/capabilities.h"

#include "common/base/json/json_fields.h"

/* The names are in the order of the bits. */
static const char *const names[] = {
    "snooze",    "short_lease",      "manual_incidents", "outrank",         "probe",
    "link_page", "abridged_mirrors", "message_links",    "partial_mirrors", "leave_suppressed",
    "edits",     "snapshots",        "attach",           "keep_attached",   "people"};

void capabilities_write(struct json_writer *w, unsigned set)
{
    for (size_t n = 0; n < ARRAY_SIZE(names); n++) {
        if (set & BIT(n))
            json_put_bool(w, names[n], true);
    }
}

unsigned capabilities_read(const struct json_view *o)
{
    unsigned set = 0;

    for (size_t n = 0; n < ARRAY_SIZE(names); n++) {
        const struct json_view *value = json_view_find(o, str_from(names[n]));

        if (value != NULL && value->kind == JSON_BOOL && value->truth)
            set |= BIT(n);
    }
    return set;
}
