#include "global/core/incidents/standby/team_notices.h"

#include "common/base/arrays.h"
#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/config/logins.h"
#include "global/core/config/policy_reach.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/message_subject.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/timeline_mirror.h"
#include "global/core/incidents/standby/ack_scope.h"
#include "global/core/incidents/standby/journal.h"
#include "global/core/incidents/standby/resume_after_standby.h"
#include "global/core/oncall/user_notices.h"

#define LISTED_MAX 10

struct item {
    struct incident *incident;
    const struct standby_ack *ack;
};

struct items {
    struct item *v;
    size_t n, cap;
};

/* ---- finding the incidents ---- */

static struct str entry_key(const struct standby_ack *ack, struct arena *a)
{
    return arena_fmt(a, "outside/%s", ack->id);
}

static bool was_announced(const struct global *g, struct item item, struct arena *a)
{
    struct str key = entry_key(item.ack, a);
    struct gathered_entries entries = {0};
    bool found = false;

    timeline_gather(g, item.incident, a, &entries);
    VEC_EACH (&entries, const struct gathered_entry, e)
        found |= str_eq(e->event.key, key);
    VEC_CLEAR(&entries);
    return found;
}

/* A team need not list its members, so the users of its first step also belong to it. */
static bool is_in_team(const struct global *g, const struct team *team, struct str user,
                       struct arena *a)
{
    const struct planned_pages first = targets_plan_first(g, team, a);

    VEC_EACH (&first, const struct planned_page, p) {
        if (user.n > 0 && str_eq(p->user, user))
            return true;
    }
    return standby_user_is_member(g, team, user, a);
}

static bool needs_notice(const struct global *g, struct item item)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct str user = login_owner(node_config(g), str_from(item.ack->by), scratch);

    return !is_in_team(g, item.incident->team, user, scratch) && !was_announced(g, item, scratch);
}

static void add_report(struct items *all, const struct report *report, struct arena *a)
{
    const struct standby_report *d;
    const struct ack *ack;

    if (report->incident == NULL || report->incident->facts.resolved ||
        !incident_has_ack(report->incident))
        return;
    d = standby_report_of(report);
    ack = d != NULL ? ack_find(report->incident, str_from(d->r.ack.id)) : NULL;
    if (ack != NULL && !ack->revoked && standby_ack_is_from_edge(d))
        *ARENA_PUSH(a, all) = (struct item){report->incident, &d->r.ack};
}

static int compare_items(const void *left, const void *right)
{
    const struct item *a = left, *b = right;
    int order = str_cmp(a->incident->team->name, b->incident->team->name);

    if (order == 0)
        order = strcmp(a->incident->id, b->incident->id);
    return order != 0 ? order : str_cmp(str_from(a->ack->id), str_from(b->ack->id));
}

/* Returns the acknowledgements that need a notice, sorted by team. */
static struct items find_items(const struct global *g, const struct site *site, struct arena *a)
{
    struct items all = {0}, ret = {0};
    const struct stream *s;
    const struct report *report;

    TAILQ_FOREACH (s, &site->streams, site_link) {
        TAILQ_FOREACH (report, &s->reports, stream_link)
            add_report(&all, report, a);
    }
    if (all.n > 1)
        qsort(all.v, all.n, sizeof(*all.v), compare_items);
    for (size_t n = 0; n < all.n; n++) {
        bool is_repeated = n > 0 && compare_items(&all.v[n - 1], &all.v[n]) == 0;

        if (!is_repeated && needs_notice(g, all.v[n]))
            *ARENA_PUSH(a, &ret) = all.v[n];
    }
    return ret;
}

/* ---- sending ---- */

/* It names an incident, because some chat services show only this line. */
static struct str headline(const struct site *site, struct items items, struct arena *a)
{
    struct str title = incident_shown_title(items.v[0].incident, a);

    return arena_fmt(a, "Acknowledged on standby at %s: " STR_FMT " (by %s)%s", site->name,
                     STR_ARG(title), items.v[0].ack->by, short_list_suffix(a, items.n, 1));
}

static struct str summary(const struct site *site, struct items items, struct arena *a)
{
    struct buf b = BUF_EMPTY;
    struct short_list list = {.out = &b, .max = LISTED_MAX};

    buf_add_fmt(&b,
                "While site %s was disconnected, someone outside team " STR_FMT " acknowledged ",
                site->name, STR_ARG(items.v[0].incident->team->name));
    for (size_t n = 0; n < items.n; n++) {
        if (!short_list_next(&list))
            continue;
        struct str title = incident_shown_title(items.v[n].incident, a);

        buf_add_fmt(&b, STR_FMT " (%.8s, by %s)", STR_ARG(title), items.v[n].incident->id,
                    items.v[n].ack->by);
    }
    short_list_end(&list);
    buf_add_fmt(&b, ". %s still open, so check whether your team needs to take over.",
                items.n == 1 ? "The incident is" : "The incidents are");
    return buf_take(&b, a);
}

struct names {
    struct str *v;
    size_t n, cap;
};

static void send_to_user(struct global *g, const struct user_notice_content *notice,
                         struct str name, struct names *done, struct out *out)
{
    const struct person *p = global_config_find_user(node_config(g), name);

    if (p == NULL || str_is_among(name, done->v, done->n))
        return;
    *ARENA_PUSH(out_arena(out), done) = name;
    user_notice_send(g, notice, p, out);
}

/* The notice goes to the first step, or else to the members. Returns whether it has recipients. */
static bool send_to_team(struct global *g, const struct user_notice_content *notice,
                         const struct team *team, struct out *out)
{
    const struct planned_pages first = targets_plan_first(g, team, out_arena(out));
    size_t before = user_notices_pending(g);
    struct names done = {0};

    VEC_EACH (&first, const struct planned_page, p) {
        const struct receiver *r = target_receiver(node_config(g), p->receiver, NULL);

        if (p->user.n > 0)
            send_to_user(g, notice, p->user, &done, out);
        else if (r != NULL && !receiver_wakes(r)) /* A shared pager would treat it as a page. */
            user_notice_send_shared(g, notice, r, out);
    }
    if (user_notices_pending(g) > before)
        return true;
    VEC_EACH (&team->members, const struct str, login)
        send_to_user(g, notice, login_holder(node_config(g), *login, out_arena(out)), &done, out);
    return user_notices_pending(g) > before;
}

static void notify_team(struct global *g, const struct site *site, struct items items,
                        struct out *out)
{
    struct arena *a = out_arena(out);
    const struct incident *first = items.v[0].incident;
    const struct user_notice_content notice = {
        .about = first->team->name,
        .about_label = "team",
        .reason = USER_NOTICE_STANDBY,
        .title = headline(site, items, a),
        .summary = summary(site, items, a),
        .url = link_url(g, "incidents", incident_id(first), NULL, false, a)};

    if (!send_to_team(g, &notice, first->team, out))
        return;
    VEC_EACH (&items, const struct item, item) {
        incident_add_entry_once(g, item->incident, out, "standby acknowledgement",
                                str_from(item->ack->by),
                                STR("the team gets a notice because this user is not a member"),
                                entry_key(item->ack, a));
        incident_changed(g, item->incident);
    }
}

void standby_notify_teams(struct global *g, const struct stream *s, struct out *out)
{
    struct site *site = s->site;
    struct items all;

    if (!site->has_new_acks || !site->duty)
        return;
    /* Further incidents may still arrive, and they belong in the same notice. */
    if (!stream_is_fully_received(s) || site->timeline_due_mono_ms != 0)
        return;
    site->has_new_acks = false;
    all = find_items(g, site, out_arena(out));
    for (size_t from = 0, to = 0; from < all.n; from = to) {
        while (to < all.n && all.v[to].incident->team == all.v[from].incident->team)
            to++;
        notify_team(g, site, (struct items){.v = all.v + from, .n = to - from}, out);
    }
}
