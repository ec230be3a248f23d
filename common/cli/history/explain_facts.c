#include "common/cli/history/explain_facts.h"

#include "common/base/vec.h"
#include "common/cli/history/alert_identity.h"
#include "common/cli/history/history_text.h"
#include "common/cli/lib/json_labels.h"
#include "common/core/config/am_config.h"
#include "common/core/mute/global_silence_copy.h"

/* Time within which all edges of a site are expected to receive an alert. */
#define SITE_SPREAD_MS MS_PER_MIN

bool line_is(struct json_object *line, const char *what)
{
    return str_eq_c(am_text_of(line, "what"), what);
}

/* ---- Identifying the alerts ---- */

static bool is_state(struct json_object *line)
{
    return line_is(line, "fires") || line_is(line, "ended") || line_is(line, "timed_out");
}

bool explain_labels_of(const struct explain_context *s, struct str fp, struct labels *ret)
{
    struct json_object *o = NULL;

    return fp.n > 0 &&
           json_object_object_get_ex(s->history->alerts, arena_str(s->arena, fp).p, &o) &&
           labels_read_json(o, s->arena, ret);
}

struct json_object *explain_get_silence(const struct explain_context *s, struct str id,
                                        struct cli_response *response)
{
    const struct am *am = s->history_sources->am;

    if (am->http.url == NULL || am_get(am, cli_text("/silence/" STR_FMT, STR_ARG(id)),
                                       json_type_object, response, NULL) < 0)
        return NULL;
    return response->json;
}

/* Returns the alert's reporting site, or "" if no global node has recorded the alert. */
static struct str reporting_site_of(const struct explain_context *s, struct str fp)
{
    JSON_EACH (s->history->lines, it) {
        if (str_eq(am_text_of(it.o, "fp"), fp) && am_text_of(it.o, "site").n > 0)
            return am_text_of(it.o, "site");
    }
    return STR_EMPTY;
}

bool firing_has(const struct firing *f, struct str fp)
{
    VEC_EACH (&f->fps, const struct str, v) {
        if (str_eq(*v, fp))
            return true;
    }
    return false;
}

static struct firing *firing_of(struct firings *all, struct labels l, struct str reporting_site)
{
    VEC_EACH (all, struct firing, f) {
        if (labels_eq(f->labels, l) || alert_is_global_form(f->labels, f->reporting_site, l) ||
            alert_is_global_form(l, reporting_site, f->labels))
            return f;
    }
    return NULL;
}

static void register_alert(const struct explain_context *s, struct firings *all, struct str fp)
{
    struct labels l = {0};
    struct str reporting_site;
    struct firing *f;

    VEC_EACH (all, const struct firing, known) {
        if (firing_has(known, fp))
            return;
    }
    if (!explain_labels_of(s, fp, &l))
        return;
    reporting_site = reporting_site_of(s, fp);
    f = firing_of(all, l, reporting_site);
    if (f == NULL) {
        f = VEC_PUSH(all);
        *f = (struct firing){.labels = l};
    } else if (l.n > f->labels.n) {
        f->labels = l;
    }
    if (reporting_site.n > 0)
        f->reporting_site = reporting_site;
    *VEC_PUSH(&f->fps) = fp;
}

/* ---- Collecting the lines of one firing ---- */

bool line_lists_alert(const struct firing *f, struct json_object *line, const char *key)
{
    JSON_EACH (am_list_of(line, key), it) {
        if (json_object_is_type(it.o, json_type_string) && firing_has(f, json_str(it.o)))
            return true;
    }
    return false;
}

static bool is_about(const struct firing *f, struct json_object *line)
{
    return firing_has(f, am_text_of(line, "fp")) || line_lists_alert(f, line, "alerts") ||
           line_lists_alert(f, line, "ended");
}

/* Updates the firing's start or end from a state-change line. Lines are processed newest first.
 * Returns false if the line belongs to an earlier firing. */
static bool apply_state_change(struct firing *f, struct json_object *line)
{
    int64_t at_ms = am_int_of(line, "at_ms"), starts_ms = am_int_of(line, "starts_at_ms");

    if (line_is(line, "fires")) {
        if (f->begun_ms != 0 && at_ms < f->begun_ms - SITE_SPREAD_MS && starts_ms != f->starts_ms)
            return false;
        f->begun_ms = at_ms;
        f->starts_ms = starts_ms;
        return true;
    }
    if (f->begun_ms != 0)
        return at_ms >= f->begun_ms;
    /* This is the end of an earlier firing, and the start of the current one is unknown. */
    if (f->resolved_ms != 0 && at_ms < f->resolved_ms - SITE_SPREAD_MS)
        return false;
    f->resolved_ms = at_ms;
    f->ends_ms = am_int_of(line, "ends_at_ms");
    f->starts_ms = starts_ms;
    f->timed_out = line_is(line, "timed_out");
    return true;
}

/* Every global node records the pages from standby, so only the first copy is added. The events
 * from standby are recorded at the reconnect, so they are moved to the time at which they happened.
 */
static void add_line(struct firing *f, struct json_object *line)
{
    struct str id = am_text_of(line, "page_id");
    int64_t happened_ms = am_int_of(line, "happened_at_ms");
    size_t at = f->lines.n;

    for (size_t n = 0; n < f->lines.n && id.n > 0; n++) {
        if (str_eq(id, am_text_of(f->lines.v[n], "page_id")))
            return;
    }
    if (happened_ms != 0)
        (void)json_object_object_add(line, "at_ms", json_object_new_int64(happened_ms));
    (void)VEC_PUSH(&f->lines);
    for (; at > 0 && am_int_of(f->lines.v[at - 1], "happened_at_ms") != 0 &&
           am_int_of(f->lines.v[at - 1], "at_ms") < am_int_of(line, "at_ms");
         at--)
        f->lines.v[at] = f->lines.v[at - 1];
    f->lines.v[at] = line;
}

static void read_firing(const struct explain_context *s, struct firing *f)
{
    bool earlier = false;

    JSON_EACH (s->history->lines, it) {
        if (f->incident.n == 0 && is_about(f, it.o))
            f->incident = am_text_of(it.o, "incident");
    }
    JSON_EACH (s->history->lines, it) {
        struct str incident = am_text_of(it.o, "incident");
        bool about = is_about(f, it.o);

        if (about && !earlier && is_state(it.o))
            earlier = !apply_state_change(f, it.o);
        else if (about && f->begun_ms != 0 &&
                 am_int_of(it.o, "at_ms") < f->begun_ms - SITE_SPREAD_MS)
            continue; /* The line belongs to the previous firing. */
        /* Include all lines of the incident, even from before the alert joined it, because they are
         * part of the explanation. */
        if (about ? !earlier : incident.n > 0 && str_eq(incident, f->incident))
            add_line(f, it.o);
    }
}

void explain_read_firings(const struct explain_context *s, struct firings *ret)
{
    *ret = (struct firings){0};
    JSON_EACH (s->history->lines, it) {
        struct json_object *rejected = am_list_of(it.o, "alerts");

        if (line_is(it.o, "refused") && am_length(rejected) > 0)
            register_alert(s, ret, json_str(json_object_array_get_idx(rejected, 0)));
        else
            register_alert(s, ret, am_text_of(it.o, "fp"));
    }
    VEC_EACH (ret, struct firing, f)
        read_firing(s, f);
}

void firings_clear(struct firings *f)
{
    VEC_EACH (f, struct firing, x) {
        VEC_CLEAR(&x->fps);
        VEC_CLEAR(&x->lines);
    }
    VEC_CLEAR(f);
}

struct json_object *firing_last(const struct firing *f, const char *what)
{
    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (line_is(*line, what))
            return *line;
    }
    return NULL;
}

bool firing_has_edge_line(const struct firing *f)
{
    VEC_EACH (&f->lines, struct json_object *const, line) {
        if (str_starts(am_text_of(*line, "node"), STR("edge ")))
            return true;
    }
    return false;
}

bool explain_edge_has_receiver(const struct explain_context *s, const char *receiver)
{
    const struct am_config *c = s->history_sources->config;

    return c != NULL && receivers_find(&c->receivers, str_from(receiver)) != NULL;
}

/* ---- Formatting ---- */

const char *filter_of(const struct matcher *m, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    matcher_add_text(&b, m);
    return buf_take(&b, a).p;
}

const char *const *filters_of(struct labels l, struct arena *a)
{
    const char **v = ARENA_ARRAY(a, const char *, l.n + 1);
    size_t n = 0;

    LABELS_EACH (&l, it) {
        struct matcher m = {.op = MATCH_EQ, .name = it->name, .value = it->value};

        v[n++] = filter_of(&m, a);
    }
    return v;
}

void add_silence_name(struct buf *b, struct str id, struct str author, struct str comment)
{
    if (author.n == 0)
        history_add_silence(b, id);
    else
        buf_add_fmt(b, "silence " STR_FMT " (%screated by " STR_FMT ": \"" STR_FMT "\")",
                    STR_ARG(id), silence_is_copy_id(id) ? HISTORY_SILENCE_COPY ", " : "",
                    STR_ARG(author), STR_ARG(comment));
}
