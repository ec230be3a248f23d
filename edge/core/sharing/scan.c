#include "edge/core/sharing/scan.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/id_map.h"
#include "common/base/vec.h"
#include "common/core/api/overview/overview.h"
#include "common/core/mute/global_silence_copy.h"
#include "common/core/mute/inhibit.h"
#include "common/core/sharing/snapshot.h"
#include "edge/core/alerts/alert_sites.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/node/node.h"
#include "edge/core/sharing/links.h"

#define SLICE_ALERTS 512
#define CLASSES_MAX 2000 /* Further alerts are counted without their names. */
#define SILENCE_SHARE_BYTES (SNAPSHOT_BYTES_MAX / 4)

/* The alerts with one name, severity and state. */
struct alert_class {
    struct snapshot_record count;
    size_t listed;
    size_t record_bytes; /* The largest size that was seen among its records. */
};

struct snapshot_scan {
    struct encoded_snapshot result;
    struct {
        struct alert_class *v;
        size_t n, cap;
    } classes;
    struct id_map class_by_key; /* The values are indexes plus 1. */
    size_t quota;               /* SIZE_MAX in the first pass. */
    size_t silence_bytes;
    struct shared_links links;
    uint64_t next_fp;
    struct buf json;
};

void encoded_snapshot_clear(struct encoded_snapshot *s)
{
    VEC_CLEAR(s);
    arena_free(s->arena);
    *s = (struct encoded_snapshot){0};
}

static uint64_t hash_of(struct str s)
{
    return xxh64(s.p, s.n, 0);
}

/* Encodes the record into s->json, and returns whether a global node would accept it. */
static bool encode(struct snapshot_scan *s, const struct snapshot_record *r)
{
    buf_reset(&s->json);
    snapshot_record_add(&s->json, r);
    return s->json.n <= SNAPSHOT_RECORD_BYTES_MAX && r->labels.n <= SNAPSHOT_LABELS_MAX;
}

/* Another alert takes over a set of links as soon as its carrier has resolved. The links themselves
 * may contain a time, so they are updated as rarely as the summary. */
static uint64_t alert_hash(const struct snapshot_record *r)
{
    return hash_mix(
        hash_mix((uint64_t)r->starts_wall_ms * SNAPSHOT_STATES + r->state, hash_of(r->id)),
        hash_of(r->for_site) + (r->links.n > 0));
}

/* Keeps s->json. Its `link_bytes` don't count toward SNAPSHOT_BYTES_MAX. */
static void keep_encoded(struct snapshot_scan *s, const struct snapshot_record *r,
                         size_t link_bytes)
{
    struct str json = arena_str(s->result.arena, buf_str(&s->json));

    s->result.bytes += json.n - link_bytes;
    *VEC_PUSH(&s->result) =
        (struct encoded_record){.key = r->key,
                                .hash = r->kind == SNAPSHOT_ALERT ? alert_hash(r) : hash_of(json),
                                .text_hash = hash_mix(hash_of(r->text), r->link_set),
                                .json = json};
}

static void add_count(struct snapshot_scan *s, const struct snapshot_record *r)
{
    if (r->omitted > 0 && encode(s, r))
        keep_encoded(s, r, 0);
}

/* ---- silences ---- */

static bool may_share(const struct silence *s, const struct matchers *allowed, struct arena *a)
{
    for (size_t i = 0; i < s->sets_n && allowed->n > 0; i++) {
        if (!snapshot_labels_allowed(allowed, snapshot_fixed_labels(&s->sets[i], a)))
            return false;
    }
    return !silence_is_copy_id(s->id);
}

static bool add_silence(struct snapshot_scan *s, const struct silence *silence, struct arena *a)
{
    struct buf matchers CLEARED = BUF_EMPTY;
    struct snapshot_record r = {.key = snapshot_silence_key(silence->id),
                                .kind = SNAPSHOT_SILENCE,
                                .starts_wall_ms = silence->starts_wall_ms,
                                .ends_wall_ms = silence->ends_wall_ms,
                                .text = snapshot_text(silence->comment),
                                .id = silence->id,
                                .created_by = snapshot_text(silence->created_by)};

    for (size_t i = 0; i < silence->sets_n; i++) {
        buf_add_str(&matchers, i > 0 ? STR(" or ") : STR_EMPTY);
        matchers_add_text(&matchers, &silence->sets[i]);
    }
    r.matchers = buf_str(&matchers);
    if (silence->sets_n == 1)
        r.labels = snapshot_fixed_labels(&silence->sets[0], a);
    if (!encode(s, &r))
        return false;
    keep_encoded(s, &r, 0);
    return true;
}

static void add_silences(struct snapshot_scan *s, const struct edge *e, struct now now)
{
    static const struct silence_query open = {.states = BIT(SILENCE_ACTIVE) | BIT(SILENCE_PENDING)};
    struct snapshot_record count = {
        .key = SNAPSHOT_OMITTED_SILENCES, .kind = SNAPSHOT_OMITTED_SILENCES, .text = STR_EMPTY};
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct silence *const *v;
    size_t n = silence_set_query(edge_silence_set(e), &open, now, a, &v);

    for (size_t i = 0; i < n; i++) {
        bool has_room =
            s->result.n < SNAPSHOT_SILENCES_MAX && s->result.bytes < SILENCE_SHARE_BYTES;

        if (may_share(v[i], &edge_config(e)->federation->share.matchers, a) &&
            !(has_room && add_silence(s, v[i], a)))
            count.omitted++;
    }
    add_count(s, &count);
}

/* ---- alerts ---- */

static enum snapshot_state state_of(const struct edge *e, const struct alert *a, struct labels l,
                                    struct now now)
{
    struct inhibit_result source;

    if (silence_set_mutes(edge_silence_set(e), l, now))
        return SNAPSHOT_SILENCED;
    if (inhibit_decide(edge_inhibit(e), l, &source))
        return SNAPSHOT_INHIBITED;
    for (const struct group_alert *m = a->groups; m != NULL; m = m->next) {
        if (group_muted_by(m->group).n == 0)
            return SNAPSHOT_ACTIVE;
    }
    return a->groups != NULL ? SNAPSHOT_MUTED : SNAPSHOT_ACTIVE;
}

/* Returns the ID of the first silence of this site that suppresses the alert, or "". */
static struct str silence_id_of(const struct edge *e, const struct snapshot_record *r,
                                struct now now, struct arena *a)
{
    const struct silence *const *v;
    size_t n = r->state == SNAPSHOT_SILENCED && edge_config(e)->federation->share.silences
                   ? silence_set_match(edge_silence_set(e), r->labels, now, a, &v)
                   : 0;

    for (size_t i = 0; i < n; i++) {
        if (!silence_is_copy_id(v[i]->id))
            return v[i]->id;
    }
    return STR_EMPTY;
}

/* s->json has the record without its links. */
static void keep_with_links(struct snapshot_scan *s, struct snapshot_record *r,
                            const struct alert *a, struct arena *scratch)
{
    const struct alert_strings strings = alert_strings(a, scratch);
    size_t bytes = s->json.n;

    shared_links_add(&s->links, r, strings.annotations, strings.generator_url,
                     SNAPSHOT_RECORD_BYTES_MAX - bytes, scratch);
    if (r->link_set != 0)
        (void)encode(s, r);
    keep_encoded(s, r, s->json.n - bytes);
}

static uint64_t class_key(const struct label v[2], enum snapshot_state state)
{
    return hash_mix(labels_fingerprint((struct labels){v, 2}), state);
}

static struct alert_class *class_of(struct snapshot_scan *s, const struct snapshot_record *r)
{
    struct label v[] = {{STR("alertname"), snapshot_text(labels_get(r->labels, STR("alertname")))},
                        {STR("severity"), snapshot_text(labels_get(r->labels, STR("severity")))}};
    uint64_t key = class_key(v, r->state), number = id_map_find(&s->class_by_key, key);

    if (number == 0 && s->classes.n >= CLASSES_MAX) {
        v[0].value = STR_EMPTY;
        v[1].value = str_from(overview_rank_name(overview_rank(v[1].value)));
        key = class_key(v, r->state);
        number = id_map_find(&s->class_by_key, key);
    }
    if (number == 0) {
        struct labels l =
            labels_copy(s->result.arena, (struct labels){v, labels_sort(v, ARRAY_SIZE(v))});

        *VEC_PUSH(&s->classes) = (struct alert_class){.count = {.key = key,
                                                                .kind = SNAPSHOT_OMITTED_ALERTS,
                                                                .state = r->state,
                                                                .labels = l,
                                                                .text = STR_EMPTY}};
        number = s->classes.n;
        id_map_add(&s->class_by_key, key, number);
    }
    return &s->classes.v[number - 1];
}

static void add_alert(struct snapshot_scan *s, const struct edge *e, const struct alert *a,
                      struct now now, struct arena *scratch)
{
    struct snapshot_record r = {
        .key = a->fp, .labels = alert_labels(a, scratch), .starts_wall_ms = a->starts_wall_ms};
    struct alert_class *c;
    bool fits;

    if (!matchers_match(&edge_config(e)->federation->share.matchers, r.labels))
        return;
    r.state = state_of(e, a, r.labels, now);
    c = class_of(s, &r);
    fits = c->listed < s->quota && s->result.alerts < SNAPSHOT_ALERTS_MAX &&
           s->result.bytes + c->record_bytes <= SNAPSHOT_BYTES_MAX;
    if (fits || c->record_bytes == 0) {
        r.text = snapshot_text(overview_summary(alert_annotations(a, scratch)));
        r.id = silence_id_of(e, &r, now, scratch);
        r.for_site = edge_alert_other_site(e, a);
        if (!encode(s, &r))
            fits = false;
        else if (s->json.n > c->record_bytes)
            c->record_bytes = s->json.n;
    }
    if (fits && s->result.bytes + s->json.n <= SNAPSHOT_BYTES_MAX) {
        keep_with_links(s, &r, a, scratch);
        c->listed++;
        s->result.alerts++;
    } else {
        c->count.omitted++;
        s->result.omitted_alerts++;
    }
}

/* ---- passes ---- */

static bool quota_fits(const struct snapshot_scan *s, size_t quota)
{
    size_t alerts = 0, bytes = s->silence_bytes;

    VEC_EACH (&s->classes, const struct alert_class, c) {
        size_t all = c->listed + c->count.omitted, n = all < quota ? all : quota;

        alerts += n;
        bytes += n * c->record_bytes;
    }
    return alerts <= SNAPSHOT_ALERTS_MAX && bytes <= SNAPSHOT_BYTES_MAX;
}

static size_t largest_quota(const struct snapshot_scan *s)
{
    size_t low = 1, high = SNAPSHOT_ALERTS_MAX;

    while (low < high) {
        size_t middle = (low + high + 1) / 2;

        if (quota_fits(s, middle))
            low = middle;
        else
            high = middle - 1;
    }
    return low;
}

static void clear_pass(struct snapshot_scan *s)
{
    encoded_snapshot_clear(&s->result);
    VEC_CLEAR(&s->classes);
    id_map_clear(&s->class_by_key);
    shared_links_clear(&s->links);
    buf_clear(&s->json);
}

static void begin_pass(struct snapshot_scan *s, const struct edge *e, size_t quota, bool settled,
                       struct now now)
{
    *s = (struct snapshot_scan){
        .result = {.arena = arena_new(0), .settled = settled}, .quota = quota, .json = BUF_EMPTY};
    if (edge_config(e)->federation->share.silences)
        add_silences(s, e, now);
    s->silence_bytes = s->result.bytes;
}

struct snapshot_scan *snapshot_scan_new(const struct edge *e, bool settled, struct now now)
{
    struct snapshot_scan *s = xmalloc(sizeof(*s));

    begin_pass(s, e, SIZE_MAX, settled, now);
    return s;
}

void snapshot_scan_free(struct snapshot_scan *s)
{
    if (s != NULL)
        clear_pass(s);
    free(s);
}

bool snapshot_scan_run(struct snapshot_scan *s, const struct edge *e, struct now now,
                       struct encoded_snapshot *snapshot)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct alert *v[SLICE_ALERTS];
    size_t n = alerts_many_from(edge_alerts(e), s->next_fp, v, SLICE_ALERTS);

    for (size_t i = 0; i < n; i++) {
        if (alert_is_reported_firing(v[i]) && !v[i]->forwarded)
            add_alert(s, e, v[i], now, scratch);
        s->next_fp = v[i]->fp + 1;
        arena_reset(scratch);
    }
    if (n == SLICE_ALERTS && s->next_fp != 0)
        return false;
    if (s->result.omitted_alerts > 0 && s->quota == SIZE_MAX) {
        size_t quota = largest_quota(s);
        bool settled = s->result.settled;

        clear_pass(s);
        begin_pass(s, e, quota, settled, now);
        return false;
    }
    VEC_EACH (&s->classes, const struct alert_class, c)
        add_count(s, &c->count);
    if (s->result.n > 1)
        qsort(s->result.v, s->result.n, sizeof(*s->result.v), order_by_u64);
    encoded_snapshot_clear(snapshot);
    *snapshot = s->result;
    s->result = (struct encoded_snapshot){0};
    return true;
}
