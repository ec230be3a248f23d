#include "global/core/incidents/record/manual_request.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/core/model/labels_json.h"
#include "global/core/config/manual_labels.h"

#include <errno.h>

/* The summary names the creator before the description, because a text message may be truncated. */
#define SUMMARY_START "Created by "
#define SUMMARY_SEPARATOR ": "

struct fields {
    struct str title, description, severity, team, schedule, user, key;
    const struct json_view *labels;
};

static bool is_one_of(struct str s, const char *const *words)
{
    while (*words != NULL && !str_eq_c(s, *words))
        words++;
    return *words != NULL;
}

/* ---- validation ---- */

/* Rejects unknown fields, because a misspelled one would silently be missing from the page. */
static int check_field_names(const struct json_view *o, struct err *err)
{
    static const char *const names[] = {"title",    "description", "severity", "labels",
                                        "team",     "schedule",    "user",     "idempotency_key",
                                        "as_cause", NULL};

    JSON_VIEW_EACH (o, it) {
        if (!is_one_of(it->key, names))
            return err_set(err, -EINVAL, "unknown field \"%s\"", it->key.p);
    }
    return 0;
}

static int check_text(const char *what, struct str text, size_t max, bool multiline,
                      struct err *err)
{
    if (text.n > max)
        return err_set(err, -EINVAL, "%s is too long (maximum %zu bytes)", what, max);
    for (size_t n = 0; n < text.n; n++) {
        unsigned char c = (unsigned char)text.p[n];
        bool is_space = c == '\n' || c == '\r' || c == '\t';

        if ((c < ' ' || c == 0x7f) && !(multiline && is_space))
            return err_set(err, -EINVAL, "%s must not contain %scontrol characters", what,
                           multiline ? "" : "line breaks or other ");
    }
    return 0;
}

static int check_fields(const struct fields *f, struct err *err)
{
    static const char *const severities[] = {"critical", "error", "warning", "info", NULL};

    if (f->title.n == 0)
        return err_set(err, -EINVAL, "the title must not be empty");
    if (check_text("the title", f->title, MANUAL_TITLE_MAX, false, err) < 0 ||
        check_text("the description", f->description, MANUAL_DESCRIPTION_MAX, true, err) < 0 ||
        check_text("the idempotency key", f->key, MANUAL_KEY_MAX, false, err) < 0)
        return -EINVAL;
    if (!is_one_of(f->severity, severities))
        return err_set(err, -EINVAL, "the severity must be critical, error, warning or info");
    if ((f->team.n > 0) + (f->schedule.n > 0) + (f->user.n > 0) != 1)
        return err_set(
            err, -EINVAL,
            "the request body must specify exactly one of \"user\", \"schedule\" or \"team\"");
    return 0;
}

static int check_label(const struct label *l, struct arena *a, struct err *err)
{
    static const char *const reserved[] = {"alertname",
                                           "severity",
                                           MANUAL_CREATOR_LABEL,
                                           MANUAL_TEAM_LABEL,
                                           MANUAL_SCHEDULE_LABEL,
                                           MANUAL_USER_LABEL,
                                           NULL};
    const char *what;

    if (check_text("a label name", l->name, MANUAL_LABEL_NAME_MAX, false, err) < 0)
        return -EINVAL;
    if (!label_name_valid_classic(l->name))
        return err_set(err, -EINVAL,
                       "invalid label name \"" STR_FMT "\"; use letters, digits and underscores, "
                       "and do not start with a digit",
                       STR_ARG(l->name));
    if (is_one_of(l->name, reserved))
        return err_set(err, -EINVAL,
                       "the label \"" STR_FMT "\" is reserved, because tocsin sets it itself",
                       STR_ARG(l->name));
    what = arena_fmt(a, "the value of label \"" STR_FMT "\"", STR_ARG(l->name)).p;
    if (l->value.n == 0)
        return err_set(err, -EINVAL, "%s must not be empty", what);
    return check_text(what, l->value, MANUAL_LABEL_VALUE_MAX, false, err);
}

static int read_labels(const struct json_view *o, struct arena *a, struct labels *ret,
                       struct err *err)
{
    if (o == NULL)
        return 0;
    if (json_view_count(o) > MANUAL_LABELS_MAX)
        return err_set(err, -EINVAL, "too many labels (maximum %d)", MANUAL_LABELS_MAX);
    JSON_VIEW_EACH (o, it) {
        if (it->kind != JSON_STRING)
            return err_set(err, -EINVAL, "invalid labels: the value of \"%s\" must be a string",
                           it->key.p);
    }
    (void)labels_read_view(o, a, ret);
    LABELS_EACH (ret, l) {
        if (check_label(l, a, err) < 0)
            return -EINVAL;
    }
    return 0;
}

/* ---- building the incident ---- */

static struct labels all_labels(const struct fields *f, struct labels l, struct str creator,
                                struct arena *a)
{
    const struct label own[] = {
        {STR("alertname"), STR(MANUAL_ALERTNAME)}, {STR("severity"), f->severity},
        {STR(MANUAL_CREATOR_LABEL), creator},      {STR(MANUAL_TEAM_LABEL), f->team},
        {STR(MANUAL_SCHEDULE_LABEL), f->schedule}, {STR(MANUAL_USER_LABEL), f->user}};

    for (size_t n = 0; n < ARRAY_SIZE(own); n++)
        l = labels_with(a, l, own[n].name, own[n].value);
    return labels_copy(a, l);
}

struct str manual_description(const struct system_alert *s)
{
    size_t creator_n = labels_get(s->labels, STR(MANUAL_CREATOR_LABEL)).n;

    return str_sub(s->summary, strlen(SUMMARY_START SUMMARY_SEPARATOR) + creator_n, s->summary.n);
}

static void set_dedup_key(struct manual_request *r, struct str key)
{
    char hex[2 * SHA256_BYTES + 1];
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    JSON_PUT(&w, KV("key", key), KV("title", r->title), KV("summary", r->alert.summary));
    labels_put_json(&w, "labels", r->alert.labels);
    json_close_object(&w);
    sha256_hex(b.p, b.n, hex);
    memcpy(r->dedup_key, hex, DEDUP_KEY_N);
}

static int parse(const struct json_view *o, struct str creator, struct str default_key,
                 struct arena *a, struct manual_request *ret, struct err *err)
{
    struct fields f = {.severity = STR("critical")};
    struct labels labels = {.v = NULL};
    bool is_cause = false;

    if (check_field_names(o, err) < 0 ||
        JSON_GET(o, err, INTO("title", &f.title), INTO("description", &f.description),
                 INTO("severity", &f.severity), INTO_OBJECT("labels", &f.labels),
                 INTO("team", &f.team), INTO("schedule", &f.schedule), INTO("user", &f.user),
                 INTO("idempotency_key", &f.key), INTO("as_cause", &is_cause)) < 0)
        return err_wrap(err, "invalid request body");
    f.title = str_trim(f.title);
    f.description = str_trim(f.description);
    if (check_fields(&f, err) < 0 || read_labels(f.labels, a, &labels, err) < 0)
        return -EINVAL;
    *ret = (struct manual_request){.title = arena_str(a, f.title), .is_cause = is_cause};
    ret->alert.labels = all_labels(&f, labels, creator, a);
    ret->alert.summary = f.description.n == 0
                             ? arena_fmt(a, SUMMARY_START STR_FMT ".", STR_ARG(creator))
                             : arena_fmt(a, SUMMARY_START STR_FMT SUMMARY_SEPARATOR STR_FMT,
                                         STR_ARG(creator), STR_ARG(f.description));
    set_dedup_key(ret, f.key.n > 0 ? f.key : default_key);
    return 0;
}

int manual_request_parse(struct str body, struct str creator, struct str default_key,
                         struct arena *a, struct manual_request *ret, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    int r = json_view_parse_unique(body, scratch, &o, err) < 0
                ? err_wrap(err, "invalid request body")
                : parse(o, creator, default_key, a, ret, err);

    return r < 0 ? -EINVAL : 0;
}
