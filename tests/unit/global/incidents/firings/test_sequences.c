/* Checks rules M1 to M4 on one node for every short sequence of events on two alerts. */
#include "tests/unit/global/incident_world.h"

#include "common/base/poison.h"

#define CONFIG \
    "reopen_window: 92s\n" \
    "receivers:\n" \
    "- {name: primary, webhook_configs: [{url: 'http://primary/'}]}\n" \
    "- {name: backup, webhook_configs: [{url: 'http://backup/'}]}\n" \
    "escalation_policies:\n" \
    "- {name: p, on_exhausted: stop, steps: [{notify: [{receiver: primary}], delay: 40s},\n" \
    "   {notify: [{receiver: backup}], delay: 40s}]}\n" \
    "teams: [{name: root, escalation_policy: p}]\n"

enum { TICK_S = 10, NOTIFIED_S = 15, DELAY_S = 40, WINDOW_S = 92, SETTLE_S = 700, ALERTS = 2 };

/* a and b: the alert fires or resolves. k: a user acknowledges. s and l: a short or long wait. */
static const char events[] = "abksl";

struct alert_model {
    bool is_firing, has_firing, is_named, is_covered; /* A firing also exists during its gaps. */
    int resolved_s;
    int fired_s; /* When the episode began, or 0 once a step has named it. */
    uint64_t episode;
    int64_t starts_wall_ms;
};

struct model {
    struct world w;
    const char *sequence;
    struct alert_model alerts[ALERTS];
    uint64_t seq;
    size_t judged;
    int now_s, resolved_s;
    int ack_ends_s; /* R6, or 0. */
    int primary_s;  /* When the current run paged the primary, or 0 if the backup is not next. */
    bool is_flapping, has_ack, may_restart;
    bool owes_primary; /* The page to the backup was only about unnamed firings. */
};

static void require(const struct model *m, bool condition, const char *rule)
{
    if (!condition)
        fail_msg("the sequence %s breaks this rule at %d s: %s", m->sequence, m->now_s, rule);
}

static bool is_open(const struct model *m)
{
    return m->alerts[0].is_firing || m->alerts[1].is_firing;
}

static bool have_firings_ended(const struct model *m)
{
    return !is_open(m) && m->now_s - m->resolved_s >= (m->is_flapping ? WINDOW_S : NOTIFIED_S);
}

static bool has_relapsed(const struct model *m, const struct alert_model *a)
{
    return a->is_firing && a->fired_s > 0 && m->now_s - a->fired_s >= WINDOW_S;
}

static void judge_page(struct model *m, bool is_for_backup)
{
    bool has_uncovered = false, has_unnamed = false, has_named = false, is_all_new = true;

    if (m->owes_primary && !is_for_backup) {
        m->owes_primary = false;
        return;
    }
    for (struct alert_model *a = m->alerts; a < m->alerts + ALERTS; a++) {
        has_uncovered |= a->is_firing && !a->is_covered;
        is_all_new &= !a->is_firing || a->is_covered || !a->is_named;
        /* M2: after a finished run, a firing that returns and lasts is new. */
        a->is_named &= !has_relapsed(m, a);
        has_unnamed |= a->is_firing && !a->is_covered && !a->is_named;
        has_named |= a->is_firing && !a->is_covered && a->is_named;
        a->fired_s = 0;
        a->is_named |= a->is_firing;
    }
    require(m, has_uncovered, "M3, a page needs an unanswered alert");
    if (is_for_backup)
        require(m, m->primary_s > 0 && m->now_s - m->primary_s >= DELAY_S,
                "M4, the backup follows the primary of the same run");
    else
        require(m, has_unnamed || m->may_restart, "M4, a run needs a cause");
    /* M2: a run that has only unnamed firings pages the primary, and keeps its place. */
    if (!is_for_backup && m->primary_s > 0 && !has_named && !m->may_restart)
        return;
    m->primary_s = is_for_backup ? 0 : m->now_s;
    m->owes_primary = is_for_backup && is_all_new;
    m->may_restart = false;
}

static void judge_messages(struct model *m)
{
    deliver_all(&m->w);
    for (; m->judged < m->w.sent.n; m->judged++) {
        const char *body = m->w.sent.v[m->judged].body;

        if (strstr(body, "\"event\":\"page\"") != NULL)
            judge_page(m, strstr(body, "\"target\":\"backup\"") != NULL);
        if (strstr(body, "\"event\":\"resolved\"") != NULL)
            require(m, have_firings_ended(m), "M1, the resolved notification ends the firings");
    }
    require(m, !m->owes_primary, "M2, a step about only unnamed firings also pages the primary");
}

static void pass(struct model *m, int seconds)
{
    for (; seconds > 0; seconds -= TICK_S) {
        m->now_s += TICK_S;
        bool ack_ends = have_firings_ended(m) || (m->ack_ends_s > 0 && m->now_s >= m->ack_ends_s);

        for (struct alert_model *a = m->alerts; a < m->alerts + ALERTS; a++) {
            a->has_firing &=
                a->is_firing || (m->now_s - a->resolved_s < WINDOW_S && !have_firings_ended(m));
            a->is_named &= a->has_firing;
            a->is_covered &= a->has_firing && !ack_ends;
        }
        m->may_restart |= ack_ends;
        m->has_ack &= !ack_ends;
        m->ack_ends_s = ack_ends ? 0 : m->ack_ends_s;
        advance_with_duty(&m->w, fra_e1, UUID_A, TICK_S * MS_PER_S);
        judge_messages(m);
    }
}

static void send_row(struct model *m, struct alert_model *a)
{
    int64_t now_ms = m->w.now.wall_ms;
    char row[512];

    m->seq++;
    a->episode = a->is_firing ? m->seq : a->episode;
    a->starts_wall_ms = a->is_firing ? now_ms : a->starts_wall_ms;
    (void)snprintf(row, sizeof(row),
                   "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016x\",\"episode\":%lu,%s,"
                   "\"labels\":{\"alertname\":\"A\",\"severity\":\"critical\"},"
                   "\"starts_at_ms\":%ld,\"first_seen_ms\":%ld,\"ends_at_ms\":%ld,\"age_ms\":%ld}",
                   m->seq, (unsigned)(a - m->alerts + 1), a->episode,
                   a->is_firing ? "\"state\":\"firing\",\"reason\":\"open\",\"transitions\":1"
                                : "\"state\":\"resolved\",\"reason\":\"explicit\","
                                  "\"transitions\":2,\"resolved_age_ms\":0",
                   a->starts_wall_ms, a->starts_wall_ms, a->is_firing ? 0 : now_ms,
                   now_ms - a->starts_wall_ms);
    (void)world_batch(&m->w, fra_e1, UUID_A, 1, "backlog", false, m->seq, m->seq, row, "");
}

static void toggle(struct model *m, struct alert_model *a)
{
    bool begins_run = have_firings_ended(m), was_open = is_open(m);

    if (begins_run)
        m->is_flapping = m->now_s - m->resolved_s < WINDOW_S;
    a->is_firing = !a->is_firing;
    a->has_firing = true;
    a->fired_s = m->now_s;
    a->resolved_s = m->resolved_s = m->now_s;
    if (!was_open || !is_open(m))
        m->ack_ends_s = m->has_ack && is_open(m) ? m->now_s + WINDOW_S : 0;
    send_row(m, a);
    judge_messages(m);
    require(m, !begins_run || m->primary_s == m->now_s,
            "M2, a firing without a run pages the primary");
}

static void acknowledge(struct model *m)
{
    int status = world_status(&m->w, incident_request(&m->w, newest(&m->w), "ack", ""));

    require(m, status == (have_firings_ended(m) ? 409 : 200), "M3, an answer during a gap counts");
    for (struct alert_model *a = m->alerts; a < m->alerts + ALERTS; a++)
        a->is_covered = a->has_firing;
    m->has_ack = status == 200;
    m->ack_ends_s = m->primary_s = 0;
}

static bool is_page_owed(const struct model *m)
{
    for (const struct alert_model *a = m->alerts; a < m->alerts + ALERTS; a++) {
        if (a->is_firing && !a->is_covered &&
            (!a->is_named || has_relapsed(m, a) || m->primary_s > 0))
            return true;
    }
    return false;
}

static void check_sequence(const char *sequence)
{
    struct model m = {.sequence = sequence, .now_s = WINDOW_S};

    world_init_config(&m.w, "g1", CONFIG);
    grant(&m.w, fra_e1, UUID_A);
    for (const char *event = sequence; *event != '\0'; event++) {
        if (*event == 'k')
            acknowledge(&m);
        else if (*event == 'a' || *event == 'b')
            toggle(&m, &m.alerts[*event - 'a']);
        pass(&m, *event == 'l' ? WINDOW_S : *event == 's' ? 3 * TICK_S : TICK_S);
    }
    pass(&m, WINDOW_S);
    for (int s = 0; s < SETTLE_S && is_page_owed(&m); s += TICK_S)
        pass(&m, TICK_S);
    require(&m, !is_page_owed(&m), "M2, a lasting firing is named, and its run reaches the backup");
    world_clear(&m.w);
}

/* The first alert fires, and 5 events follow (3,125 sequences). There is one more event with
 * --long, and one less with sanitizers. */
static void every_short_sequence_follows_the_rules(void **state UNUSED)
{
    size_t depth = 5 + str_eq_c(str_from(getenv("TOCSIN_LONG")), "1") - POISONS;
    size_t kinds = strlen(events);

    for (size_t number = 0;; number++) {
        char sequence[16] = "a";
        size_t rest = number;

        for (size_t n = 1; n <= depth; n++, rest /= kinds)
            sequence[n] = events[rest % kinds];
        if (rest > 0)
            return;
        check_sequence(sequence);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_short_sequence_follows_the_rules)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
