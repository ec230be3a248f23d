/* Tests the outbox's send loop with a minimal engine and one kind of message. */
#include "common/core/notify/outbox.h"
#include "tests/lib/test.h"

#define MESSAGES_MAX (SLOTS_EACH + 1)

struct fixture {
    struct engine engine; /* Must be the first member. */
    struct outbox outbox;
    struct rand rand;
    struct arena *arena;
    struct now now;
    struct engine_output output;
    struct outbox_message messages[MESSAGES_MAX];
    int config_refs; /* Its address stands for the configuration. */
    uint64_t stored_txn;
    int64_t not_before_mono_ms;
    enum attempt_state result; /* Of the last message that finished. */
};

static int build_request(struct integration_call *c UNUSED, struct engine_send *ret,
                         struct err *err UNUSED)
{
    *ret = (struct engine_send){.url = STR("http://r/"), .body = STR("{}")};
    return 0;
}

static struct integration_result classify_response(struct integration_call *c UNUSED,
                                                   const struct engine_delivery *d,
                                                   struct engine_send *next UNUSED)
{
    return (struct integration_result){.verdict = d->status == 200   ? VERDICT_SENT
                                                  : d->status == 503 ? VERDICT_RETRY
                                                                     : VERDICT_GIVE_UP,
                                       .reason = "serverError"};
}

static const struct integration service = {
    .name = "test", .build = build_request, .handle_response = classify_response};
static const struct receiver_integration integration = {.integration = &service};

/* ---- the host ---- */

static const void *current_config(const void *f)
{
    return &((const struct fixture *)f)->config_refs;
}

static const struct secret_files *secret_files(const void *f UNUSED)
{
    return NULL;
}

static void ref_config(void *config)
{
    ++*(int *)config;
}

static void retire_config(void *f UNUSED, void *config)
{
    if (config != NULL)
        --*(int *)config;
}

static struct integration_env env(const void *f UNUSED, const void *config UNUSED)
{
    return (struct integration_env){0};
}

static bool is_committing(const void *f, uint64_t txn)
{
    return ((const struct fixture *)f)->stored_txn < txn;
}

static const struct outbox_host host = {.current_config = current_config,
                                        .secret_files = secret_files,
                                        .ref_config = ref_config,
                                        .retire_config = retire_config,
                                        .env = env,
                                        .is_committing = is_committing};

/* ---- the kind ---- */

static int64_t prepare(void *f, struct outbox_message *m UNUSED, struct now now,
                       struct out *out UNUSED)
{
    return max_i64(((struct fixture *)f)->not_before_mono_ms, now.mono_ms);
}

static const struct notice *build(void *f UNUSED, struct outbox_message *m UNUSED,
                                  struct now now UNUSED, struct out *out UNUSED)
{
    static const struct notice_alert alert;
    static const struct notice notice = {.alerts = &alert, .alerts_n = 1};

    return &notice;
}

static void discard(void *f, struct outbox_message *m)
{
    outbox_remove(&((struct fixture *)f)->outbox, m, NULL);
}

static void finished(void *f, struct outbox_message *m, enum attempt_state result,
                     struct now now UNUSED, struct out *out UNUSED)
{
    ((struct fixture *)f)->result = result;
    discard(f, m);
}

static const struct outbox_kind kind = {.component = "test",
                                        .about_key = "id",
                                        .prepare = prepare,
                                        .build = build,
                                        .finished = finished,
                                        .discard = discard};

/* ---- driving it ---- */

static int64_t step(struct engine *e, const struct engine_input *in, struct out *out)
{
    struct fixture *f = (struct fixture *)(void *)e;

    if (in->kind == ENGINE_DELIVERED)
        assert_true(outbox_delivered(&f->outbox, &in->delivery, in->now, out));
    outbox_run(&f->outbox, in->now, out);
    return outbox_next_ms(&f->outbox);
}

/* Runs a step at the given time and returns the number of requests that it sent. */
static size_t run_at(struct fixture *f, int64_t mono_ms)
{
    f->now.mono_ms = mono_ms;
    f->output = engine_step(&f->engine, &(struct engine_input){.kind = ENGINE_TICK, .now = f->now},
                            f->arena);
    return f->output.sends_n;
}

/* Responds to the first request of the last step. Status 0 means that there was no response. */
static void respond(struct fixture *f, int status)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED,
                              .now = f->now,
                              .delivery = {.send_id = f->output.sends[0].id,
                                           .outcome = status != 0 ? SEND_ANSWERED : SEND_AMBIGUOUS,
                                           .status = status,
                                           .retry_after_ms = -1}};

    f->output = engine_step(&f->engine, &in, f->arena);
}

static struct outbox_message *add(struct fixture *f)
{
    struct outbox_message *m = &f->messages[f->outbox.n];

    outbox_add(&f->outbox, m, STR("subject"));
    outbox_bind(&f->outbox, m, &f->config_refs, STR("r"), &integration, f->arena);
    outbox_schedule(&f->outbox, m, f->now.mono_ms);
    return m;
}

static int setup(void **state)
{
    static const struct engine_ops ops = {.step = step};
    struct fixture *f = xcalloc(1, sizeof(*f));

    f->engine = (struct engine){.ops = &ops, .next_txn = 1, .next_send_id = 1};
    f->arena = arena_new(0);
    f->now.mono_ms = MS_PER_MIN;
    rand_seed(&f->rand, 1);
    outbox_init(&f->outbox, &kind, &host, f, &f->rand);
    *state = f;
    return 0;
}

/* Fails if a reference to the configuration has leaked. */
static int teardown(void **state)
{
    struct fixture *f = *state;
    int leaked;

    outbox_clear(&f->outbox);
    leaked = f->config_refs;
    arena_free(f->arena);
    free(f);
    return leaked;
}

static void retry_after_a_lost_response_is_marked_as_a_duplicate(void **state)
{
    struct fixture *f = *state;
    const struct outbox_message *m = add(f);

    assert_int_equal(run_at(f, f->now.mono_ms), 1);
    assert_str_eq(f->output.sends[0].queue, "r/test[0]");
    respond(f, 503);
    assert_string_equal(m->duplicate_cause, "");
    assert_int_equal(run_at(f, f->output.wake_mono_ms - 1), 0);
    assert_int_equal(run_at(f, f->output.wake_mono_ms), 1);
    respond(f, 0);
    assert_string_equal(m->duplicate_cause, "ambiguous_send");
    assert_int_equal(run_at(f, f->output.wake_mono_ms), 1);
    respond(f, 200);
    assert_int_equal(f->result, ATTEMPT_ACCEPTED);
    assert_int_equal(f->outbox.counts.sent, 3);
    assert_int_equal(f->outbox.counts.retried, 2);
    assert_int_equal(f->outbox.counts.possible_duplicates, 1);
    assert_true(f->output.wake_mono_ms == TIME_NEVER);
}

static void message_is_given_up_when_rejected_or_past_its_deadline(void **state)
{
    struct fixture *f = *state;

    add(f);
    assert_int_equal(run_at(f, f->now.mono_ms), 1);
    respond(f, 400);
    assert_int_equal(f->result, ATTEMPT_REJECTED);
    add(f)->attempt.deadline_mono_ms = f->now.mono_ms + 1;
    assert_int_equal(run_at(f, f->now.mono_ms), 1);
    respond(f, 503);
    assert_int_equal(f->result, ATTEMPT_FAILED);
    assert_int_equal(f->outbox.counts.given_up, 2);
}

static void message_waits_for_a_commit_but_not_indefinitely(void **state)
{
    struct fixture *f = *state;
    int64_t start = f->now.mono_ms;

    for (uint64_t txn = 1; txn <= 2; txn++) {
        struct outbox_message *m = add(f);

        outbox_schedule(&f->outbox, m, outbox_await_commit(&f->outbox, m, txn, f->now));
    }
    assert_int_equal(run_at(f, start), 0);
    f->stored_txn = 1;
    assert_int_equal(run_at(f, start + 1), 1);
    assert_true(outbox_is_in_flight(&f->messages[0]));
    assert_int_equal(run_at(f, start + OUTBOX_COMMIT_WAIT_MS - 1), 0);
    assert_int_equal(run_at(f, start + OUTBOX_COMMIT_WAIT_MS), 1);
}

static void message_that_waited_for_a_slot_is_checked_again(void **state)
{
    struct fixture *f = *state;

    for (size_t i = 0; i < MESSAGES_MAX; i++)
        add(f);
    assert_int_equal(run_at(f, f->now.mono_ms), SLOTS_EACH);
    f->not_before_mono_ms = f->now.mono_ms + 1;
    respond(f, 200);
    assert_int_equal(f->output.sends_n, 0);
    assert_int_equal(run_at(f, f->not_before_mono_ms), 1);
    assert_true(outbox_is_in_flight(&f->messages[MESSAGES_MAX - 1]));
}

static void canceled_message_is_not_sent(void **state)
{
    struct fixture *f = *state;
    struct outbox_message *m = add(f);

    (void)outbox_await_commit(&f->outbox, m, 1, f->now);
    outbox_cancel(&f->outbox, m, NULL);
    f->stored_txn = 1;
    assert_int_equal(run_at(f, f->now.mono_ms + MS_PER_H), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void new_message_goes_ahead_of_retries_to_a_failing_receiver(void **state)
{
    struct fixture *f = *state;
    const struct outbox_message *latest;

    for (size_t i = 0; i < SLOTS_FAILURES; i++) {
        add(f);
        assert_int_equal(run_at(f, f->now.mono_ms), 1);
        respond(f, 503);
    }
    assert_int_equal(run_at(f, f->now.mono_ms + MS_PER_MIN), 1);
    latest = add(f);
    respond(f, 503);
    assert_int_equal(run_at(f, f->now.mono_ms + SLOTS_PROBE_MS), 1);
    assert_true(outbox_is_in_flight(latest));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(retry_after_a_lost_response_is_marked_as_a_duplicate),
        TEST(message_is_given_up_when_rejected_or_past_its_deadline),
        TEST(message_waits_for_a_commit_but_not_indefinitely),
        TEST(message_that_waited_for_a_slot_is_checked_again),
        TEST(canceled_message_is_not_sent),
        TEST(new_message_goes_ahead_of_retries_to_a_failing_receiver),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
