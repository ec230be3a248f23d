/* Fuzzes the callbacks of SMS gateways, and the shortening of a text, with the same input. */
#include "tests/fuzz/fuzz.h"

#include "common/core/integrations/services/sms_code.h"
#include "common/core/integrations/services/sms_length.h"
#include "common/core/sms/callback.h"

static void read_callback(const struct engine_request *r, struct arena *a)
{
    struct str statuses[] = {STR_INIT("1"), STR_INIT("2")};
    const struct sms_gateway gw = {
        .code_prefix = STR("G"),
        .fields = {STR("secret"), STR("from"), STR("m.0.text"), STR("id"), STR("status")},
        .delivered = {&statuses[0], 1},
        .undelivered = {&statuses[1], 1}};
    const struct sms_fields fields = sms_fields_parse(r, a);
    const struct sms_callback c = sms_callback_read(&fields, &gw, a);
    const struct sms_code_key key = {STR_EMPTY, STR("secret"), c.number};
    uint32_t value;

    assert(!sms_fields_have_secret(&fields, &gw, STR_EMPTY));
    assert((c.reply.prefix.n == 0) == (c.reply.digits.n == 0));
    assert(c.reply.verb != SMS_VERB_SNOOZE || c.reply.snooze.valid);
    if (sms_code_decode(&key, c.reply.digits, &value))
        assert(str_eq(sms_code_encode(&key, value, a), c.reply.digits));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = fuzz_text(data, size);
    struct arena *a = arena_new(0);
    struct str fitted = sms_fit(text, a).text;

    assert(str_eq(sms_fit(fitted, a).text, fitted));
    read_callback(&(struct engine_request){.query = text, .body = STR_EMPTY}, a);
    read_callback(&(struct engine_request){.query = STR_EMPTY, .body = text}, a);
    arena_free(a);
    return 0;
}
