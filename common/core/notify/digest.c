#include "common/core/notify/digest.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/text/short_list.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/core/integrations/notice_alert_selection.h"

#define TITLE_NAMES 3 /* Number of incidents that the title names. */
#define TITLE_NAME_BYTES_MAX 60
#define KEY_N 32
#define SITE_SILENT "site_silent"

unsigned digest_code(uint64_t id)
{
    return 10000 + (unsigned)(id % 90000);
}

struct str digest_id_text(uint64_t id, struct arena *a)
{
    return arena_fmt(a, "%016lx", id);
}

bool digest_id_parse(struct str text, uint64_t *ret)
{
    return text.n == DIGEST_ID_N && str_to_hex_u64(text, ret) && *ret != 0;
}

/* ---- ordering ---- */

static int by_incident(const void *x, const void *y)
{
    const struct digest_entry *a = x, *b = y;
    int order = str_cmp(a->page->incident, b->page->incident);

    return order != 0 ? order : str_cmp(a->page->dedup_key, b->page->dedup_key);
}

/* Among incidents of the same rank, the oldest comes first, because it may be the cause. */
static int by_importance(const void *x, const void *y)
{
    const struct digest_entry *a = x, *b = y;

    if (a->rank != b->rank)
        return a->rank > b->rank ? -1 : 1;
    if (a->page->opened_wall_ms != b->page->opened_wall_ms)
        return a->page->opened_wall_ms < b->page->opened_wall_ms ? -1 : 1;
    return by_incident(x, y);
}

/* Keeps one entry for each incident, sorts them and returns their number. */
static size_t sort_entries(struct digest_entry *v, size_t n)
{
    size_t kept = 0;

    qsort(v, n, sizeof(*v), by_incident);
    for (size_t i = 0; i < n; i++) {
        if (kept == 0 || !str_eq(v[kept - 1].page->incident, v[i].page->incident))
            v[kept++] = v[i];
    }
    qsort(v, kept, sizeof(*v), by_importance);
    return kept;
}

/* ---- what the entries have in common ---- */

/* The ID depends only on the messages and the earlier incident, so it is the same for a retry and
 * at another node, and a reply to it always covers the same incidents. */
static uint64_t id_of(const struct digest_entry *v, size_t n, const struct notice_page *opener)
{
    uint64_t sum = opener != NULL ? xxh64(opener->incident.p, opener->incident.n, 0) : 0;

    for (size_t i = 0; i < n; i++)
        sum += xxh64(v[i].page->dedup_key.p, v[i].page->dedup_key.n, 0);
    return sum != 0 ? sum : 1;
}

/* An unreachable site takes precedence over other causes, because the recipient must know of it. */
static struct str duplicate_cause(const struct digest_entry *v, size_t n)
{
    struct str cause = STR_EMPTY;

    for (size_t i = 0; i < n; i++) {
        if (cause.n == 0 || str_eq_c(v[i].page->possible_duplicate, SITE_SILENT))
            cause = v[i].page->possible_duplicate;
    }
    return cause;
}

/* Sorts the sites and removes duplicates. Returns how many remain. */
static size_t sort_sites(struct str *sites, size_t n)
{
    size_t kept = 0;

    qsort(sites, n, sizeof(*sites), order_by_str);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || !str_eq(sites[i], sites[kept - 1]))
            sites[kept++] = sites[i];
    }
    return kept;
}

static void set_sites(struct notice_page *p, const struct digest_entry *v, size_t n,
                      struct arena *a)
{
    size_t all = 0, affected_n = 0, shown_n = 0;

    for (size_t i = 0; i < n; i++)
        all += v[i].page->affected_sites_n;
    struct str *affected = ARENA_ARRAY(a, struct str, all + 1);
    struct str *shown = ARENA_ARRAY(a, struct str, all + 1);

    for (size_t i = 0; i < n; i++) {
        size_t sites_n;
        const struct str *sites = notice_shown_sites(v[i].page, &sites_n);

        for (size_t k = 0; k < v[i].page->affected_sites_n; k++)
            affected[affected_n++] = v[i].page->affected_sites[k];
        for (size_t k = 0; k < sites_n; k++)
            shown[shown_n++] = sites[k];
    }
    p->affected_sites = affected;
    p->affected_sites_n = sort_sites(affected, affected_n);
    p->shown_sites = shown;
    p->shown_sites_n = sort_sites(shown, shown_n);
}

/* A digest of different follow-ups reports the event that needs the most attention. */
static enum notice_event event_of(const struct notice_digest *d)
{
    static const enum notice_event order[] = {NOTICE_PAGE, NOTICE_REOPENED, NOTICE_ACKNOWLEDGED,
                                              NOTICE_REASSIGNED};

    for (size_t i = 0; i < ARRAY_SIZE(order); i++) {
        if (d->counts[order[i]] > 0)
            return order[i];
    }
    return NOTICE_RESOLVED;
}

static struct str title_of(const struct notice_digest *d, struct arena *a)
{
    struct buf b = BUF_EMPTY;
    struct short_list list = {.out = &b, .max = TITLE_NAMES};

    buf_add_fmt(&b, "%zu %s: ", d->count, d->counts[NOTICE_PAGE] > 0 ? "incidents" : "updates");
    for (size_t i = 0; i < d->listed_n && i < TITLE_NAMES; i++) {
        struct str name = notice_full_title(a, d->listed[i]->title, d->listed[i]->detail);

        short_list_add(&list, str_sub(name, 0, utf8_truncated_length(name, TITLE_NAME_BYTES_MAX)));
    }
    short_list_add_suffix(&b, d->count, TITLE_NAMES);
    return buf_take(&b, a);
}

static struct notice_page *summary_page(struct digest_entry *v, size_t n,
                                        const struct notice_page *opener, struct arena *a)
{
    struct notice_digest *d = ARENA_NEW(a, struct notice_digest);
    const struct notice_page **listed =
        ARENA_ARRAY(a, const struct notice_page *, DIGEST_LISTED_MAX);
    struct notice_page *p = ARENA_NEW(a, struct notice_page);
    struct str cause = duplicate_cause(v, n), id;
    char *key = arena_alloc_raw(a, 2 * SHA256_BYTES + 1);

    for (size_t i = 0; i < n && opener != NULL; i++) {
        if (str_eq(opener->incident, v[i].page->incident))
            opener = NULL;
    }
    *d = (struct notice_digest){.id = id_of(v, n, opener), .listed = listed, .opener = opener};
    d->code = digest_code(d->id);
    d->count = sort_entries(v, n);
    id = digest_id_text(d->id, a);
    sha256_hex(id.p, id.n, key);
    *p = *v[0].page;
    p->suppressed_alerts = p->expired_alerts = p->new_alerts = p->unanswered_alerts = 0;
    p->caveats = p->cause = p->also_open = STR_EMPTY;
    p->listing = (struct notice_listing){0};
    for (size_t i = 0; i < d->count; i++) {
        d->counts[v[i].page->event]++;
        p->expired_alerts += v[i].page->expired_alerts > 0;
        if (i < DIGEST_LISTED_MAX)
            listed[d->listed_n++] = v[i].page;
        if (!str_eq(p->team, v[i].page->team))
            p->team = STR_EMPTY;
        p->opened_wall_ms = min_i64(p->opened_wall_ms, v[i].page->opened_wall_ms);
    }
    set_sites(p, v, d->count, a);
    p->digest = d;
    p->event = event_of(d);
    p->incident = id;
    p->title = title_of(d, a);
    p->reason = STR("digest");
    p->dedup_key = (struct str){key, KEY_N};
    p->possible_duplicate = cause;
    p->detail = p->by = p->by_name = p->comment = p->key = p->address = p->ack_url = STR_EMPTY;
    p->ended_wall_ms = 0;
    p->repeats_open = false;
    return p;
}

/* ---- the notice ---- */

static struct notice_alert alert_of(const struct digest_entry *e, struct arena *a)
{
    struct label name = {STR("alertname"), e->page->title};
    struct labels labels = labels_copy(a, e->labels.n > 0 ? e->labels : (struct labels){&name, 1});
    bool resolved = e->page->event == NOTICE_RESOLVED;

    return (struct notice_alert){.labels = labels,
                                 .annotations = labels_copy(a, e->annotations),
                                 .starts_wall_ms = e->page->opened_wall_ms,
                                 .ends_wall_ms = resolved ? e->page->ended_wall_ms : WALL_ABSENT,
                                 .resolved = resolved,
                                 .expired = e->page->expired_alerts > 0,
                                 .fp = labels_fingerprint(labels)};
}

static struct labels with_pair(struct labels from, struct label pair, struct arena *a)
{
    struct label *v = ARENA_ARRAY(a, struct label, from.n + 1);
    size_t n = 0;

    v[n++] = pair;
    LABELS_EACH (&from, it) {
        if (!str_eq(it->name, pair.name))
            v[n++] = *it;
    }
    return (struct labels){v, labels_sort(v, n)};
}

const struct notice *digest_notice(struct digest_entry *v, size_t n,
                                   const struct notice_page *opener, const struct notice *recipient,
                                   struct notice_page **ret_page, struct arena *a)
{
    struct notice_page *p = summary_page(v, n, opener, a);
    size_t listed_n = p->digest->listed_n;
    struct notice_alert *alerts = ARENA_ARRAY(a, struct notice_alert, listed_n);
    struct label name = {STR("alertname"), p->title};
    struct notice *ret = ARENA_NEW(a, struct notice);
    struct labels none = {.n = 0};

    for (size_t i = 0; i < listed_n; i++)
        alerts[i] = alert_of(&v[i], a);
    *ret = *recipient;
    ret->group_key = arena_fmt(a, "digest/" STR_FMT, STR_ARG(p->incident));
    ret->group_labels = with_pair(none, name, a);
    ret->common_labels = with_pair(notice_common_labels(alerts, listed_n, a), name, a);
    ret->common_annotations = with_pair(none, (struct label){STR("summary"), p->title}, a);
    ret->alerts = alerts;
    ret->alerts_n = listed_n;
    ret->truncated_alerts = p->digest->count - listed_n;
    ret->resolved = notice_event_closes(p->event);
    ret->reason = p->reason;
    ret->page = *ret_page = p;
    return ret;
}
