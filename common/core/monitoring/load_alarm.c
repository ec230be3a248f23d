#include "common/core/monitoring/load_alarm.h"

bool load_alarm_review(struct load_alarm *a, const struct engine_health *h, int64_t mono_ms,
                       bool *ret_firing)
{
    *ret_firing = h->load_error[0] != '\0';
    if (!*ret_firing)
        a->due_mono_ms = 0;
    else if (a->due_mono_ms == 0)
        a->due_mono_ms = mono_ms + LOAD_ALARM_MS;
    /* A web configuration without logins has its own alarm. */
    return !*ret_firing || (mono_ms >= a->due_mono_ms && !h->authentication_removed);
}
