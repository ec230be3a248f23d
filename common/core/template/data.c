/* Builds Alertmanager's template data and implements its methods. */
#include "common/core/template/data.h"
#include "common/core/model/ack_link_key.h"
#include "common/core/page_text/alert_links.h"
#include "common/core/page_text/page_wording.h"

#include "common/base/vec.h"
#include "common/core/template/exec.h"
#include "common/core/template/funcs.h"

#include <inttypes.h>

/* Hidden slots follow the fields of .Incident. Only methods read them, so they do not change the
 * output of a template that prints the whole incident. */
enum incident_slot {
    INCIDENT_SUBJECT = 20,
    INCIDENT_DESCRIPTION,
    INCIDENT_RUNBOOK_URL,
    INCIDENT_GRAPH_URL,
    INCIDENT_WORDING,
    INCIDENT_PLACES
};

struct tv data_kv(struct arena *a, struct labels l)
{
    struct tv_entry *v = ARENA_ARRAY(a, struct tv_entry, l.n);

    for (size_t i = 0; i < l.n; i++)
        v[i] = (struct tv_entry){.key = l.v[i].name, .value = tv_str(l.v[i].value)};
    return (struct tv){.type = TVT_KV, .map = {.v = v, .n = tv_map_sort(v, l.n)}};
}

static struct tv receiver_text(struct arena *a, struct str name)
{
    char *escaped = arena_alloc_raw(a, 2 * name.n + 1);
    size_t n = 0;

    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] != '\0' && strchr("\\.+*?()|[]{}^$", name.p[i]) != NULL)
            escaped[n++] = '\\';
        escaped[n++] = name.p[i];
    }
    return tv_str((struct str){.p = escaped, .n = n});
}

struct str data_status(const struct notice *n)
{
    if (n->page != NULL && n->page->event != NOTICE_PAGE && n->page->event != NOTICE_REOPENED)
        return str_from(notice_event_name(n->page->event));
    return n->resolved ? STR("resolved") : STR("firing");
}

/* Returns a timestamp in the page's time zone. If `wall_ms` is 0, returns Go's zero time. */
static struct tv page_time(struct arena *a, const struct notice_page *p, int64_t wall_ms)
{
    struct go_time t = wall_ms != 0 ? go_time_from_ms(wall_ms) : go_time_zero();

    if (wall_ms != 0 && p->clock.n > 0) {
        t.offset_s = p->clock_offset_s;
        t.zone = p->clock;
    }
    return tv_time(a, t);
}

static struct tv dict_value(struct arena *a, const struct tv_entry *entries, size_t n)
{
    struct tv_entry *v = ARENA_ARRAY(a, struct tv_entry, n);

    memcpy(v, entries, n * sizeof(*v));
    return (struct tv){.type = TVT_DICT, .map = {.v = v, .n = tv_map_sort(v, n)}};
}

/* Returns .Incident.Wording, which is only meant for the default templates. See page.tmpl. */
static struct tv wording_value(struct arena *a, const struct notice_page *p,
                               const struct page_wording *w, size_t total)
{
    struct tv *texts = ARENA_ARRAY(a, struct tv, w->alerts_n);
    struct tv *lines = ARENA_ARRAY(a, struct tv, w->alerts_n);
    size_t earlier = p->new_alerts > 0 && total > p->new_alerts ? total - p->new_alerts : 0;

    for (size_t i = 0; i < w->alerts_n; i++) {
        texts[i] = tv_str(w->alerts[i].text);
        lines[i] = tv_str(w->alerts[i].entry);
    }
    const struct tv_entry entries[] = {
        {STR("AlsoOpen"), tv_str(p->also_open)},
        {STR("Caveats"), tv_str(p->caveats)},
        {STR("Cause"), tv_str(p->cause)},
        {STR("Detail"), tv_str(w->detail)},
        {STR("Earlier"), tv_int((int64_t)earlier)},
        {STR("Entries"), tv_list(TVT_STRINGS, lines, w->alerts_n)},
        {STR("Listing"), tv_str(p->listing.both)},
        {STR("More"), tv_int((int64_t)(total - earlier - w->alerts_n))},
        {STR("NeedsID"), tv_bool(p->needs_reply_id)},
        {STR("New"), tv_bool(p->new_alerts > 0)},
        {STR("NewSince"), page_time(a, p, p->new_since_wall_ms)},
        {STR("Reason"), tv_str(str_sub(p->reason, 0, str_find_char(p->reason, ':')))},
        {STR("Recovered"), tv_int((int64_t)p->recovered_sites)},
        {STR("Rest"), tv_str(w->rest)},
        {STR("SharedText"), tv_str(w->shared_text)},
        {STR("Texts"), tv_list(TVT_STRINGS, texts, w->alerts_n)}};

    return dict_value(a, entries, ARRAY_SIZE(entries));
}

static void set_incident_slots(struct arena *a, struct tv *f, const struct notice_page *p,
                               const struct notice *n)
{
    struct page_wording w = {.detail = p->listing.detail, .subject = p->listing.subject};
    size_t total = 0;

    f[INCIDENT_RUNBOOK_URL] = f[INCIDENT_GRAPH_URL] = tv_str(STR_EMPTY);
    if (n != NULL && p->digest == NULL) {
        w = page_wording_of(a, n);
        total = n->alerts_n + n->truncated_alerts;
        f[INCIDENT_RUNBOOK_URL] = tv_str(alerts_runbook_url(a, n->alerts, n->alerts_n));
        f[INCIDENT_GRAPH_URL] = tv_str(alerts_graph_url(a, n->alerts, n->alerts_n));
    }
    f[INCIDENT_SUBJECT] = tv_str(w.subject);
    f[INCIDENT_DESCRIPTION] = tv_str(w.description);
    f[INCIDENT_WORDING] = wording_value(a, p, &w, total);
}

/* Returns the value of .Incident, which is empty if `p` is NULL. `n` is NULL for an incident that a
 * digest lists. Steps and rounds are numbered from 1 for display. */
static struct tv incident_value(struct arena *a, const struct notice_page *p,
                                const struct notice *n)
{
    static const struct notice_page none;
    struct tv *f = ARENA_ARRAY(a, struct tv, INCIDENT_PLACES), *sites;
    const struct str *shown;
    size_t sites_n;
    bool any = p != NULL;

    p = any ? p : &none;
    shown = notice_shown_sites(p, &sites_n);
    sites = ARENA_ARRAY(a, struct tv, sites_n);
    for (size_t i = 0; i < sites_n; i++)
        sites[i] = tv_str(shown[i]);
    f[0] = tv_str(p->incident);
    f[1] = tv_str(p->title);
    f[2] = tv_str(ack_link_quick(a, p->url));
    f[3] = tv_list(TVT_STRINGS, sites, sites_n);
    f[4] = tv_str(p->team);
    f[5] = tv_str(p->severity);
    f[6] = page_time(a, p, p->opened_wall_ms);
    f[7] = tv_int(any ? (int64_t)p->step + 1 : 0);
    f[8] = tv_int(any ? (int64_t)p->round - p->first_round + 1 : 0);
    f[9] = tv_str(p->reason);
    f[10] = tv_str(p->by);
    f[11] = tv_str(p->comment);
    f[12] = page_time(a, p, p->ended_wall_ms);
    f[13] = tv_int(p->phase);
    f[14] = tv_str(p->detail);
    f[15] = tv_str(any ? str_from(notice_urgency_name(p->low_urgency)) : STR_EMPTY);
    f[16] = tv_int((int64_t)p->suppressed_alerts);
    f[17] = tv_int((int64_t)p->expired_alerts);
    f[18] = tv_str(p->by_name.n > 0 ? p->by_name : p->by);
    f[19] = tv_bool(p->follows_wait);
    set_incident_slots(a, f, p, n);
    return (struct tv){.type = TVT_INCIDENT, .fields = f};
}

static struct tv digest_value(struct arena *a, const struct notice_digest *d)
{
    struct tv *incidents = ARENA_ARRAY(a, struct tv, d->listed_n);
    const struct tv_entry entries[] = {
        {STR("Code"), tv_int(d->code)},
        {STR("Count"), tv_int((int64_t)d->count)},
        {STR("Earlier"),
         d->opener != NULL ? incident_value(a, d->opener, NULL) : tv_str(STR_EMPTY)},
        {STR("Incidents"), tv_list(TVT_LIST, incidents, d->listed_n)},
        {STR("Triggered"), tv_int((int64_t)d->counts[NOTICE_PAGE])},
        {STR("Acknowledged"), tv_int((int64_t)d->counts[NOTICE_ACKNOWLEDGED])},
        {STR("Reassigned"), tv_int((int64_t)d->counts[NOTICE_REASSIGNED])},
        {STR("Resolved"), tv_int((int64_t)d->counts[NOTICE_RESOLVED])},
        {STR("Reopened"), tv_int((int64_t)d->counts[NOTICE_REOPENED])}};

    for (size_t i = 0; i < d->listed_n; i++)
        incidents[i] = incident_value(a, d->listed[i], NULL);
    return dict_value(a, entries, ARRAY_SIZE(entries));
}

static struct tv user_value(struct arena *a, const struct user *u)
{
    struct tv_entry *v = ARENA_ARRAY(a, struct tv_entry, u->contacts.n + 1);
    size_t n = 0;

    LABELS_EACH (&u->contacts, it)
        v[n++] = (struct tv_entry){.key = it->name, .value = tv_str(it->value)};
    v[n++] = (struct tv_entry){.key = STR("name"), .value = tv_str(u->name)};
    return (struct tv){.type = TVT_USER, .map = {.v = v, .n = tv_map_sort(v, n)}};
}

static struct tv alert_value(struct arena *a, const struct notice_alert *alert)
{
    struct tv *f = ARENA_ARRAY(a, struct tv, DATA_ALERT_FIELDS);

    f[0] = tv_str(alert->resolved ? STR("resolved") : STR("firing"));
    f[1] = data_kv(a, alert->labels);
    f[2] = data_kv(a, alert->annotations);
    f[3] = tv_time(a, go_time_from_ms(alert->starts_wall_ms));
    f[4] = tv_time(a, go_time_from_ms(alert->ends_wall_ms));
    f[5] = tv_str(alert->generator_url);
    f[6] = tv_str(arena_fmt(a, "%016" PRIx64, alert->fp));
    return (struct tv){.type = TVT_ALERT, .fields = f};
}

struct tv data_from_notice(struct arena *a, const struct notice *n, struct labels route_labels)
{
    struct tv *f = ARENA_ARRAY(a, struct tv, DATA_PLACES);
    struct tv *alerts = ARENA_ARRAY(a, struct tv, n->alerts_n);

    for (size_t i = 0; i < n->alerts_n; i++)
        alerts[i] = alert_value(a, &n->alerts[i]);
    f[0] = receiver_text(a, n->receiver);
    f[1] = tv_str(data_status(n));
    f[2] = tv_list(TVT_ALERTS, alerts, n->alerts_n);
    f[3] = tv_str(n->reason);
    f[4] = data_kv(a, n->group_labels);
    f[5] = data_kv(a, n->common_labels);
    f[6] = data_kv(a, n->common_annotations);
    f[7] = data_kv(a, route_labels);
    f[8] = tv_str(n->external_url);
    if (n->page != NULL) {
        f[DATA_FIELDS] = incident_value(a, n->page, n);
        f[DATA_FIELDS + 1] = tv_str(n->page->possible_duplicate);
    }
    if (n->page != NULL && n->page->digest != NULL)
        f[DATA_FIELDS + 4] = digest_value(a, n->page->digest);
    if (n->user != NULL)
        f[DATA_FIELDS + 2] = user_value(a, n->user);
    f[DATA_FIELDS + 3] = tv_int((int64_t)n->truncated_alerts);
    return (struct tv){.type = TVT_DATA, .fields = f};
}

struct tv data_with_sms(struct arena *a, struct tv data, struct labels sms)
{
    struct tv *f = ARENA_ARRAY(a, struct tv, DATA_PLACES);

    memcpy(f, data.fields, DATA_PLACES * sizeof(*f));
    f[DATA_FIELDS + 5] = data_kv(a, labels_copy(a, sms));
    return (struct tv){.type = TVT_DATA, .fields = f};
}

static int data_sms(struct tv_call *c)
{
    struct tv v = c->self.fields[DATA_FIELDS + 5];

    c->ret = v.type == TVT_KV ? v : (struct tv){.type = TVT_KV};
    return 0;
}

static int data_incident(struct tv_call *c)
{
    struct tv v = c->self.fields[DATA_FIELDS];

    c->ret = v.type == TVT_INCIDENT ? v : incident_value(c->arena, NULL, NULL);
    return 0;
}

static int incident_slot(struct tv_call *c)
{
    c->ret = c->self.fields[c->variant];
    return 0;
}

static int data_possible_duplicate(struct tv_call *c)
{
    struct tv v = c->self.fields[DATA_FIELDS + 1];

    c->ret = v.type == TVT_STRING ? v : tv_str(STR_EMPTY);
    return 0;
}

static int data_user(struct tv_call *c)
{
    struct tv v = c->self.fields[DATA_FIELDS + 2];

    c->ret = v.type == TVT_USER ? v : (struct tv){.type = TVT_USER};
    return 0;
}

static int data_digest(struct tv_call *c)
{
    struct tv v = c->self.fields[DATA_FIELDS + 4];

    c->ret = v.type == TVT_DICT ? v : (struct tv){.type = TVT_DICT};
    return 0;
}

/* Implements .AlertsBeyond N, which returns how many alerts are not shown if a template lists the
 * first N. The count includes alerts that did not fit in the message. */
static int data_alerts_beyond(struct tv_call *c)
{
    int64_t listed = (int64_t)c->self.fields[2].list.n, shown = max_i64(c->args[0].i, 0);

    if (c->x->env->counted != NULL)
        *c->x->env->counted = true;
    c->ret = tv_int(max_i64(listed - shown, 0) + c->self.fields[DATA_FIELDS + 3].i);
    return 0;
}

/* Implements .AsHTML, which is true if the template is rendered as HTML, as in an email or in
 * Telegram's HTML parse_mode. */
static int data_as_html(struct tv_call *c)
{
    c->ret = tv_bool(c->x->t->root != c->x->t->trees);
    return 0;
}

/* Implements .Firing (variant 0) and .Resolved (variant 1). */
static int alerts_with_status(struct tv_call *c)
{
    const char *wanted = c->variant == 0 ? "firing" : "resolved";
    struct tv *v = ARENA_ARRAY(c->arena, struct tv, c->self.list.n);
    size_t n = 0;

    for (size_t i = 0; i < c->self.list.n; i++) {
        if (str_eq_c(c->self.list.v[i].fields[0].s, wanted))
            v[n++] = c->self.list.v[i];
    }
    c->ret = tv_list(TVT_ALERT_LIST, v, n);
    return 0;
}

/* Returns the index of the entry that SortedPairs lists first. That is alertname if it exists, and
 * the other entries follow in key order. */
static size_t first_entry(struct tv kv)
{
    for (size_t i = 0; i < kv.map.n; i++) {
        if (str_eq_c(kv.map.v[i].key, "alertname"))
            return i;
    }
    return 0;
}

static const struct tv_entry *nth_entry(struct tv kv, size_t first, size_t i)
{
    return &kv.map.v[i == 0 ? first : i <= first ? i - 1 : i];
}

static struct tv sorted_pairs(struct arena *a, struct tv kv)
{
    struct tv *v = ARENA_ARRAY(a, struct tv, kv.map.n);
    size_t first = first_entry(kv);

    for (size_t i = 0; i < kv.map.n; i++) {
        const struct tv_entry *e = nth_entry(kv, first, i);
        struct tv *f = ARENA_ARRAY(a, struct tv, 2);

        f[0] = tv_str(e->key);
        f[1] = e->value;
        v[i] = (struct tv){.type = TVT_PAIR, .fields = f};
    }
    return tv_list(TVT_PAIRS, v, kv.map.n);
}

static int kv_sorted_pairs(struct tv_call *c)
{
    c->ret = sorted_pairs(c->arena, c->self);
    return 0;
}

/* Implements .Names (variant 0) and .Values (variant 1) for KV and Pairs. */
static int pairs_field(struct tv_call *c)
{
    struct tv pairs = c->self.type == TVT_KV ? sorted_pairs(c->arena, c->self) : c->self;
    struct tv *v = ARENA_ARRAY(c->arena, struct tv, pairs.list.n);

    for (size_t i = 0; i < pairs.list.n; i++)
        v[i] = pairs.list.v[i].fields[c->variant];
    c->ret = tv_list(TVT_STRINGS, v, pairs.list.n);
    return 0;
}

static bool listed(struct tv list, struct str name)
{
    for (size_t i = 0; i < list.list.n; i++) {
        if (str_eq(list.list.v[i].s, name))
            return true;
    }
    return false;
}

static int kv_remove(struct tv_call *c)
{
    struct tv_entry *v = ARENA_ARRAY(c->arena, struct tv_entry, c->self.map.n);
    size_t n = 0;

    for (size_t i = 0; i < c->self.map.n; i++) {
        if (!listed(c->args[0], c->self.map.v[i].key))
            v[n++] = c->self.map.v[i];
    }
    c->ret = (struct tv){.type = TVT_KV, .map = {.v = v, .n = n}};
    return 0;
}

void data_string(struct buf *b, struct tv v)
{
    bool kv = v.type == TVT_KV;
    size_t first = kv ? first_entry(v) : 0;

    for (size_t i = 0; i < tv_len(v); i++) {
        const struct tv_entry *e = kv ? nth_entry(v, first, i) : NULL;

        if (i > 0)
            buf_add_str(b, STR(", "));
        buf_add_str(b, kv ? e->key : v.list.v[i].fields[0].s);
        buf_add_char(b, '=');
        buf_add_str(b, kv ? e->value.s : v.list.v[i].fields[1].s);
    }
}

const struct tv_func methods_data[] = {
    {"Incident", {0}, 0, false, data_incident},
    {"PossibleDuplicate", {0}, 0, false, data_possible_duplicate},
    {"User", {0}, 0, false, data_user},
    {"Digest", {0}, 0, false, data_digest},
    {"SMS", {0}, 0, false, data_sms},
    {"AlertsBeyond", {PARAM_INT}, 1, false, data_alerts_beyond},
    {"AsHTML", {0}, 0, false, data_as_html},
    {0}};

const struct tv_func methods_incident[] = {
    {"Subject", {0}, 0, false, incident_slot, INCIDENT_SUBJECT},
    {"Description", {0}, 0, false, incident_slot, INCIDENT_DESCRIPTION},
    {"RunbookURL", {0}, 0, false, incident_slot, INCIDENT_RUNBOOK_URL},
    {"GraphURL", {0}, 0, false, incident_slot, INCIDENT_GRAPH_URL},
    {"Wording", {0}, 0, false, incident_slot, INCIDENT_WORDING},
    {0}};

const struct tv_func methods_alerts[] = {{"Firing", {0}, 0, false, alerts_with_status, 0},
                                         {"Resolved", {0}, 0, false, alerts_with_status, 1},
                                         {0}};

const struct tv_func methods_kv[] = {{"SortedPairs", {0}, 0, false, kv_sorted_pairs},
                                     {"Remove", {PARAM_STRINGS}, 1, false, kv_remove},
                                     {"Names", {0}, 0, false, pairs_field, 0},
                                     {"Values", {0}, 0, false, pairs_field, 1},
                                     {"String", {0}, 0, false, method_string},
                                     {0}};

const struct tv_func methods_pairs[] = {{"Names", {0}, 0, false, pairs_field, 0},
                                        {"Values", {0}, 0, false, pairs_field, 1},
                                        {"String", {0}, 0, false, method_string},
                                        {0}};
