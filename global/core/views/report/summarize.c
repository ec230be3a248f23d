#include "global/core/views/report/summarize.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/incidents/paging/page_remarks.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline_mirror.h"
#include "global/core/incidents/standby/ack_scope.h"

const struct global *global_of_engine(const struct engine *e)
{
    return (const void *)e; /* The engine is the first member of struct global. */
}

struct str incident_of_row(const struct global *g, const struct row_op *row)
{
    struct str id = STR_EMPTY;

    if (row->kind == GLOBAL_ROW_INCIDENT)
        return row->key;
    /* The key of a mirror that belongs to an incident ends with the incident's ID. */
    if (row->kind == GLOBAL_ROW_MIRROR && !row->remove && row->key.n > INCIDENT_ID_N)
        id = str_sub(row->key, row->key.n - INCIDENT_ID_N, row->key.n);
    return id.n > 0 && incident_exists(g, id) ? id : STR_EMPTY;
}

static bool is_replicated(const struct incident *i)
{
    if (i->system != NULL && system_alert_local(i->system))
        return false;
    return i->facts.shared.at.step >= 0 || i->facts.shared.at.run > 0 ||
           i->facts.shared.acks.n > 0 || i->facts.shared.forced || i->facts.shared.owner.n > 0 ||
           i->known_as.n > 0 || system_alert_is_manual(i->system);
}

static bool is_a(const struct gathered_entry *e, const char *what)
{
    return str_eq_c(e->event.what, what);
}

/* ---- pages ---- */

/* Every node records each page of an edge on standby, under the page's ID. Any other page is
 * recorded only by its sender, but other nodes keep copies if the sender loses its database. */
static int cmp_identity(const struct gathered_entry *a, const struct gathered_entry *b)
{
    int c = str_cmp(a->event.id, b->event.id);

    if (c != 0 || a->event.id.n > 0)
        return c;
    if (a->order_ms != b->order_ms)
        return a->order_ms < b->order_ms ? -1 : 1;
    return str_cmp(a->node, b->node);
}

static int by_identity(const void *pa, const void *pb)
{
    const struct gathered_entry *a = pa, *b = pb;
    int c = cmp_identity(a, b);

    return c != 0 ? c
                  : (a->event.at_wall_ms > b->event.at_wall_ms) -
                        (a->event.at_wall_ms < b->event.at_wall_ms);
}

static int by_time(const void *pa, const void *pb)
{
    const struct summary_page *a = pa, *b = pb;

    if (a->wall_ms != b->wall_ms)
        return a->wall_ms < b->wall_ms ? -1 : 1;
    return str_cmp(a->target, b->target);
}

#define UNLISTED_PAGES_MAX 10000

static unsigned flags_of(const struct timeline_event *e)
{
    return (str_contains(e->text, STR(PAGE_REMARK_LOW_URGENCY)) ? SUMMARY_PAGE_LOW_URGENCY : 0) |
           (str_contains(e->text, STR(PAGE_REMARK_CONTINUES)) ? SUMMARY_PAGE_CONTINUES : 0) |
           (str_starts(e->text, STR(PAGE_REMARK_STANDBY)) ? SUMMARY_PAGE_STANDBY : 0);
}

static uint64_t digest_of(const struct timeline_event *e)
{
    uint64_t id = 0;

    return str_to_hex_u64(entry_field(e->text, STR(", in digest ")), &id) ? id : 0;
}

static struct str target_of(const struct timeline_event *e, struct arena *a)
{
    const char *remark;

    if (!str_starts(e->text, STR(PAGE_REMARK_STANDBY)))
        return e->who;
    remark = strstr(e->text.p, PAGE_REMARK_USER); /* The text of an entry is NUL-terminated. */
    return arena_fmt(a, "%s/" STR_FMT, remark != NULL ? remark + strlen(PAGE_REMARK_USER) : "",
                     STR_ARG(e->who));
}

/* Returns the number of standby pages that the entry stands for, apart from its own. */
static size_t unlisted_pages(const struct gathered_entry *e)
{
    const char *remark = is_a(e, "paged") && e->event.text.n > 0
                             ? strstr(e->event.text.p, PAGE_REMARK_EARLIER)
                             : NULL;
    uint64_t n = 0;

    if (remark == NULL)
        return 0;
    remark += strlen(PAGE_REMARK_EARLIER);
    return str_to_u64((struct str){remark, strcspn(remark, ",")}, &n) && n <= UNLISTED_PAGES_MAX
               ? n
               : 0;
}

/* Standby repeats its steps, so the unlisted pages are spread evenly since the receiver's previous
 * entry. Call it right after adding the page for `e`. */
static void add_unlisted_pages(const struct gathered_entries *all, const struct gathered_entry *e,
                               struct incident_summary *s)
{
    struct summary_page page = s->pages[s->pages_n - 1];
    int64_t n = (int64_t)unlisted_pages(e), gap_ms = TIME_NEVER;

    if (n == 0)
        return;
    VEC_EACH (all, const struct gathered_entry, other) {
        if (other->event.at_wall_ms < page.wall_ms && str_eq(other->event.who, e->event.who))
            gap_ms = min_i64(gap_ms, page.wall_ms - other->event.at_wall_ms);
    }
    for (int64_t k = 0; k < n; k++) {
        page.wall_ms -= gap_ms != TIME_NEVER ? gap_ms / (n + 1) : 0;
        s->pages[s->pages_n++] = page;
    }
}

static void add_pages(struct gathered_entries *all, struct arena *a, struct incident_summary *s)
{
    const struct gathered_entry *last = NULL;
    size_t n = all->n;

    VEC_EACH (all, const struct gathered_entry, e)
        n += unlisted_pages(e);
    if (all->n > 0)
        qsort(all->v, all->n, sizeof(*all->v), by_identity);
    s->pages = ARENA_ARRAY(a, struct summary_page, n);
    VEC_EACH (all, const struct gathered_entry, e) {
        if (!is_a(e, "paged") || (last != NULL && cmp_identity(last, e) == 0))
            continue;
        s->pages[s->pages_n++] = (struct summary_page){.wall_ms = e->event.at_wall_ms,
                                                       .target = target_of(&e->event, a),
                                                       .flags = flags_of(&e->event),
                                                       .digest_id = digest_of(&e->event)};
        add_unlisted_pages(all, e, s);
        last = e;
    }
    qsort(s->pages, s->pages_n, sizeof(*s->pages), by_time);
}

/* Edges do not record the urgency of a page. If no page is marked, the urgency
 * of the last step therefore applies to all of them. */
static void set_urgency(const struct incident *i, struct incident_summary *s)
{
    size_t low = 0;

    for (size_t n = 0; n < s->pages_n; n++)
        low += (s->pages[n].flags & SUMMARY_PAGE_LOW_URGENCY) != 0;
    s->low_urgency = low > 0 ? low == s->pages_n : i->facts.shared.low_urgency_step;
    for (size_t n = 0; n < s->pages_n && s->low_urgency; n++)
        s->pages[n].flags |= SUMMARY_PAGE_LOW_URGENCY;
}

/* ---- state ---- */

static bool has_escalated(const struct incident *i, const struct gathered_entries *all)
{
    struct str first_step = STR_EMPTY;

    VEC_EACH (all, const struct gathered_entry, e) {
        struct str text = e->event.text;

        if (is_a(e, "paged") && str_starts(text, STR(PAGE_REMARK_STANDBY)) &&
            !str_starts(text, STR(PAGE_REMARK_STANDBY "1,")))
            return true;
        if (!is_a(e, "step"))
            continue;
        if (first_step.n > 0 && !str_eq(first_step, text))
            return true;
        first_step = text;
    }
    return i->facts.shared.at.phase > 0;
}

static void keep_first_ack(struct incident_summary *s, struct str user, int64_t wall_ms)
{
    if (s->acknowledged_wall_ms == 0 || wall_ms < s->acknowledged_wall_ms ||
        (wall_ms == s->acknowledged_wall_ms && str_cmp(user, s->acknowledged_by) < 0)) {
        s->acknowledged_wall_ms = wall_ms;
        s->acknowledged_by = user;
    }
}

/* The timeline takes precedence, because the list lacks the acknowledgements that an edge accepted
 * for an incident that resolved on standby. */
static void set_acknowledged(const struct incident *i, const struct gathered_entries *all,
                             struct incident_summary *s)
{
    VEC_EACH (all, const struct gathered_entry, e) {
        if (is_a(e, "acknowledged"))
            keep_first_ack(s, e->event.who, e->event.at_wall_ms);
    }
    if (s->acknowledged_wall_ms != 0)
        return;
    VEC_EACH (&i->facts.shared.acks, const struct ack, k) {
        if (!standby_ack_was_ignored(i, k))
            keep_first_ack(s, str_from(k->user), k->at_wall_ms);
    }
}

/* Each node records when it saw the incident resolve. The earliest of those times after the last
 * reopening counts. */
static int64_t resolved_at(const struct incident *i, const struct gathered_entries *all)
{
    int64_t reopened_ms = 0, first_ms = INT64_MAX;

    VEC_EACH (all, const struct gathered_entry, e) {
        if (is_a(e, "reopened"))
            reopened_ms = max_i64(reopened_ms, e->order_ms);
    }
    VEC_EACH (all, const struct gathered_entry, e) {
        if ((is_a(e, "resolved") || is_a(e, "superseded")) && e->order_ms > reopened_ms)
            first_ms = min_i64(first_ms, e->event.at_wall_ms);
    }
    return i->recovered || first_ms == INT64_MAX ? min_i64(first_ms, i->resolved_wall_ms)
                                                 : first_ms;
}

/* ---- flaps ---- */

static int by_node(const void *pa, const void *pb)
{
    const struct gathered_entry *a = pa, *b = pb;
    int c = str_cmp(a->node, b->node);

    return c != 0 ? c : by_identity(a, b);
}

/* Every node records each reopening that it sees, so only the node that saw the most counts. */
static void add_flaps(struct gathered_entries *all, struct arena *a, struct incident_summary *s)
{
    int64_t *times = ARENA_ARRAY(a, int64_t, all->n);
    const struct gathered_entry *last = NULL;
    size_t n = 0, node_start = 0;

    if (all->n > 0)
        qsort(all->v, all->n, sizeof(*all->v), by_node);
    VEC_EACH (all, const struct gathered_entry, e) {
        if (!is_a(e, "reopened") || (last != NULL && by_node(last, e) == 0))
            continue;
        if (last != NULL && !str_eq(last->node, e->node))
            node_start = n;
        times[n++] = e->event.at_wall_ms;
        if (n - node_start > s->reopened_n) {
            s->reopened_wall_ms = times + node_start;
            s->reopened_n = n - node_start;
        }
        last = e;
    }
}

bool incident_summarize(const struct global *g, const struct incident *i, struct arena *a,
                        struct incident_summary *ret)
{
    struct gathered_entries all = {0};

    if (!is_replicated(i))
        return false;
    timeline_gather(g, i, a, &all);
    *ret =
        (struct incident_summary){.id = incident_id(i),
                                  .team = str_from(i->facts.shared.team_name),
                                  .title = str_from(i->title),
                                  .opened_wall_ms = i->opened_wall_ms,
                                  .resolved_wall_ms = i->facts.resolved ? resolved_at(i, &all) : 0,
                                  .escalated = has_escalated(i, &all),
                                  .truncated = all.left_out > 0};
    VEC_EACH (&all, const struct gathered_entry, e)
        ret->attached |= is_a(e, "attached");
    set_acknowledged(i, &all, ret);
    add_pages(&all, a, ret);
    set_urgency(i, ret);
    add_flaps(&all, a, ret);
    VEC_CLEAR(&all);
    return true;
}
