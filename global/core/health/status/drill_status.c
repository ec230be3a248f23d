#include "global/core/health/status/drill_status.h"

#include "common/base/json/json_output.h"
#include "common/base/utf8.h"

#define TEXT_MAX 64

/* The times have a fixed format, so they sort as text. */
bool drill_status_is_later(const struct json_view *x, const struct json_view *y)
{
    int order = str_cmp(json_view_text(x, "sent_at"), json_view_text(y, "sent_at"));

    if (order != 0)
        return order > 0;
    return str_cmp(json_view_text(x, "last_confirmed_at"), json_view_text(y, "last_confirmed_at")) >
           0;
}

void drill_status_copy(const struct json_view *drill, struct json_writer *w)
{
    static const char *const keys[] = {"sent_at", "last_confirmed_at", "last_confirmed_by"};
    bool confirmed = false;

    if (!json_view_is(drill, JSON_OBJECT) ||
        JSON_GET(drill, NULL, INTO("confirmed", &confirmed)) < 0)
        return;
    json_key_object(w, "drill");
    json_put_bool(w, "confirmed", confirmed);
    for (size_t n = 0; n < ARRAY_SIZE(keys); n++) {
        struct str text = json_view_text(drill, keys[n]);

        json_put_nonempty(w, keys[n], str_sub(text, 0, utf8_truncated_length(text, TEXT_MAX)));
    }
    json_close_object(w);
}
