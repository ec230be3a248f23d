/* Property tests of the merge and the codec for the shared part of an incident. */
#define WRITES_FACTS
#include "common/core/escalation/facts/shared_incident_json.h"

#include "common/base/rand.h"
#include "common/base/vec.h"
#include "tests/lib/test.h"

#include <stdio.h>

#define ROUNDS 1000

static unsigned below(struct rand *r, unsigned n)
{
    return (unsigned)rand_below(r, n);
}

static void add_rows(struct rand *r, struct stream_cursors *k)
{
    for (unsigned n = below(r, 6); n > 0; n--)
        stream_cursors_add_row(k, below(r, 2) ? STR("a") : STR("b"), 1 + below(r, 2),
                               1 + below(r, 8));
}

static void add_ack(struct rand *r, struct shared_incident *s, unsigned id)
{
    struct ack a = {.id = {(char)('a' + id)},
                    .user = xstrdup("ann"),
                    .comment = below(r, 2) ? xstrdup("on it") : NULL,
                    .at_wall_ms = id,
                    .snooze_ms = below(r, 2) * MS_PER_H,
                    .revoked = below(r, 4) == 0,
                    .bounded = below(r, 4) > 0,
                    .run = below(r, 2)};

    if (a.bounded)
        add_rows(r, &a.firings.rows);
    for (uint64_t hash = 1; hash < 150 && a.alerts.n < ACK_ALERTS_MAX && id == 0;
         hash += 1 + below(r, 3))
        *VEC_PUSH(&a.alerts) = hash;
    *VEC_PUSH(&s->acks) = a;
}

/* The values are small, so that ties are common. */
static struct shared_incident draw(struct rand *r)
{
    struct shared_incident s = {
        .team_name = xstrdup(below(r, 2) ? "db" : "net"),
        .owner = {.n = below(r, 2),
                  .by = {(char)('a' + below(r, 2))},
                  .run = below(r, 2),
                  .user = {(char)('u' * below(r, 2))}},
        .new_alerts = {.rounds = below(r, 2), .wall_ms = below(r, 3)},
        .restart = {.run = below(r, 2), .skip = {(char)('u' * below(r, 2))}},
        .at = {.run = 1 + below(r, 2),
               .phase = below(r, 2),
               .round = 1,
               .step = (int)below(r, 2) - 1,
               .first_round = below(r, 2),
               .to_acker = below(r, 4) == 0},
        .reopenings = {below(r, 3), below(r, 3), below(r, 3)},
        .step_wall_ms = below(r, 2),
        .empty_steps = below(r, 2),
        .last_silent_round = below(r, 2),
        .low_urgency_step = below(r, 2),
        .rounds = 2 + below(r, 3),
        .severity_paged = below(r, 3),
        .sites_paged = below(r, 3),
        .page_accepted = below(r, 2),
        .forced = below(r, 4) == 0};

    /* The ID of a reassignment begins with a hash of its holder. */
    s.owner.by[2] = s.owner.by[0];
    s.owner.by[0] = s.team_name[0];
    s.owner.by[1] = s.owner.user[0] != '\0' ? 'u' : '-';
    add_rows(r, &s.notified_known);
    for (unsigned id = below(r, 3); id < 4; id += 1 + below(r, 3))
        add_ack(r, &s, id);
    return s;
}

static struct shared_incident drawn(uint64_t seed)
{
    struct rand r;

    rand_seed(&r, seed);
    return draw(&r);
}

/* Takes over both arguments. */
static struct shared_incident merged(struct shared_incident a, struct shared_incident b)
{
    (void)shared_incident_merge(&a, &b);
    assert_int_equal(shared_incident_merge(&a, &b), 0);
    shared_incident_clear(&b);
    return a;
}

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct ack *)a)->id, ((const struct ack *)b)->id);
}

static int by_hash(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(uint64_t));
}

/* Takes over `s`, and returns its row or mirror with all lists sorted. */
static struct str text_of(struct shared_incident s, bool as_mirror, struct arena *arena)
{
    struct json_writer w;
    struct buf b;

    if (s.acks.n > 0)
        qsort(s.acks.v, s.acks.n, sizeof(*s.acks.v), by_id);
    VEC_EACH (&s.acks, struct ack, a) {
        if (a->alerts.n > 0)
            qsort(a->alerts.v, a->alerts.n, sizeof(*a->alerts.v), by_hash);
    }
    json_begin(&w, &b);
    if (as_mirror)
        shared_incident_write_mirror(&w, &s, FULL_BODY);
    else
        shared_incident_write_row(&w, &s);
    (void)json_end(&w);
    shared_incident_clear(&s);
    return buf_take(&b, arena);
}

static void assert_same(struct shared_incident a, struct shared_incident b)
{
    struct arena *arena CLEARED_ARENA = arena_new(0);

    assert_str_eq(text_of(a, false, arena), text_of(b, false, arena).p);
}

static void the_merge_is_commutative(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < ROUNDS; n++)
        assert_same(merged(drawn(n), drawn(n + 1)), merged(drawn(n + 1), drawn(n)));
}

static void the_merge_is_associative(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < ROUNDS; n++)
        assert_same(merged(merged(drawn(n), drawn(n + 1)), drawn(n + 2)),
                    merged(drawn(n), merged(drawn(n + 1), drawn(n + 2))));
}

static void the_merge_is_idempotent(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < ROUNDS; n++)
        assert_same(merged(drawn(n), drawn(n)), drawn(n));
}

static void the_merge_loses_no_ack_revocation_or_step(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < ROUNDS; n++) {
        struct shared_incident part = drawn(n), all = merged(drawn(n + 1), drawn(n));

        assert_true(shared_incident_step_cmp(&all, &part) >= 0 && all.forced >= part.forced);
        VEC_EACH (&part.acks, const struct ack, a) {
            const struct ack *kept = ack_list_find(&all.acks, str_from(a->id));

            assert_true(kept != NULL && kept->revoked >= a->revoked &&
                        stream_cursors_has_all(&kept->firings.rows, &a->firings.rows));
        }
        shared_incident_clear(&part);
        shared_incident_clear(&all);
    }
}

static void the_step_of_a_discarded_holder_never_wins(void **state UNUSED)
{
    const struct shared_incident kept = {.owner = {.n = 1, .by = "b", .user = "bob"}};
    const struct shared_incident discarded = {.owner = {.n = 1, .by = "a", .user = "ann"},
                                              .at.step = 2};

    assert_true(shared_incident_step_cmp(&kept, &discarded) > 0);
}

static void rows_and_mirrors_survive_a_round_trip(void **state)
{
    (void)state;
    for (uint64_t n = 0; n < ROUNDS; n++) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct str text = text_of(drawn(n), n % 2, a);
        struct shared_incident read = {0};
        const struct json_view *o = NULL;

        assert_int_equal(json_view_parse_object(text, a, &o, NULL), 0);
        assert_true((n % 2 ? shared_incident_read_mirror : shared_incident_read_row)(o, &read));
        assert_str_eq(text_of(read, n % 2, a), text.p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_merge_is_commutative),
        cmocka_unit_test(the_merge_is_associative),
        cmocka_unit_test(the_merge_is_idempotent),
        cmocka_unit_test(the_merge_loses_no_ack_revocation_or_step),
        cmocka_unit_test(the_step_of_a_discarded_holder_never_wins),
        cmocka_unit_test(rows_and_mirrors_survive_a_round_trip),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
