/* Fuzzes the parsers of phone numbers and of replies to text messages, with the same input. */
#include "tests/fuzz/fuzz.h"

#include "common/core/integrations/phone_number.h"
#include "common/core/sms/reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = fuzz_text(data, size), id;
    struct arena *a = arena_new(0);
    struct sms_snooze snooze;
    unsigned code;

    assert(phone_number(text, a).n <= text.n);
    (void)phone_number_error(text, a);
    if (sms_reply_is_ack(text, a, &id))
        assert(id.n <= text.n);
    if (sms_reply_is_code(text, &code))
        assert(code < 100000);
    if (sms_reply_is_snooze(text, a, &snooze) && snooze.valid)
        assert((snooze.duration_ms >= 0) != (snooze.time_of_day_ms >= 0));
    arena_free(a);
    return 0;
}
