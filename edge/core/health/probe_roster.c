#include "edge/core/health/probe_roster.h"

#include "common/base/vec.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/monitoring/findings.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/roster/recipients.h"
#include "edge/core/standby/roster/stored_roster.h"
#include "edge/core/standby/standby_internal.h"

#define CHECK_SENDING "Check that \"rosters\" in global.yml lists the site."

static void check_age(const struct edge *e, const char *node, struct now now, struct findings *f)
{
    const char *age = findings_duration(f->arena, edge_roster_age_ms(e, now));
    int64_t length_ms = edge_roster(e)->until_wall_ms - edge_modules(e)->roster->sent_wall_ms;

    if (edge_roster_state(e, now) == ROSTER_EXPIRED)
        findings_add(f, CHECK_STANDBY, CHECK_WARNING, CHECK_SENDING,
                     "The roster of %s is %s old and has expired, so standby would page the last "
                     "shifts in it.",
                     node, age);
    else if (edge_roster_state(e, now) == ROSTER_OUTDATED)
        findings_add(f, CHECK_STANDBY, CHECK_WARNING, CHECK_SENDING,
                     "The roster of %s is %s old, so standby may page the wrong people.", node,
                     age);
    else if (length_ms < ROSTER_DAYS * MS_PER_DAY)
        findings_add(f, CHECK_STANDBY, CHECK_WARNING, "Simplify the schedules in the roster.",
                     "The roster of %s covers only %s, because a schedule changes too often.", node,
                     findings_duration(f->arena, length_ms));
}

static void check_contacts(const struct roster *r, const struct roster_target *t, size_t step,
                           struct str user, struct findings *f)
{
    const struct roster_user *u = roster_find_user(r, user);
    struct str key = u != NULL ? roster_target_missing_contact(t, &u->user) : STR_EMPTY;

    if (key.n > 0)
        findings_add(f, CHECK_STANDBY, CHECK_WARNING,
                     "Add the contact to the user, and list its key under \"rosters\" in "
                     "global.yml.",
                     "Standby step %zu of site %s cannot page %s, because the contact \"%s\" is "
                     "missing.",
                     step, r->site.p, user.p, key.p);
    for (size_t n = 0; u != NULL && n < t->receiver->n; n++) {
        const struct receiver_integration *to = &t->receiver->v[n];
        const char *error = sms_gateway_contact_error(sms_gateway_of(to->integration, to->config),
                                                      &u->user, f->arena);

        if (error != NULL)
            findings_add(f, CHECK_STANDBY, CHECK_WARNING, "Correct the user's contact.",
                         "Standby step %zu of site %s cannot recognize replies from %s, because "
                         "the phone number %s.",
                         step, r->site.p, user.p, error);
    }
}

/* The findings name the site instead of the edge, so that those of its edges are merged. */
static void check_target(const struct roster *r, const struct roster_target *t, size_t step,
                         struct now now, struct findings *f)
{
    const struct roster_schedule *s = roster_find_schedule(r, t->schedule);
    const struct roster_user *u = roster_find_user(r, t->user);

    if (s == NULL && (u == NULL || !u->is_listed))
        findings_add(f, CHECK_STANDBY, CHECK_WARNING,
                     "Check that the name exists and is listed for the site under \"rosters\" in "
                     "global.yml, or correct the step.",
                     "Standby step %zu of site %s names the %s %s, but the roster does not list "
                     "that name.",
                     step, r->site.p, t->user.n > 0 ? "user" : "schedule",
                     t->user.n > 0 ? t->user.p : t->schedule.p);
    check_contacts(r, t, step, t->user, f);
    for (size_t n = 0; s != NULL && n < s->shifts.n; n++) {
        bool has_ended = n + 1 < s->shifts.n && s->shifts.v[n + 1].from_wall_ms <= now.wall_ms;

        for (size_t k = 0; !has_ended && k < s->shifts.v[n].users_n; k++)
            check_contacts(r, t, step, s->shifts.v[n].users[k], f);
    }
}

void probe_check_roster(const struct edge *e, const char *node, struct now now, struct findings *f)
{
    const struct federation_config *c = edge_config(e)->federation;

    if (!c->standby.needs_roster)
        return;
    if (edge_roster(e) == NULL) {
        findings_add(f, CHECK_STANDBY, CHECK_WARNING, CHECK_SENDING,
                     "There is no roster on %s, so standby would page only its fixed recipients.",
                     node);
        return;
    }
    check_age(e, node, now, f);
    for (size_t n = 0; n < c->standby.steps_n; n++) {
        const struct standby_recipients all = standby_recipients_of(e, n, now.wall_ms, f->arena);

        VEC_EACH (&c->standby.steps[n].roster, const struct roster_target, t)
            check_target(edge_roster(e), t, n + 1, now, f);
        VEC_EACH (&all, const struct standby_recipient, to) {
            if (to->person != NULL)
                findings_try_page(f, CHECK_STANDBY, node, &edge_standby(e)->pages, to->receiver,
                                  to->person, c->site, now);
        }
    }
}
