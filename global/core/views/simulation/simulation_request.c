/* Parses and validates the request for a simulation. */
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/core/model/site_label.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/views/simulation/simulation.h"

#include <errno.h>

#define FIRST_WALL_MS INT64_C(946684800000) /* 2000-01-01 */
#define LAST_WALL_MS INT64_C(4102444800000) /* 2100-01-01 */
#define LABELS_BYTES_MAX KIB(16)

/* A global node would shorten larger labels, so it would not route the alert that the user gave. */
static int check_labels(struct labels labels, struct err *err)
{
    size_t bytes = 0;

    if (labels.n == 0)
        return err_set(err, -EINVAL, "the alert must have at least one label");
    if (labels.n > REPORT_LABELS_MAX)
        return err_set(err, -EINVAL, "too many labels (maximum %d)", REPORT_LABELS_MAX);
    LABELS_EACH (&labels, l) {
        if (l->name.n > REPORT_NAME_MAX || !label_name_valid_utf8(l->name))
            return err_set(err, -EINVAL, "label names must be UTF-8 text of 1 to %d bytes",
                           REPORT_NAME_MAX);
        if (l->value.n > REPORT_LABEL_MAX || !utf8_valid(l->value))
            return err_set(err, -EINVAL,
                           "the value of label \"" STR_FMT "\" must be UTF-8 text of at most 1 KiB",
                           STR_ARG(l->name));
        bytes += l->name.n + l->value.n;
    }
    if (bytes > LABELS_BYTES_MAX)
        return err_set(err, -EINVAL, "the labels are too large (maximum 16 KiB in total)");
    return 0;
}

int simulation_request_complete(struct simulation_request *r, struct arena *a, struct err *err)
{
    struct label *v = ARENA_ARRAY(a, struct label, r->labels.n);

    for (size_t n = 0; n < r->labels.n; n++)
        v[n] = r->labels.v[n];
    r->labels = (struct labels){.v = v, .n = labels_sort(v, r->labels.n)};
    if (check_labels(r->labels, err) < 0)
        return -EINVAL;
    if (r->site.n == 0)
        r->site = labels_get(r->labels, STR("site"));
    if (r->site.n == 0)
        r->site = STR(SIMULATION_DEFAULT_SITE);
    if (!identity_name_valid(r->site))
        return err_set(err, -EINVAL,
                       "invalid site name; use 1 to %d lowercase letters, digits or hyphens",
                       IDENTITY_NAME_MAX);
    if (r->wall_ms < FIRST_WALL_MS || r->wall_ms >= LAST_WALL_MS)
        return err_set(err, -EINVAL, "the time must be in the years 2000 to 2099");
    r->sent_labels = r->labels;
    r->labels = labels_at_site(a, r->labels, r->site);
    return 0;
}

static int check_keys(const struct json_view *o, struct err *err)
{
    JSON_VIEW_EACH (o, it) {
        if (!str_eq_c(it->key, "labels") && !str_eq_c(it->key, "site") && !str_eq_c(it->key, "at"))
            return err_set(err, -EINVAL,
                           "unknown field \"" STR_FMT "\"; the fields are labels, site and at",
                           STR_ARG(str_sub(it->key, 0, utf8_truncated_length(it->key, 64))));
    }
    return 0;
}

int simulation_request_parse(struct str body, int64_t now_wall_ms, struct arena *a,
                             struct simulation_request *ret, struct err *err)
{
    const struct json_view *o = NULL, *labels = NULL;
    struct str at = STR_EMPTY;
    struct label *v;

    *ret = (struct simulation_request){.site = STR_EMPTY, .wall_ms = now_wall_ms};
    if (json_view_parse_object(body, a, &o, err) < 0 || check_keys(o, err) < 0 ||
        JSON_GET(o, err, INTO_OBJECT("labels", &labels), INTO("site", &ret->site),
                 INTO("at", &at)) < 0)
        return -EINVAL;
    if (at.n > 0 && time_parse(at, &ret->wall_ms, err) < 0)
        return err_wrap(err, "at");
    ret->labels.v = v = ARENA_ARRAY(a, struct label, json_view_count(labels));
    JSON_VIEW_EACH (labels, it) {
        if (it->kind != JSON_STRING)
            return err_set(err, -EINVAL, "labels: must be an object with string values");
        v[ret->labels.n++] = (struct label){it->key, it->text};
    }
    return simulation_request_complete(ret, a, err);
}
