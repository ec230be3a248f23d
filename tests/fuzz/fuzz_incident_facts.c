/* Fuzzes the facts in an incident's mirror. A node must be able to merge the facts that it has
 * accepted, and to read what it then writes. That echo must add no message and move no step. */
#include "tests/fuzz/fuzz.h"

#include "common/core/escalation/facts/facts_json.h"
#include "common/core/escalation/facts/record.h"

static const struct now now = {.mono_ms = 1000000, .wall_ms = INT64_C(1700000000000)};

static void check_echo(struct incident_facts *f, struct arena *a)
{
    struct incident_facts *again = ARENA_NEW(a, struct incident_facts);
    const struct json_view *o = NULL;
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    facts_write_mirror(&w, f, FULL_BODY);
    assert(json_view_parse_object(json_end(&w), a, &o, NULL) == 0);
    assert(facts_read_mirror(o, again));
    assert(again->shared.acks.n == f->shared.acks.n &&
           again->shared.ends.gaps == f->shared.ends.gaps);
    assert(!message_facts_merge(&f->messages, &again->messages));
    assert((facts_merge(f, again, now) & (SHARED_STEP | SHARED_OWNER)) == 0);
    facts_clear(again);
    buf_clear(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct incident_facts *remote = ARENA_NEW(a, struct incident_facts),
                          *own = ARENA_NEW(a, struct incident_facts);
    const struct json_view *o = NULL;

    if (json_view_parse_object(fuzz_text(data, size), a, &o, NULL) < 0)
        return 0;
    shared_incident_init(&own->shared);
    facts_set_owner(own, (struct owner_change){STR("root"), STR_EMPTY, STR_EMPTY});
    if (facts_read_mirror(o, remote)) {
        (void)facts_merge(own, remote, now);
        assert(own->messages.n <= MESSAGE_FACTS_MAX && own->shifts.n <= SHIFTS_MAX);
        check_echo(own, a);
    }
    facts_clear(remote);
    facts_clear(own);
    return 0;
}
