/* Fuzzes the reader of history responses that "tocsinctl plan --replay" uses. */
#include "common/base/vec.h"
#include "common/cli/plan/recording.h"
#include "common/core/model/cert_identity.h"

#include "tests/fuzz/fuzz.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *response;
    struct recording r;

    if (json_view_parse_object((struct str){(const char *)data, size}, a, &response, NULL) < 0)
        return 0;
    recording_init(&r);
    recording_add(&r, response, true);
    recording_finish(&r);
    VEC_EACH (&r.events, const struct event, e) {
        assert(e->name < r.names.n && (e == r.events.v || e[-1].wall_ms <= e->wall_ms));
        assert(e->kind > EVENT_UNSUPPRESSED || e->alert < r.alerts.n);
        assert(e->kind == EVENT_ENTRIES_DROPPED || e->incident < r.incident_ids.n);
    }
    VEC_EACH (&r.alerts, const struct recorded_alert, alert)
        assert(alert->site.n == 0 || identity_name_valid(alert->site));
    recording_clear(&r);
    return 0;
}
