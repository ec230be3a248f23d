/* Fuzzes the parser of requests to create a manual incident. */
#include "tests/fuzz/fuzz.h"

#include "common/base/utf8.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/record/manual_request.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct manual_request r;
    struct err err = {0};

    if (manual_request_parse(fuzz_text(data, size), STR("ann"), STR("k"), a, &r, &err) < 0) {
        assert(err.text[0] != '\0');
        return 0;
    }
    assert(r.title.n > 0 && r.title.n <= MANUAL_TITLE_MAX && utf8_valid(r.title));
    assert(manual_description(&r.alert).n <= MANUAL_DESCRIPTION_MAX);
    assert(system_alert_is_manual(&r.alert) && !system_alert_local(&r.alert));
    assert(str_eq_c(labels_get(r.alert.labels, STR(MANUAL_CREATOR_LABEL)), "ann"));
    assert(manual_recipient_of(r.alert.labels).name.n > 0 && strlen(r.dedup_key) == DEDUP_KEY_N);
    return 0;
}
