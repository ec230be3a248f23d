#include "common/core/sharing/snapshot.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/utf8.h"
#include "common/core/model/labels_json.h"

#include <errno.h>

#define WALL_MS_MAX INT64_C(253402300799999) /* The end of the year 9999. */

static const char *const kinds[SNAPSHOT_KINDS] = {"alert", "silence", "omitted_alerts",
                                                  "omitted_silences"};
static const char *const states[SNAPSHOT_STATES] = {"active", "silenced", "inhibited", "muted"};

const char *snapshot_state_name(enum snapshot_state state)
{
    return states[state];
}

uint64_t snapshot_silence_key(struct str id)
{
    return xxh64(id.p, id.n, 0);
}

struct str snapshot_text(struct str text)
{
    return text.n <= SNAPSHOT_TEXT_MAX
               ? text
               : str_sub(text, 0, utf8_truncated_length(text, SNAPSHOT_TEXT_MAX));
}

struct labels snapshot_fixed_labels(const struct matchers *m, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, m->n);
    size_t n = 0;

    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].op == MATCH_EQ)
            v[n++] = (struct label){m->v[i].name, m->v[i].value};
    }
    return (struct labels){v, labels_sort(v, n)};
}

bool snapshot_labels_allowed(const struct matchers *m, struct labels l)
{
    for (size_t i = 0; i < m->n; i++) {
        if (labels_get(l, m->v[i].name).n > 0 && !matcher_matches(&m->v[i], l))
            return false;
    }
    return true;
}

void snapshot_record_add(struct buf *b, const struct snapshot_record *r)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    JSON_PUT(&w, KV_HEX("key", r->key));
    if (r->kind != SNAPSHOT_ALERT)
        JSON_PUT(&w, KV("kind", kinds[r->kind]));
    if (r->state != SNAPSHOT_ACTIVE)
        JSON_PUT(&w, KV("state", states[r->state]));
    labels_put_json(&w, "labels", r->labels);
    json_put_nonempty(&w, "for_site", r->for_site);
    if (r->omitted > 0)
        json_put_u64(&w, "omitted", r->omitted);
    else
        json_put_i64(&w, "starts_ms", r->starts_wall_ms);
    json_put_nonempty(&w, "text", r->text);
    json_put_nonempty(&w, "id", r->id);
    if (r->link_set != 0)
        JSON_PUT(&w, KV_HEX("link_set", r->link_set));
    if (r->links.n > 0)
        labels_put_json(&w, "links", r->links);
    if (r->kind == SNAPSHOT_SILENCE)
        JSON_PUT(&w, KV("ends_ms", r->ends_wall_ms), KV("matchers", r->matchers),
                 KV("created_by", r->created_by));
    json_close_object(&w);
}

/* Returns `n` if the name is unknown. */
static unsigned index_of(struct str name, const char *const *names, unsigned n)
{
    unsigned i = 0;

    while (i < n && !str_eq_c(name, names[i]))
        i++;
    return i;
}

static int check_record(const struct snapshot_record *r, struct err *err)
{
    size_t bytes = r->text.n + r->id.n + r->matchers.n + r->created_by.n;
    bool is_count = r->kind == SNAPSHOT_OMITTED_ALERTS || r->kind == SNAPSHOT_OMITTED_SILENCES;

    LABELS_EACH (&r->labels, it)
        bytes += it->name.n + it->value.n;
    LABELS_EACH (&r->links, it)
        bytes += it->name.n + it->value.n;
    if (r->kind == SNAPSHOT_KINDS || r->state == SNAPSHOT_STATES)
        return err_set(err, -EINVAL, "a record has an unknown kind or state");
    if (is_count != (r->omitted > 0))
        return err_set(err, -EINVAL, "omitted: does not fit the kind of the record");
    if (bytes > SNAPSHOT_RECORD_BYTES_MAX)
        return err_set(err, -E2BIG, "a record is too large");
    return 0;
}

static int read_record(const struct json_view *o, struct arena *a, struct snapshot_record *r,
                       struct err *err)
{
    struct str kind = str_from(kinds[SNAPSHOT_ALERT]), state = str_from(states[SNAPSHOT_ACTIVE]);
    const struct json_view *labels = NULL, *links = NULL;

    if (!str_to_hex_u64(json_view_text(o, "key"), &r->key))
        return err_set(err, -EINVAL, "each record must be an object with a key");
    r->text = r->id = r->matchers = r->created_by = r->for_site = STR_EMPTY;
    if (JSON_GET(o, err, INTO("kind", &kind), INTO("state", &state), INTO_OBJECT("labels", &labels),
                 INTO("omitted", &r->omitted), INTO("starts_ms", &r->starts_wall_ms),
                 INTO("text", &r->text), INTO("ends_ms", &r->ends_wall_ms), INTO("id", &r->id),
                 INTO("matchers", &r->matchers), INTO("created_by", &r->created_by),
                 INTO_HEX("link_set", &r->link_set), INTO_OBJECT("links", &links),
                 INTO("for_site", &r->for_site)) < 0)
        return -EINVAL;
    if (labels == NULL || labels->n > SNAPSHOT_LABELS_MAX ||
        !labels_read_view(labels, a, &r->labels))
        return err_set(err, -EINVAL, "labels: must be an object of at most %d strings",
                       SNAPSHOT_LABELS_MAX);
    if (links != NULL && (links->n > SNAPSHOT_LINKS_MAX || !labels_read_view(links, a, &r->links)))
        return err_set(err, -EINVAL, "links: must be an object of at most %d strings",
                       SNAPSHOT_LINKS_MAX);
    r->labels.n = labels_sort(unconst(r->labels.v), r->labels.n); /* Removes empty values. */
    r->kind = index_of(kind, kinds, SNAPSHOT_KINDS);
    r->state = index_of(state, states, SNAPSHOT_STATES);
    r->text = snapshot_text(r->text);
    r->starts_wall_ms = min_i64(max_i64(r->starts_wall_ms, 0), WALL_MS_MAX);
    r->ends_wall_ms = min_i64(max_i64(r->ends_wall_ms, 0), WALL_MS_MAX);
    return check_record(r, err);
}

int snapshot_part_decode(struct str text, struct arena *a, struct snapshot_part *ret,
                         struct err *err)
{
    const struct json_view *o = NULL, *records = NULL, *removed = NULL;
    struct snapshot_part p = {.stream = STR_EMPTY, .url = STR_EMPTY};
    uint64_t version = 0;

    if (text.n > SNAPSHOT_PART_BYTES_MAX)
        return err_set(err, -E2BIG, "the part is too large");
    if (json_view_parse_object(text, a, &o, err) < 0 ||
        JSON_GET(o, err, INTO("v", &version), INTO("stream", &p.stream), INTO("url", &p.url),
                 INTO_HEX("series", &p.series), INTO("first", &p.first),
                 INTO("complete", &p.complete), INTO("settled", &p.settled),
                 INTO("silences_off", &p.silences_off), INTO_ARRAY("records", &records),
                 INTO_ARRAY("removed", &removed)) < 0)
        return -EINVAL;
    if (version != 1 || p.series == 0)
        return err_set(err, -EINVAL, "a part needs \"v\":1 and a series");
    p.removed = ARENA_ARRAY(a, uint64_t, json_view_count(removed));
    JSON_VIEW_EACH (removed, it) {
        if (it->kind != JSON_STRING || !str_to_hex_u64(it->text, &p.removed[p.removed_n++]))
            return err_set(err, -EINVAL, "removed: must be an array of keys");
    }
    p.records = ARENA_ARRAY(a, struct snapshot_record, json_view_count(records));
    JSON_VIEW_EACH (records, it) {
        int rc = read_record(it, a, &p.records[p.records_n++], err);

        if (rc < 0)
            return rc;
    }
    *ret = p;
    return 0;
}
