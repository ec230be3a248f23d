#include "global/history_lines.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/map.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "global/core/cluster/node/rows.h"

#define INCIDENT_ID_N 24
#define WHAT_MAX 32
/* A timeline entry older than this was created elsewhere and reported late. */
#define LATE_ENTRY_MS (5 * MS_PER_S)

struct indexed_row {
    const struct row_op *row;
    UT_hash_handle hh;
};

struct recorder_state {
    struct history *history;
    struct history_repeats *repeats;
    const char *node; /* Name of this node. */
    const struct engine_output *o;
    struct now now;
    /* Index at which the search for the next report row starts. Report rows are in the same order
     * as the ledger rows. */
    size_t reports_at;
    struct indexed_row *incidents, *incident_entries;
    struct arena *scratch;
    size_t page_row; /* Index of the ledger row at which find_page_row starts. */
};

/* ---- extracting fields from JSON rows ---- */

/* Fields are found by substring search. The JSON writer escapes quotes inside strings, so a marker
 * that contains quotes never matches inside a value. A label or annotation can have the same name
 * as a field, however, so the search for later fields starts after these closing braces. */
#define LABELS_END "},\"annotations\":"
#define ANNOTATIONS_END "},\"generator_url\":"

/* Returns the part of the row after the marker, or "" if the marker is not found. */
static struct str after_marker(struct str row, const char *marker)
{
    return str_sub(row, str_find(row, str_from(marker)) + strlen(marker), row.n);
}

static struct str between_markers(struct str row, const char *before, const char *after)
{
    struct str rest = after_marker(row, before);
    const char *to = memmem(rest.p, rest.n, after, strlen(after));

    return to != NULL ? str_sub(rest, 0, (size_t)(to - rest.p)) : STR_EMPTY;
}

static int64_t number_field(struct str row, const char *before)
{
    int64_t n = 0;

    (void)!str_to_i64(between_markers(row, before, ","), &n);
    return n;
}

/* Returns a JSON string as it appears in the row, including its quotes. `before` must end with the
 * opening quote. Returns "" if the string is missing or empty. */
static struct str string_field(struct str row, const char *before)
{
    struct str rest = after_marker(row, before);
    size_t n = 0;

    while (n < rest.n && rest.p[n] != '"')
        n += rest.p[n] == '\\' ? 2 : 1;
    return n > 0 && n < rest.n ? (struct str){rest.p - 1, n + 2} : STR_EMPTY;
}

static struct str labels_field(struct str row)
{
    struct str inner = between_markers(row, ",\"labels\":{", LABELS_END);

    return inner.n > 0 ? (struct str){inner.p - 1, inner.n + 2} : STR("{}");
}

/* ---- alerts ---- */

/* Returns the report row that was written together with the ledger row, or NULL. The key of a
 * report row is "STREAM FINGERPRINT". */
static const struct row_op *find_report_row(struct recorder_state *t, const struct ledger_row *r)
{
    char key[128];
    int n = snprintf(key, sizeof(key), STR_FMT " %016lx", STR_ARG(r->stream), r->fp);

    for (size_t i = t->reports_at; i < t->o->rows_n; i++) {
        const struct row_op *row = &t->o->rows[i];

        if (row->kind != GLOBAL_ROW_REPORT || row->remove || (size_t)n != row->key.n ||
            memcmp(row->key.p, key, row->key.n) != 0)
            continue;
        t->reports_at = i + 1;
        return row;
    }
    return NULL;
}

static struct json_writer *begin_alert(struct recorder_state *t, const char *what,
                                       const struct ledger_row *r)
{
    struct json_writer *w = history_begin(t->history, what, t->now);

    JSON_PUT(w, KV_HEX("fp", r->ver));
    json_put_nonempty(w, "incident", r->incident);
    JSON_PUT(w, KV("site", r->site), KV("edge", r->node));
    return w;
}

static void record_mute(struct recorder_state *t, const struct ledger_row *r, struct str row)
{
    static const char *const kinds[][2] = {{"\"silence:", "silence"},
                                           {"\"inhibited:", "inhibition"},
                                           {"\"muted:", "mute_time_interval"}};
    struct str cause = string_field(row, ",\"suppressed\":\"");
    struct json_writer *w;

    if (cause.n == 0 || history_is_repeat(t->repeats, r, HISTORY_MUTE, cause, t->now))
        return;
    w = begin_alert(t, "muted", r);
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (str_starts(cause, str_from(kinds[i][0])))
            json_put_str(w, "by", str_from(kinds[i][1]));
    }
    json_put_raw(w, "cause", cause);
    history_end(t->history);
}

static void record_state_change(struct recorder_state *t, const struct ledger_row *r,
                                struct str row, bool firing)
{
    struct json_writer *w = begin_alert(t, "alert", r);
    struct str times = after_marker(after_marker(row, LABELS_END), ANNOTATIONS_END);

    json_key_object(w, "row");
    json_put_raw(w, "labels", labels_field(row));
    JSON_PUT(w, KV("starts_ms", number_field(times, ",\"starts_at_ms\":")),
             KV("ends_ms", number_field(times, ",\"ends_at_ms\":")), KV("firing", firing));
    if (str_eq_c(r->reason, "timeout"))
        JSON_PUT(w, KV("timeout", true));
    json_close_object(w);
    history_end(t->history);
}

static void record_alert(struct recorder_state *t, const struct ledger_row *r)
{
    bool firing = str_eq_c(r->cause, "firing"), mute = str_eq_c(r->cause, "suppressed");
    bool resolved = str_eq_c(r->cause, "resolved"), unmute = str_eq_c(r->cause, "unsuppressed");
    const struct row_op *row;

    if (!firing && !mute && !resolved && !unmute)
        return;
    row = find_report_row(t, r);
    if (row == NULL)
        return;
    if ((firing || resolved) &&
        !history_is_repeat(t->repeats, r, HISTORY_STATE,
                           str_eq_c(r->reason, "timeout") ? r->reason : r->cause, t->now))
        record_state_change(t, r, row->value, firing);
    if (firing || mute)
        record_mute(t, r, row->value);
    if (unmute && !history_is_repeat(t->repeats, r, HISTORY_MUTE, r->cause, t->now)) {
        (void)begin_alert(t, "unmuted", r);
        history_end(t->history);
    }
}

/* ---- incidents ---- */

static void index_incidents(struct recorder_state *t)
{
    size_t n = 0;

    for (size_t i = 0; i < t->o->rows_n; i++)
        n += t->o->rows[i].kind == GLOBAL_ROW_INCIDENT;
    t->incident_entries = xcalloc(n + 1, sizeof(*t->incident_entries));
    n = 0;
    for (size_t i = 0; i < t->o->rows_n; i++) {
        const struct row_op *row = &t->o->rows[i];
        struct indexed_row *f = &t->incident_entries[n];

        if (row->kind != GLOBAL_ROW_INCIDENT || row->remove)
            continue;
        f->row = row;
        n++;
        HASH_ADD_KEYPTR(hh, t->incidents, row->key.p, row->key.n, f);
    }
}

/* Returns the incident's row from the engine output, or "" if it is missing. The engine writes this
 * row whenever it writes a timeline entry for the incident. */
static struct str incident_row(struct recorder_state *t, struct str id)
{
    struct indexed_row *f;

    if (t->incident_entries == NULL)
        index_incidents(t);
    HASH_FIND(hh, t->incidents, id.p, id.n, f);
    return f != NULL ? f->row->value : STR_EMPTY;
}

/* Writes an alert line for a system incident, such as a missing heartbeat. Such an incident has no
 * alert from an edge, but it needs alert lines because the history is searched by labels. */
static void record_system_alert(struct recorder_state *t, struct str id, struct str what,
                                int64_t at_wall_ms)
{
    bool firing = str_eq_c(what, "opened") || str_eq_c(what, "reopened");
    struct str labels;
    struct json_writer *w;

    if (!firing && !str_eq_c(what, "resolved"))
        return;
    labels = between_markers(incident_row(t, id), ",\"system\":{", "},\"system_summary\":");
    if (labels.n == 0)
        return;
    labels = (struct str){labels.p - 1, labels.n + 2}; /* Include the braces. */
    w = history_begin(t->history, "alert", t->now);
    JSON_PUT(w, KV_HEX("fp", xxh64(labels.p, labels.n, 0)));
    json_put_str(w, "incident", id);
    json_key_object(w, "row");
    json_put_raw(w, "labels", labels);
    JSON_PUT(
        w,
        KV("starts_ms", firing ? at_wall_ms : number_field(incident_row(t, id), ",\"opened_ms\":")),
        KV("ends_ms", firing ? 0 : at_wall_ms), KV("firing", firing));
    json_close_object(w);
    history_end(t->history);
}

static void add_title_and_team(struct recorder_state *t, struct str id, struct json_writer *w)
{
    struct str team = string_field(incident_row(t, id), ",\"team\":\"");
    struct str title = string_field(incident_row(t, id), ",\"title\":\"");

    if (title.n > 0)
        json_put_raw(w, "title", title);
    if (team.n > 0)
        json_put_raw(w, "team", team);
}

/* Returns the ledger row of the page that was sent to `target` for the incident, or NULL. The
 * search resumes at the previous result, because a digest has thousands of rows in the order of
 * its timeline entries. */
static const struct ledger_row *find_page_row(struct recorder_state *t, struct str id,
                                              struct str target)
{
    for (size_t n = 0; n < t->o->ledger_n; n++) {
        const struct ledger_row *r = &t->o->ledger[t->page_row];

        if ((r->verdict == LEDGER_PAGED || r->verdict == LEDGER_PAGE_DROPPED) &&
            str_eq(r->incident, id) && str_eq(r->target, target))
            return r;
        if (++t->page_row == t->o->ledger_n)
            t->page_row = 0;
    }
    return NULL;
}

/* Adds the number of attempts, the round and the step of a page, and the cause if the page may be a
 * duplicate. */
static void add_page(const struct ledger_row *r, struct json_writer *w)
{
    JSON_PUT(w, KV("tries", r->seq), KV("round", r->round + 1), KV("step", r->step + 1));
    if (r->verdict == LEDGER_PAGED && r->cause.n > 0)
        JSON_PUT(w, KV("maybe_twice", r->cause));
}

static bool is_sent_page(struct str what)
{
    return STR_IS_ONE_OF(what, "paged", "page unconfirmed");
}

static bool is_message(struct str what)
{
    return is_sent_page(what) ||
           STR_IS_ONE_OF(what, "page refused", "told", "not told", "not delivered");
}

/* Adds the `who` field of a timeline entry under the appropriate key. Depending on the kind of
 * entry, `who` is a receiver, a site, a team or a user. */
static void add_who(struct json_writer *w, struct str what, struct str who,
                    const struct ledger_row *page)
{
    size_t slash = str_find_char(who, '/');

    if (is_message(what)) {
        json_put_str(w, "to", page != NULL && page->what.n > 0 ? page->what : who);
        if (slash < who.n)
            json_put_str(w, "user", str_sub(who, 0, slash));
    } else if (str_eq_c(what, "site affected")) {
        json_put_str(w, "site", who);
    } else if (who.n > 0 && !str_eq_c(what, "owner")) {
        json_put_str(w, "user", who);
    }
}

/* Converts the kind of a timeline entry to a history event name by replacing spaces with
 * underscores. For example, "page refused" becomes page_refused. */
static void event_name(struct str what, char ret[WHAT_MAX])
{
    size_t n = what.n < WHAT_MAX ? what.n : WHAT_MAX - 1;

    for (size_t i = 0; i < n; i++)
        ret[i] = (char)(what.p[i] == ' ' ? '_' : what.p[i]);
    ret[n] = '\0';
}

static void record_timeline_entry(struct recorder_state *t, const struct row_op *row)
{
    struct str id = str_sub(row->key, 0, INCIDENT_ID_N), at = STR_EMPTY, what = STR_EMPTY;
    struct str who = STR_EMPTY, text = STR_EMPTY, as = STR_EMPTY, node = STR_EMPTY,
               entry = STR_EMPTY, key = STR_EMPTY;
    const struct ledger_row *page = NULL;
    const struct json_view *o = NULL;
    int64_t at_wall_ms = 0;
    struct json_writer *w;
    char event[WHAT_MAX];

    if (t->scratch == NULL)
        t->scratch = arena_new(0);
    arena_reset(t->scratch);
    if (json_view_parse_object(row->value, t->scratch, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("at", &at), INTO("what", &what), INTO("who", &who),
                 INTO("text", &text), INTO("incident", &as), INTO("id", &entry), INTO("key", &key),
                 INTO("node", &node)) < 0 ||
        !str_eq_c(node, t->node) || /* Skip entries kept for another node. */
        time_parse(at, &at_wall_ms, NULL) < 0)
        return;
    if (is_sent_page(what) || str_eq_c(what, "page refused"))
        page = find_page_row(t, id, who);
    record_system_alert(t, id, what, at_wall_ms);
    event_name(what, event);
    w = history_begin(t->history, event, t->now);
    json_put_str(w, "incident", id);
    add_title_and_team(t, id, w);
    add_who(w, what, who, page);
    if (page != NULL && page->verdict == LEDGER_PAGED)
        text = page->reason;
    json_put_nonempty(w, "cause", text);
    json_put_nonempty(w, "as", as);
    /* Several nodes can record one event, such as a page from standby, so readers need to recognize
     * the copies. */
    if (entry.n > 0 && is_message(what))
        json_put_str(w, "page_id", entry);
    else
        json_put_nonempty(w, "event_id", entry.n > 0 ? entry : key);
    /* A page can be answered before the provider responds, so its exact time matters. */
    if (at_wall_ms < t->now.wall_ms - (is_sent_page(what) ? 0 : LATE_ENTRY_MS))
        json_put_i64(w, "happened_at_ms", at_wall_ms);
    if (page != NULL)
        add_page(page, w);
    history_end(t->history);
}

/* ---- sites and configuration ---- */

static void record_site(struct recorder_state *t, const struct ledger_row *r)
{
    struct json_writer *w = history_begin(t->history, "site", t->now);

    JSON_PUT(w, KV("site", r->site), KV("cause", r->cause));
    if (r->until_mono_ms != 0)
        json_put_i64(w, "last_contact_ms", t->now.wall_ms - (t->now.mono_ms - r->until_mono_ms));
    history_end(t->history);
}

static void record_configuration(struct recorder_state *t, const struct ledger_row *r)
{
    JSON_PUT(history_begin(t->history, "configuration", t->now), KV("hash", r->what),
             KV("cause", r->cause));
    history_end(t->history);
}

/* Writes the alert lines before the incident lines, because the alerts cause the incident
 * events. */
void history_facts_record(struct history *h, struct history_repeats *repeats, const char *node,
                          const struct engine_output *o, struct now now)
{
    struct recorder_state t = {.history = h, .repeats = repeats, .node = node, .o = o, .now = now};

    for (size_t i = 0; i < o->ledger_n; i++) {
        const struct ledger_row *r = &o->ledger[i];

        if (r->verdict == LEDGER_APPLIED)
            record_alert(&t, r);
        else if (r->verdict == LEDGER_SITE)
            record_site(&t, r);
        else if (r->verdict == LEDGER_CONFIG)
            record_configuration(&t, r);
    }
    for (size_t i = 0; i < o->rows_n; i++) {
        if (o->rows[i].kind == GLOBAL_ROW_TIMELINE && !o->rows[i].remove)
            record_timeline_entry(&t, &o->rows[i]);
    }
    HASH_CLEAR(hh, t.incidents);
    free(t.incident_entries);
    arena_free(t.scratch);
}
