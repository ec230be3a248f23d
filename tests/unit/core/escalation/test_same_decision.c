/* Three nodes record random facts, and only sometimes exchange them. The decision at a fourth node
 * must not depend on the order or repetition of their mirrors, on compaction, or on a restart. */
#include "common/base/rand.h"
#include "common/core/escalation/facts/facts_json.h"
#include "tests/unit/core/escalation/small_team.h"

enum { NODES = 3, SEEDS = 1000 };

static const struct json_view *parse(struct json_writer *w, struct arena *a)
{
    const struct json_view *o = NULL;

    assert_int_equal(json_view_parse_object(arena_str(a, json_end(w)), a, &o, NULL), 0);
    return o;
}

/* Requests have their own mirror, which a restart merges again. */
static void receive_requests(struct small_team *to, const struct small_team *from)
{
    VEC_EACH (&from->facts->actions, const struct incident_action, d)
        (void)facts_add_action(to->facts, d);
}

static unsigned receive(struct small_team *to, const struct small_team *from)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct small_team remote = team_new();
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;
    unsigned changes;

    json_begin(&w, &b);
    facts_write_mirror(&w, from->facts, FULL_BODY);
    assert_true(facts_read_mirror(parse(&w, a), remote.facts));
    receive_requests(&remote, from);
    changes = facts_merge(to->facts, remote.facts, team_now(to));
    team_clear(&remote);
    return changes;
}

/* Returns a node without facts that has the same configuration and time. */
static struct small_team peer_of(const struct small_team *t)
{
    struct small_team ret = *t;

    ret.facts = team_new().facts;
    return ret;
}

static bool is_sending(const struct incident_facts *f UNUSED, const struct step_page *page)
{
    return page->own;
}

static struct small_team restored(const struct small_team *t, struct arena *a)
{
    struct small_team ret = peer_of(t);
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    json_begin(&w, &b);
    facts_write_row(&w, t->facts, is_sending);
    assert_true(facts_read_row(parse(&w, a), ret.facts, team_now(t)));
    receive_requests(&ret, t);
    return ret;
}

/* Describes the decision, and clears the node. */
static const char *decision_at(struct small_team t, struct arena *a)
{
    struct decide_input in;
    struct decision d;
    const char *ret;

    team_settle(&t, RULES_AFTER_CHANGE);
    in = team_input(&t);
    d = decide(&in);
    ret = arena_fmt(a,
                    "%s/%s takes step %u.%u.%u.%d.%d for cause %d at %ld, answers end at %ld, and "
                    "it owes %s",
                    t.facts->shared.team_name, t.facts->shared.owner.user, d.next.at.run,
                    d.next.at.phase, d.next.at.round, d.next.at.step, d.next.at.to_acker,
                    (int)d.next.cause, max_i64(d.next.due_mono_ms, t.now_ms), d.answers_expire_ms,
                    team_owed(&t, MS_PER_DAY, a))
              .p;
    team_clear(&t);
    return ret;
}

/* ---- random histories ---- */

static void unacknowledge(struct small_team *t)
{
    if (!answers_exist(&t->facts->shared))
        return;
    facts_cancel_pending_pages(t->facts);
    VEC_EACH (&t->facts->shared.acks, const struct ack, a)
        facts_end_answer(t->facts, a);
    (void)facts_add(t->facts, &(struct new_fact){FACT_RESTART, .restart = {STR("ann")}},
                    team_now(t));
}

static void move_to_team(struct small_team *t, struct str team)
{
    char by[24];

    (void)snprintf(by, sizeof(by), "%016lx", t->now_ms);
    (void)facts_add(t->facts, &(struct new_fact){FACT_RESET, .reset = {true}}, team_now(t));
    facts_set_owner(t->facts,
                    (struct owner_change){team, STR_EMPTY, str_from(by), t->facts->shared.at.run});
}

static void act(struct small_team *t, struct rand *r, unsigned number)
{
    static const char *const users[] = {"ann", "bob", "eve", "sam"};
    const char *user = users[rand_u64(r) % ARRAY_SIZE(users)];
    uint64_t choice = rand_u64(r) % 24;

    if (choice < 6)
        team_step(t);
    else if (choice < 14)
        team_send(t, choice < 10 ? (enum page_fate)(choice - 6) : PAGE_ACCEPTED);
    else if (choice < 17)
        unacknowledge(t);
    else if (choice == 17)
        team_answer(t, user, t->now_ms);
    else if (choice < 20)
        team_request(t, choice == 18 ? ACTION_RESPONDER : ACTION_REASSIGNED, user, number);
    else if (choice == 20)
        team_request(t, ACTION_ESCALATED, "", 0);
    else if (choice == 21)
        move_to_team(t, number % 2 ? STR("db") : STR("net"));
    else if (choice == 22)
        facts_add_gap(t->facts,
                      &(struct gap_fact){.notified = number % 2, .ended_wall_ms = t->now_ms});
    else
        t->primary = user;
    team_settle(t, RULES_AFTER_CHANGE);
}

static void make_history(struct small_team nodes[NODES], uint64_t seed)
{
    struct rand r;

    rand_seed(&r, seed);
    for (int n = 0; n < NODES; n++) {
        nodes[n] = team_new();
        nodes[n].node[1] = (char)('1' + n);
    }
    for (unsigned number = 1; number <= 5 + seed % 60; number++) {
        struct small_team *t = &nodes[rand_u64(&r) % NODES];

        if (rand_u64(&r) % 2 == 0)
            (void)receive(t, &nodes[rand_u64(&r) % NODES]);
        act(t, &r, number);
        for (int n = 0; n < NODES; n++) {
            nodes[n].now_ms += 17 * MS_PER_S;
            nodes[n].primary = t->primary;
        }
    }
}

/* ---- properties ---- */

static struct small_team merged(const struct small_team nodes[NODES], const char *order)
{
    struct small_team ret = peer_of(nodes);

    for (; *order != '\0'; order++)
        (void)receive(&ret, &nodes[*order - '0']);
    return ret;
}

/* Fills the lists with old facts that have no effect any more, so that merging must compact them.
 */
static struct small_team with_long_past(const struct small_team nodes[NODES])
{
    struct small_team ret = peer_of(nodes);

    for (int n = 1; n <= 2 * INCIDENT_ACKS_MAX; n++) {
        struct incident_action note = {.what = "note", .at_wall_ms = n};

        (void)snprintf(note.id, sizeof(note.id), "%016x", n);
        (void)facts_add_action(ret.facts, &note);
        message_facts_record(&ret.facts->messages,
                             &(struct message_fact){unconst("ann/text"), .sent_wall_ms = n});
        team_answer(&ret, "ann", n);
        facts_end_answer(ret.facts, ack_list_last(&ret.facts->shared.acks));
    }
    assert_int_equal(ret.facts->shared.acks.n, INCIDENT_ACKS_MAX);
    assert_int_equal(ret.facts->actions.n, INCIDENT_ACTIONS_MAX);
    assert_int_equal(ret.facts->messages.n, MESSAGE_FACTS_MAX);
    for (int n = 0; n < NODES; n++)
        (void)receive(&ret, &nodes[n]);
    return ret;
}

static void expect_same(uint64_t seed, const char *variant, const char *expected,
                        const char *actual)
{
    if (strcmp(expected, actual) != 0)
        fail_msg("seed %lu, %s:\n%s\n%s", seed, variant, expected, actual);
}

static void the_same_facts_give_the_same_decision(void **state UNUSED)
{
    static const char *const orders[] = {"021", "102", "120", "201", "210", "012012", "2211002"};

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct small_team nodes[NODES], all, copy;
        const char *expected;

        make_history(nodes, seed);
        all = copy = merged(nodes, "012");
        copy.facts = xcalloc(1, sizeof(*copy.facts));
        facts_copy(copy.facts, all.facts);
        expected = decision_at(copy, a);
        for (size_t n = 0; n < ARRAY_SIZE(orders); n++)
            expect_same(seed, orders[n], expected, decision_at(merged(nodes, orders[n]), a));
        expect_same(seed, "restored", expected, decision_at(restored(&all, a), a));
        expect_same(seed, "compacted", expected, decision_at(with_long_past(nodes), a));
        assert_int_equal(receive(&all, &all), 0); /* An echo adds nothing. */
        team_clear(&all);
        for (int n = 0; n < NODES; n++)
            team_clear(&nodes[n]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_same_facts_give_the_same_decision)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
