/* A configuration for the tests of `decide`. The policy pages the schedule `primary` and then bob,
 * and the root team's policy pages rita. Each user gets a text, a call after one minute, and
 * another text after two. Both clocks show the same time. */
#pragma once

#include "common/base/vec.h"
#include "common/core/escalation/decide/decide.h"
#include "common/core/escalation/facts/record.h"
#include "tests/lib/test.h"

#include <stdio.h>

enum { BEGAN_MS = 1000000, STEP_MS = 300000 };

struct small_team {
    struct incident_facts *facts;
    const char *primary; /* "" if no one is on call. */
    const char *removed; /* A user or receiver that is no longer configured, or NULL. */
    unsigned severity, sites;
    int64_t now_ms;
    char node[3];
};

static inline const char *team_receiver(const struct small_team *t, const char *name)
{
    return str_eq_c(str_from(t->removed), name) ? "renamed" : name;
}

static inline void team_add_user(const struct small_team *t, struct str user, struct str schedule,
                                 struct contacts *ret)
{
    if (ret->strings == NULL)
        ret->strings = arena_new(256);
    for (int n = 0; user.n > 0 && n < 3; n++)
        *VEC_PUSH(ret) = (struct contact){arena_fmt(ret->strings, STR_FMT "/%s", STR_ARG(user),
                                                    team_receiver(t, n == 1 ? "call" : "text")),
                                          user, schedule, n * MS_PER_MIN, n == 2};
}

static inline void team_add_contacts(const void *of, struct addressee who, struct contacts *ret)
{
    const struct small_team *t = of;

    if (who.kind == TO_USER || who.kind == TO_ASSIGNEE) {
        team_add_user(t, who.kind == TO_USER ? who.user : str_from(t->facts->shared.owner.user),
                      STR_EMPTY, ret);
    } else if (who.kind == TO_REQUEST && action_target(who.request) == NAMES_USER) {
        team_add_user(t, str_from(who.request->name), STR_EMPTY, ret);
    } else if (who.phase > 0 || who.step > 0) {
        team_add_user(t, who.phase > 0 ? STR("rita") : STR("bob"), STR_EMPTY, ret);
    } else {
        team_add_user(t, str_from(t->primary), STR("primary"), ret);
        *VEC_PUSH(&ret->shifts) = (struct current_shift){STR("primary"), str_from(t->primary)};
    }
}

static inline bool team_target_is(const void *of, const char *target, enum target_trait trait)
{
    const struct small_team *t = of;

    if (trait == TARGET_EXISTS)
        return t->removed == NULL || strstr(target, t->removed) == NULL;
    return trait == TARGET_IS_FIRST_RULE ? strstr(target, "text") != NULL
                                         : trait != TARGET_GETS_DIGESTS;
}

static inline bool team_user_is(const void *of, struct str user, enum user_trait trait)
{
    return (trait == USER_EXISTS || trait == USER_HAS_ACCESS) &&
           !str_eq(user, str_from(((const struct small_team *)of)->removed));
}

static inline bool team_sent_page_is(const void *of UNUSED, const struct sent_page *p UNUSED,
                                     enum sent_page_trait trait)
{
    return trait == SENT_PAGE_WANTS_RESOLVED;
}

static inline bool team_is_in_group(const void *of UNUSED,
                                    const struct incident_action *request UNUSED,
                                    struct str user UNUSED)
{
    return false;
}

static inline bool team_confirms(const void *of UNUSED)
{
    return true;
}

static inline unsigned team_severity(const void *of, unsigned at_least)
{
    return (unsigned)max_i64(((const struct small_team *)of)->severity, at_least);
}

static inline const char *team_severity_name(unsigned severity UNUSED)
{
    return "critical";
}

static inline struct decide_input team_input(const struct small_team *t)
{
    static const struct decide_lookups lookups = {
        team_add_contacts, team_target_is, team_user_is,       team_sent_page_is,
        team_is_in_group,  team_severity,  team_severity_name, team_confirms};
    static const int64_t delays_ms[] = {STEP_MS, STEP_MS};
    static const uint64_t threshold = 3;
    static struct violations violations;
    int64_t began_ms = t->facts->shared.at.step < 0 ? t->now_ms : t->facts->shared.step_wall_ms;

    return (struct decide_input){
        .facts = t->facts,
        .step_began_ms = began_ms,
        .step_known_ms = began_ms,
        .firings.is_resolved = t->facts->resolved,
        .sites = {t->sites, &threshold, 1},
        .resolve = {.at_ms = t->now_ms, .is_recent = true},
        .policies = {{2, delays_ms, .ack_timeout_ms = MS_PER_H}, {1, delays_ms, .is_root = true}},
        .urgency = {.hours_begin_ms = NOT_DUE, .finished_hours_begin_ms = NOT_DUE},
        .has_assignee = t->facts->shared.owner.user[0] != '\0',
        .reopen_window_ms = STEP_MS,
        .lookups = &lookups,
        .of = t,
        .violations = &violations,
        .now_ms = t->now_ms};
}

static inline struct now team_now(const struct small_team *t)
{
    return (struct now){.mono_ms = t->now_ms, .wall_ms = t->now_ms};
}

static inline struct small_team team_new(void)
{
    struct small_team t = {xcalloc(1, sizeof(*t.facts)), "ann", .now_ms = BEGAN_MS, .node = "g1"};

    shared_incident_init(&t.facts->shared);
    facts_set_owner(t.facts, (struct owner_change){STR("db"), STR_EMPTY, STR_EMPTY});
    return t;
}

static inline void team_clear(struct small_team *t)
{
    facts_clear(t->facts);
    free(t->facts);
}

/* Records and clears the facts, and returns whether there were any. */
static inline bool team_record(struct small_team *t, struct new_facts facts)
{
    bool any = facts.n > 0;

    VEC_EACH (&facts, const struct new_fact, fact)
        (void)facts_add(t->facts, fact, team_now(t));
    new_facts_clear(&facts);
    return any;
}

/* Applies the rules until they have nothing to add, which must happen soon. */
static inline void team_settle(struct small_team *t, unsigned rules)
{
    for (int n = 0; n < 200; n++) {
        const struct decide_input in = team_input(t);

        if (!team_record(t, decide_facts(&in, rules)))
            return;
    }
    fail_msg("%s", "the rules keep adding facts");
}

static inline void team_step(struct small_team *t)
{
    const struct decide_input in = team_input(t);
    const struct decision d = decide(&in);

    if (d.next.due_mono_ms != NOT_DUE)
        (void)team_record(t, decide_step(&in, &d.next));
}

enum page_fate { PAGE_ACCEPTED, PAGE_REJECTED, PAGE_UNDELIVERED, PAGE_BUSY };

/* Sends all pages that are owed and due. */
static inline void team_send(struct small_team *t, enum page_fate fate)
{
    VEC_EACH (&t->facts->step_pages, struct step_page, step_page) {
        const struct position *at = &t->facts->shared.at;
        struct page_outcome page = {.target = step_page->target, .reason = step_page->reason};
        char key[200];

        if (!step_page_is_pending(step_page) || step_page->due_mono_ms > t->now_ms ||
            !decide_owes_page(t->facts, &step_page->reason, false))
            continue;
        (void)snprintf(key, sizeof(key), "%u %u %u %d %s %s", at->run, at->phase, at->round,
                       at->step, step_page->target, step_page->reason.text);
        page.key = str_from(key);
        message_facts_record(
            &t->facts->messages,
            &(struct message_fact){unconst(step_page->target), .sent_wall_ms = t->now_ms});
        facts_page_tried(step_page, 1);
        facts_page_finished(step_page, fate == PAGE_REJECTED ? FAILURE_REJECTED : FAILURE_NONE);
        if (fate == PAGE_REJECTED)
            continue;
        facts_page_accepted(t->facts, &page, true);
        (void)facts_page_sent(t->facts, &(struct sent_page_fact){step_page->target, "twilio[0]", "",
                                                                 t->node, t->now_ms});
        if (fate == PAGE_UNDELIVERED ||
            (fate == PAGE_BUSY && strstr(step_page->target, "call") != NULL))
            facts_page_reported(t->facts, &page,
                                fate == PAGE_BUSY ? REPORTED_BUSY : REPORTED_UNDELIVERED,
                                team_now(t));
    }
}

static inline void team_answer(struct small_team *t, const char *user, int64_t at_ms)
{
    struct ack a = {.user = unconst(user), .at_wall_ms = at_ms, .run = t->facts->shared.at.run};

    (void)snprintf(a.id, sizeof(a.id), "%016lx", at_ms);
    if (facts_add_answer(t->facts, &a, team_now(t)))
        facts_answer_is_by_user(t->facts, ack_list_find(&t->facts->shared.acks, str_from(a.id)));
}

/* ann makes the request. `name` is a user, "primary" for the schedule, or "" for an escalation. */
static inline void team_request(struct small_team *t, enum incident_action_kind kind,
                                const char *name, unsigned number)
{
    const struct position *at = &t->facts->shared.at;
    struct incident_action d = {.by = "ann",
                                .at_wall_ms = t->now_ms,
                                .received_mono_ms = t->now_ms,
                                .at = {at->run, at->phase, at->round, at->step},
                                .n = number,
                                .outranks = kind != ACTION_RESPONDER,
                                .begins_run = kind == ACTION_REASSIGNED};

    (void)snprintf(d.id, sizeof(d.id), "%016lx", t->now_ms);
    str_copy(d.what, sizeof(d.what), str_from(action_kind_name(kind)));
    str_copy(d.target_kind, sizeof(d.target_kind),
             strcmp(name, "primary") == 0 ? STR("schedule") : STR("user"));
    str_copy(d.name, sizeof(d.name), str_from(name));
    (void)facts_add_action(t->facts, &d);
    if (kind == ACTION_REASSIGNED)
        facts_set_owner(t->facts,
                        (struct owner_change){str_from(t->facts->shared.team_name), str_from(name),
                                              str_from(d.id), t->facts->shared.owner.run});
}

static inline int team_compare_lines(const void *a, const void *b)
{
    return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

/* Lists the pages and follow-ups that are owed within `horizon_ms`, each with any wait in seconds.
 */
static inline const char *team_owed(const struct small_team *t, int64_t horizon_ms, struct arena *a)
{
    const struct decide_input in = team_input(t);
    struct str lines[INCIDENT_STEP_PAGES_MAX + SENT_PAGES_MAX], ret = STR("");
    size_t n = 0;

    VEC_EACH (&t->facts->step_pages, const struct step_page, page) {
        int64_t wait_ms = max_i64(0, page->due_mono_ms - t->now_ms);

        if (step_page_is_pending(page) && wait_ms <= horizon_ms &&
            decide_owes_page(t->facts, &page->reason, false))
            lines[n++] = arena_fmt(a, "%s %s%s%.0ld", page->target, page->reason.text,
                                   wait_ms > 0 ? " +" : "", wait_ms / MS_PER_S);
    }
    VEC_EACH (&t->facts->paged, struct sent_page *, p) {
        struct followup due = decide_followup(&in, *p);

        if (due.event != NOTICE_PAGE)
            lines[n++] = arena_fmt(a, "%s is %s", (*p)->target, notice_event_name(due.event));
    }
    qsort(lines, n, sizeof(*lines), team_compare_lines);
    for (size_t k = 0; k < n; k++)
        ret = arena_fmt(a, "%s%s%s", ret.p, k > 0 ? ", " : "", lines[k].p);
    return ret.p;
}
