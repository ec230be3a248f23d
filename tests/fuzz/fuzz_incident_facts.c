/* Fuzzes the facts in an incident's mirror. A node must be able to read the facts that it has
 * accepted and written, and their echo must add no message. */
#include "tests/fuzz/fuzz.h"

#include "common/core/escalation/facts/messages.h"
#include "common/core/escalation/facts/shared_incident_json.h"

static void check_echo(const struct shared_incident *i, struct message_facts *messages,
                       struct arena *a)
{
    struct message_facts echoed = {0};
    struct shared_incident again = {0};
    const struct json_view *o = NULL;
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    shared_incident_write_mirror(&w, i, FULL_BODY);
    message_facts_write(&w, messages);
    assert(json_view_parse_object(json_end(&w), a, &o, NULL) == 0);
    assert(shared_incident_read_mirror(o, &again));
    assert(again.acks.n == i->acks.n && again.ends.gaps == i->ends.gaps);
    message_facts_read(o, &echoed);
    assert(!message_facts_merge(messages, &echoed));
    message_facts_clear(&echoed);
    shared_incident_clear(&again);
    buf_clear(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct message_facts messages = {0};
    struct shared_incident i = {0};
    const struct json_view *o = NULL;

    if (json_view_parse_object(fuzz_text(data, size), a, &o, NULL) < 0)
        return 0;
    message_facts_read(o, &messages);
    assert(messages.n <= MESSAGE_FACTS_MAX);
    if (shared_incident_read_mirror(o, &i))
        check_echo(&i, &messages, a);
    message_facts_clear(&messages);
    shared_incident_clear(&i);
    return 0;
}
