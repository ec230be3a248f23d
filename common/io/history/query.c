#include "common/io/history/query.h"

#include "common/base/json/json_fields.h"
#include "common/base/map.h"
#include "common/base/vec.h"
#include "common/core/model/labels_json.h"
#include "common/io/history/audit_query.h"
#include "common/io/history/db.h"
#include "common/io/history/response_format.h"

#define RESPONSE_BYTES_MAX MIB(8)
#define EXPORT_BYTES_MAX MIB(2)
#define SILENCED_MAX 100 /* Maximum number of matching alerts that a silence is tested against. */
#define ALERT_HEAD ",\"what\":\"alert\",\"fp\":\""
/* ALERT_HEAD occurs within this many bytes from the start of a line. */
#define ALERT_HEAD_WITHIN 96
#define INCIDENT_ID_N 24

struct known_alert { /* An alert that matches the query or is mentioned in the result. */
    uint64_t fp;
    bool matches;       /* Whether its labels match the query. */
    bool mentioned;     /* Whether a line of the result mentions it. */
    const char *labels; /* Labels as JSON, or NULL if they have not been found yet. */
    UT_hash_handle hh;
};

struct known_incident { /* An incident that has contained a matching alert. */
    char id[INCIDENT_ID_N];
    UT_hash_handle hh;
};

struct query_state {
    const struct history_query *q;
    struct arena *arena; /* Memory for `alerts` and `incidents`. */
    struct known_alert *alerts;
    struct known_incident *incidents;
    size_t labels_missing; /* Number of alerts whose labels have not been found yet. */
    /* Substring that the labels of every matching alert contain, or "" if there is none. */
    struct str needle;
    struct json_writer w;
    size_t lines;
    /* Position of the newest line searched, even if it does not match. */
    struct history_position newest;
    struct history_position first, last; /* Positions of the first and last line of the result. */
    bool more;
};

static struct known_alert *find_alert(struct query_state *r, uint64_t fp)
{
    struct known_alert *k;

    HASH_FIND(hh, r->alerts, &fp, sizeof(fp), k);
    return k;
}

static struct known_alert *find_or_add_alert(struct query_state *r, uint64_t fp)
{
    struct known_alert *k = find_alert(r, fp);

    if (k == NULL) {
        k = ARENA_NEW(r->arena, struct known_alert);
        k->fp = fp;
        HASH_ADD(hh, r->alerts, fp, sizeof(fp), k);
        r->labels_missing++;
    }
    return k;
}

/* ---- Finding the matching alerts ---- */

static bool next_line(struct str *rest, struct str *ret)
{
    size_t n = str_find_char(*rest, '\n');

    if (rest->n == 0)
        return false;
    *ret = str_sub(*rest, 0, n);
    *rest = str_sub(*rest, n + 1, rest->n);
    return true;
}

/* Returns the text between `key` and the character `end` at the start of a line, or "". */
static struct str head_field(struct str line, struct str key, char end)
{
    struct str head = str_sub(line, 0, ALERT_HEAD_WITHIN);
    const char *at = memmem(head.p, head.n, key.p, key.n);
    struct str rest = at != NULL ? str_sub(line, (size_t)(at - line.p) + key.n, line.n) : STR_EMPTY;

    return str_sub(rest, 0, str_find_char(rest, end));
}

static bool is_silence(struct str line)
{
    return str_contains(str_sub(line, 0, ALERT_HEAD_WITHIN), STR(",\"what\":\"silence\""));
}

static bool is_alert(struct str line, uint64_t *ret_fp)
{
    return str_to_hex_u64(head_field(line, STR(ALERT_HEAD), '"'), ret_fp);
}

/* Records the incident named in an alert's line. On a global node, the incident ID directly follows
 * the fingerprint. */
static void record_incident(struct query_state *r, struct str line)
{
    static const char mark[] = "\",\"incident\":\"";
    struct str head = str_sub(line, 0, ALERT_HEAD_WITHIN + sizeof(mark) + 16 + INCIDENT_ID_N);
    const char *at = memmem(head.p, head.n, mark, sizeof(mark) - 1);
    struct known_incident *i;

    if (at == NULL || at + sizeof(mark) - 1 + INCIDENT_ID_N > head.p + head.n)
        return;
    at += sizeof(mark) - 1;
    HASH_FIND(hh, r->incidents, at, INCIDENT_ID_N, i);
    if (i != NULL)
        return;
    i = ARENA_NEW(r->arena, struct known_incident);
    memcpy(i->id, at, INCIDENT_ID_N);
    HASH_ADD(hh, r->incidents, id, INCIDENT_ID_N, i);
}

/* Returns a substring for skipping lines without parsing them. Every equality matcher implies a
 * "name":"value" pair in the line, and the longest pair is the most selective. */
static struct str needle_of(const struct history_query *q)
{
    struct str best = STR_EMPTY;

    for (size_t i = 0; i < q->matchers.n; i++) {
        const struct matcher *m = &q->matchers.v[i];
        struct json_writer w;
        struct buf b;

        if (m->op != MATCH_EQ || m->value.n == 0)
            continue;
        json_begin(&w, &b);
        json_key_str(&w, m->name);
        json_add_str(&w, m->value);
        (void)json_end(&w);
        if (b.n > best.n + 2) /* The 2 accounts for the braces, which are not kept. */
            best = arena_str(q->arena, str_sub(buf_str(&b), 1, b.n - 1));
        buf_clear(&b);
    }
    return best;
}

static void record_labels(struct query_state *r, struct str line, uint64_t fp)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *row = NULL, *l = NULL;
    struct labels labels;
    struct known_alert *k;

    if (json_view_parse_object(line, a, &o, NULL) == 0 &&
        JSON_GET(o, NULL, INTO_OBJECT("row", &row)) == 0 &&
        JSON_GET(row, NULL, INTO_OBJECT("labels", &l)) == 0 && l != NULL &&
        labels_read_view(l, a, &labels)) {
        bool matches = r->q->matchers.n > 0 && matchers_match(&r->q->matchers, labels);

        k = matches ? find_or_add_alert(r, fp) : find_alert(r, fp);
        if (k != NULL) {
            k->matches |= matches;
            if (k->labels == NULL) {
                k->labels = json_view_format(l, r->arena).p;
                r->labels_missing--;
            }
        }
    }
}

static bool find_matching_alerts(const struct history_block *b, void *arg)
{
    struct query_state *r = arg;
    struct str rest = b->text, line;
    const struct known_alert *k;
    uint64_t fp;

    while (next_line(&rest, &line)) {
        if (!is_alert(line, &fp))
            continue;
        k = find_alert(r, fp);
        if (k == NULL && str_contains(line, r->needle)) {
            record_labels(r, line, fp);
            k = find_alert(r, fp);
        }
        if (k != NULL && k->matches)
            record_incident(r, line);
    }
    return true;
}

/* Searches the block for the missing labels of alerts that the result mentions. */
static bool find_labels(const struct history_block *b, void *arg)
{
    struct query_state *r = arg;
    struct str rest = b->text, line;
    struct known_alert *k;
    uint64_t fp;

    while (r->labels_missing > 0 && next_line(&rest, &line)) {
        if (is_alert(line, &fp) && (k = find_alert(r, fp)) != NULL && k->labels == NULL)
            record_labels(r, line, fp);
    }
    return r->labels_missing > 0;
}

/* ---- Selecting the lines ---- */

static bool is_matching_alert(struct query_state *r, struct json_object *fp)
{
    const struct known_alert *k;
    uint64_t v;

    if (!json_object_is_type(fp, json_type_string) || !str_to_hex_u64(json_str(fp), &v))
        return false;
    k = find_alert(r, v);
    return k != NULL && k->matches;
}

static void mark_mentioned(struct query_state *r, struct str fp)
{
    uint64_t v;

    if (str_to_hex_u64(fp, &v))
        find_or_add_alert(r, v)->mentioned = true;
}

/* Marks the alerts that a result line mentions, so that their labels are included. These are the
 * line's own alert, the alerts in its lists, and the inhibiting alert. */
static void mark_mentioned_alerts(struct query_state *r, struct json_object *o)
{
    static const char *const lists[] = {"alerts", "ended"};
    static const struct str before = STR_INIT("inhibited:");
    struct str cause = STR_EMPTY, fp = STR_EMPTY;

    if (json_get_str(o, "fp", &fp, NULL) == 0)
        mark_mentioned(r, fp);
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        struct json_object *list = NULL;

        (void)!json_get_array(o, lists[i], &list, NULL);
        JSON_EACH (list, it) {
            if (json_object_is_type(it.o, json_type_string))
                mark_mentioned(r, json_str(it.o));
        }
    }
    if (json_get_str(o, "cause", &cause, NULL) == 0 && str_starts(cause, before))
        mark_mentioned(r, str_sub(cause, before.n, cause.n));
}

/* Truncates the alert list `key`, which can have thousands of entries, to the query's limit and
 * stores its full length under `count`. Matching alerts come first. Returns whether the truncated
 * list contains a matching alert. */
static bool truncate_list(struct query_state *r, struct json_object *o, const char *key,
                          const char *count)
{
    struct json_object *list = NULL, *kept;
    size_t n;
    bool matches = false;

    if (json_get_array(o, key, &list, NULL) < 0 || list == NULL)
        return false;
    n = json_object_array_length(list);
    kept = json_object_new_array();
    for (int others = 0; others < 2; others++) {
        JSON_EACH (list, it) {
            if (is_matching_alert(r, it.o) != (others == 0) ||
                json_object_array_length(kept) >= r->q->names)
                continue;
            matches |= others == 0;
            (void)json_object_array_add(kept, json_object_get(it.o));
        }
    }
    (void)json_object_object_add(o, key, kept);
    (void)json_object_object_add(o, count, json_object_new_int64((int64_t)n));
    return matches;
}

/* Returns whether the line is about an incident of a matching alert. An incident's events concern
 * all its alerts. */
static bool is_in_matching_incident(const struct query_state *r, struct json_object *line)
{
    const struct known_incident *i;
    struct str id = STR_EMPTY;

    if (json_get_str(line, "incident", &id, NULL) < 0 || id.n != INCIDENT_ID_N)
        return false;
    HASH_FIND(hh, r->incidents, id.p, INCIDENT_ID_N, i);
    return i != NULL;
}

/* Returns whether the silence in the line applies to any alert that matches the query. */
static bool silence_applies(struct query_state *r, struct json_object *o)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    bool found = false;
    size_t n = 0;

    for (const struct known_alert *k = r->alerts; k != NULL && !found && n < SILENCED_MAX;
         k = k->hh.next) {
        const struct json_view *labels = NULL;
        struct labels l;

        if (!k->matches || k->labels == NULL)
            continue;
        n++;
        found = json_view_parse_object(str_from(k->labels), a, &labels, NULL) == 0 &&
                labels_read_view(labels, a, &l) && history_line_silence_matches(o, l, a);
        arena_reset(a);
    }
    return found;
}

static void emit_line(struct query_state *r, struct str line, struct history_position at)
{
    struct json_object *o = NULL, *fp = NULL;
    int64_t at_ms = 0;
    bool matches;

    if (json_parse_object(line, &o, NULL) < 0 || json_get_i64(o, "at_ms", &at_ms, NULL) < 0 ||
        at_ms < r->q->since_wall_ms || at_ms > r->q->until_wall_ms)
        goto out;
    matches = json_object_object_get_ex(o, "fp", &fp) ? is_matching_alert(r, fp)
                                                      : is_in_matching_incident(r, o);
    matches |= truncate_list(r, o, "alerts", "alerts_n");
    matches |= truncate_list(r, o, "ended", "ended_n");
    matches |= truncate_list(r, o, "suppressed", "suppressed_n");
    matches = matches || r->q->matchers.n == 0 || (is_silence(line) && silence_applies(r, o));
    if (!matches || !history_line_convert(o))
        goto out;
    if (r->lines == r->q->limit || r->w.out->n > RESPONSE_BYTES_MAX) {
        r->more = true;
        goto out;
    }
    mark_mentioned_alerts(r, o);
    json_add_raw(&r->w, json_plain_text(o));
    r->lines++;
    r->last = at;
    if (r->first.block == 0)
        r->first = at;
out:
    json_object_put(o);
}

static bool is_exported(const struct history_query *q, struct str line)
{
    struct str what = head_field(line, STR("\"what\":\""), '"'), type;
    int64_t at_ms = 0;

    for (struct str rest = q->export_types; str_split(&rest, ',', &type);) {
        if (str_eq(type, what))
            return str_to_i64(head_field(line, STR("\"at_ms\":"), ','), &at_ms) &&
                   at_ms >= q->since_wall_ms && at_ms <= q->until_wall_ms;
    }
    return false;
}

/* Copies the line without parsing it, because an export can have millions of lines. */
static void export_line(struct query_state *r, struct str line, struct history_position at)
{
    if (!is_exported(r->q, line))
        return;
    r->more = r->w.out->n > EXPORT_BYTES_MAX;
    if (r->more)
        return;
    json_add_raw(&r->w, line);
    r->last = at;
}

static bool is_audit_entry(struct str line)
{
    return str_eq_c(head_field(line, STR("\"what\":\""), '"'), HISTORY_AUDIT);
}

bool history_line_is_for_reports(struct str line)
{
    struct str what = head_field(line, STR("\"what\":\""), '"');

    return str_eq(what, STR(HISTORY_SUMMARY)) || str_eq(what, STR(HISTORY_STOPPED));
}

static void emit_audit_entry(struct query_state *r, struct str line, struct history_position at)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *entry = audit_entry_select(r->q, line, scratch);

    if (entry == NULL)
        return;
    r->more = r->lines == r->q->limit || r->w.out->n > EXPORT_BYTES_MAX;
    if (!r->more) {
        audit_entry_write(&r->w, entry, at);
        r->lines++;
        r->last = at;
    }
}

/* Returns false if the line cannot be relevant, which avoids parsing it. If only a few alerts
 * match, most lines contain none of their fingerprints or incident IDs. */
static bool may_be_relevant(const struct query_state *r, struct str line)
{
    char text[17];

    if (!str_contains(line, r->q->id))
        return false;
    if (r->q->matchers.n == 0 || HASH_COUNT(r->alerts) > 8 || HASH_COUNT(r->incidents) > 8 ||
        is_silence(line))
        return true;
    for (const struct known_incident *i = r->incidents; i != NULL; i = i->hh.next) {
        if (memmem(line.p, line.n, i->id, INCIDENT_ID_N) != NULL)
            return true;
    }
    for (const struct known_alert *k = r->alerts; k != NULL; k = k->hh.next) {
        (void)snprintf(text, sizeof(text), "%016lx", k->fp);
        if (memmem(line.p, line.n, text, 16) != NULL)
            return true;
    }
    return false;
}

static bool is_before(struct history_position a, struct history_position b)
{
    return a.block < b.block || (a.block == b.block && a.line < b.line);
}

static bool emit_block(const struct history_block *b, void *arg)
{
    struct query_state *r = arg;
    struct str rest = b->text, line;
    struct {
        struct str *v;
        size_t n, cap;
    } lines = {0};

    while (next_line(&rest, &line))
        *VEC_PUSH(&lines) = line;
    if (r->newest.block == 0)
        r->newest = (struct history_position){b->n, lines.n};
    for (; lines.n > 0 && !r->more; lines.n--) {
        struct history_position at = {b->n, lines.n};

        if (r->q->before.block != 0 && !is_before(at, r->q->before))
            continue;
        if (!is_before(r->q->after, at))
            break;
        /* Viewers can query the history, but only admins may see audit entries. */
        if (is_audit_entry(lines.v[lines.n - 1]) != (r->q->audit != NULL))
            continue;
        if (r->q->audit != NULL)
            emit_audit_entry(r, lines.v[lines.n - 1], at);
        else if (r->q->export_types.n > 0)
            export_line(r, lines.v[lines.n - 1], at);
        else if (may_be_relevant(r, lines.v[lines.n - 1]) &&
                 !history_line_is_for_reports(lines.v[lines.n - 1]))
            emit_line(r, lines.v[lines.n - 1], at);
    }
    VEC_CLEAR(&lines);
    return !r->more;
}

static void put_position(struct json_writer *w, const char *key, struct history_position at)
{
    char text[48];

    (void)snprintf(text, sizeof(text), "%ld.%lu", at.block, at.line);
    json_put_str(w, key, str_from(text));
}

static void write_alerts(struct query_state *r)
{
    char fp[17];

    json_key_object(&r->w, "alerts");
    for (const struct known_alert *k = r->alerts; k != NULL; k = k->hh.next) {
        if (!k->mentioned || k->labels == NULL)
            continue;
        (void)snprintf(fp, sizeof(fp), "%016lx", k->fp);
        json_put_raw(&r->w, fp, str_from(k->labels));
    }
    json_close_object(&r->w);
}

static void end_response(struct query_state *r)
{
    json_put_bool(&r->w, "more", r->more);
    if (r->more)
        put_position(&r->w, "next", r->last);
    json_close_object(&r->w);
}

static int read_audit_entries(const char *directory, struct history_range range,
                              struct query_state *r, struct err *err)
{
    int rc;

    json_put_i64(&r->w, "v", 1);
    json_key_array(&r->w, "entries");
    rc = history_file_each(directory, range, emit_block, r, err);
    json_close_array(&r->w);
    end_response(r);
    return rc;
}

int history_read(const char *directory, const struct history_query *q, struct buf *ret,
                 struct err *err)
{
    struct history_range range = {.since_wall_ms = q->since_wall_ms,
                                  .until_wall_ms = q->until_wall_ms,
                                  .first = q->after.block,
                                  .last = q->before.block != 0 ? q->before.block : INT64_MAX};
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct query_state r = {.q = q, .arena = a};
    int rc = 0;

    json_writer_init(&r.w, ret);
    json_open_object(&r.w);
    if (q->audit != NULL)
        return read_audit_entries(directory, range, &r, err);
    r.needle = needle_of(q);
    if (q->matchers.n > 0)
        rc = history_file_each(directory, HISTORY_ALL, find_matching_alerts, &r, err);
    json_key_array(&r.w, "lines");
    if (rc == 0 && (q->matchers.n == 0 || r.alerts != NULL))
        rc = history_file_each(directory, range, emit_block, &r, err);
    json_close_array(&r.w);
    /* Look up the missing labels. An alert's "fires" line precedes its other lines, so search the
     * earlier blocks first. Later blocks are needed only if that line has been deleted. */
    range = HISTORY_ALL;
    range.last = r.first.block;
    if (rc == 0 && r.labels_missing > 0)
        rc = history_file_each(directory, range, find_labels, &r, err);
    if (rc == 0 && r.labels_missing > 0)
        rc = history_file_each(directory, HISTORY_ALL, find_labels, &r, err);
    write_alerts(&r);
    put_position(&r.w, "newest", r.newest);
    end_response(&r);
    HASH_CLEAR(hh, r.alerts);
    HASH_CLEAR(hh, r.incidents);
    return rc;
}
