#include "global/core/incidents/handover/open_incidents.h"

#include "common/base/text/short_list.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/page_text/alert_subject.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/display_name.h"
#include "global/core/config/policy_reach.h"
#include "global/core/incidents/handover/answered_alerts.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"

/* No line begins after this length, so that the list and its link fit into a text message. */
#define LIST_BYTES_MAX 1100
#define TITLE_BYTES_MAX 80
#define SUBJECT_BYTES_MAX 60
#define SITES_NAMED_MAX 2

/* ---- collecting ---- */

static bool is_more_urgent(const struct listed_incident *a, const struct listed_incident *b)
{
    if (a->severity != b->severity)
        return a->severity > b->severity;
    return a->answered != b->answered ? b->answered : a->in_outage && !b->in_outage;
}

static bool is_in_outage(const struct incident *i)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (action_is(d, ACTION_CAUSE))
            return true;
    }
    return attachment_snooze(&i->facts) != NULL;
}

void open_incidents_add(const struct global *g, struct open_incidents *o, const struct incident *i)
{
    struct listed_incident new = {i, incident_severity(g, i),
                                  incident_acked(i) || i->facts.resolved, is_in_outage(i)};
    size_t at = o->listed_n;

    o->only_team = o->n == 0 || o->only_team == i->team ? i->team : NULL;
    o->n++;
    o->unacknowledged += !new.answered;
    o->forced += i->facts.resolved;
    if (o->listed_n < HANDOVER_LISTED_MAX)
        o->listed_n++;
    for (; at > 0 && is_more_urgent(&new, &o->listed[at - 1]); at--) {
        if (at < HANDOVER_LISTED_MAX)
            o->listed[at] = o->listed[at - 1];
    }
    if (at < HANDOVER_LISTED_MAX)
        o->listed[at] = new;
}

void open_incidents_collect(const struct global *g, struct open_incidents *v, size_t n)
{
    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        /* `wakes` is not needed here, and setting it in advance skips its computation. */
        struct reach reach = {.wakes = true};

        if (i->facts.resolved && answered_alerts_age_ms(g, i) < 0)
            continue;
        reach_add_policy(&reach, i->team);
        VEC_EACH (&reach.schedules, const struct schedule *, s) {
            for (size_t k = 0; k < n; k++) {
                if (v[k].schedule == *s)
                    open_incidents_add(g, &v[k], i);
            }
        }
        reach_clear(&reach);
    }
}

/* ---- formatting ---- */

struct str open_incidents_count(const struct open_incidents *o, struct arena *a)
{
    size_t open = o->n - o->forced;
    struct buf b = BUF_EMPTY;

    if (open == 0)
        buf_add_str(&b, STR("no open incidents"));
    else
        buf_add_fmt(&b, "%zu open incident%s, %zu unacknowledged", open, open == 1 ? "" : "s",
                    o->unacknowledged);
    if (o->forced > 0)
        buf_add_fmt(&b, ", %zu resolved but still firing", o->forced);
    return buf_take(&b, a);
}

/* A resolved incident is not in the list that the message links to, so its ID is included. */
static void add_state(const struct global *g, struct buf *b, const struct incident *i)
{
    int64_t hours = answered_alerts_age_ms(g, i) / MS_PER_H;
    const struct incident_action *attachment = attachment_of(&i->facts);
    struct str by = i->facts.resolved    ? str_from(i->forced_by)
                    : !incident_acked(i) ? STR_EMPTY
                    : attachment != NULL ? str_from(attachment->by)
                                         : ack_last_user(i);

    if (i->facts.resolved)
        buf_add_fmt(b, "incident %.8s resolved manually", i->id);
    else if (attachment != NULL && incident_acked(i))
        buf_add_fmt(b, "attached to %s", attachment->text);
    else if (incident_acked(i) && ack_announced_snooze(i) != NULL)
        buf_add_str(b, STR("snoozed"));
    else
        buf_add_str(b, str_from(incident_state(i)));
    if (by.n > 0)
        buf_add_fmt(b, " by " STR_FMT, STR_ARG(user_display_name(node_config(g), by)));
    if (attachment != NULL && !i->facts.resolved && !incident_acked(i))
        buf_add_fmt(b, ", partly attached to %s", attachment->text);
    if (hours > 0) {
        buf_add_str(b, STR(", firing for "));
        duration_add(b, hours * MS_PER_H);
    }
}

static void add_shortened(struct buf *b, struct str text, size_t bytes_max)
{
    size_t kept = utf8_truncated_length(text, bytes_max);

    buf_add_fmt(b, STR_FMT "%s", STR_ARG(str_sub(text, 0, kept)), kept < text.n ? "..." : "");
}

/* Adds a text such as "DiskFull at ams1, fra1: db1, db2", about the alerts that are firing. */
static void add_problem(const struct global *g, struct buf *b, const struct incident *i)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(4));
    const struct notice_page page = {.event = NOTICE_PAGE, .reason = STR_EMPTY};
    const struct message_subject s = message_subject_of(g, i, &page, a);
    struct str title = incident_shown_title(i, a);
    struct str subject = s.named.n > 0 ? alerts_subject(a, listed_reports_copy(&s.named, a),
                                                        s.named.n, s.named.total, title)
                                       : STR_EMPTY;
    struct short_list sites = {.out = b, .max = SITES_NAMED_MAX, .opening = " at "};

    add_shortened(b, title, TITLE_BYTES_MAX);
    for (size_t k = 0; k < s.sites_n; k++)
        short_list_add(&sites, s.sites[k]);
    short_list_end(&sites);
    if (subject.n > 0) {
        buf_add_str(b, STR(": "));
        add_shortened(b, subject, SUBJECT_BYTES_MAX);
    }
}

static void add_line(const struct global *g, struct buf *b, size_t number,
                     const struct listed_incident *l)
{
    buf_add_fmt(b, "%zu. ", number);
    add_problem(g, b, l->incident);
    buf_add_str(b, STR(" ("));
    if (incident_suppressed(g, l->incident))
        buf_add_str(b, STR("suppressed, "));
    else if (l->severity != SEVERITY_NONE)
        buf_add_fmt(b, "%s, ", severity_name(l->severity));
    add_state(g, b, l->incident);
    buf_add_fmt(b, ", team " STR_FMT ")\n", STR_ARG(l->incident->team->name));
}

struct str open_incidents_url(const struct global *g, const struct open_incidents *o,
                              struct arena *a)
{
    struct str team = o->only_team != NULL ? o->only_team->name : STR_EMPTY;

    return arena_fmt(a, STR_FMT "/#/incidents%s" STR_FMT, STR_ARG(link_base(g)),
                     team.n > 0 ? "?team=" : "", STR_ARG(team));
}

struct str open_incidents_text(const struct global *g, const struct open_incidents *o,
                               struct arena *a)
{
    struct buf b = BUF_EMPTY;
    size_t shown = 0;

    if (o->n == 0)
        buf_add_str(&b, STR("The teams that use this schedule have no open incidents.\n"));
    for (; shown < o->listed_n && b.n < LIST_BYTES_MAX; shown++)
        add_line(g, &b, shown + 1, &o->listed[shown]);
    if (o->n > shown)
        buf_add_fmt(&b, "... and %zu more\n", o->n - shown);
    buf_add_str(&b, open_incidents_url(g, o, a));
    return buf_take(&b, a);
}
