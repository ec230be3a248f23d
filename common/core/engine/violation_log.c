#include "common/core/engine/violation_log.h"

#include "common/core/engine/engine.h"

#define LOG_EVERY_MS MS_PER_MIN

void violations_log(struct violations *v, struct str incident, int64_t mono_ms, struct out *out)
{
    const char *violated = v->unlogged;

    v->unlogged = NULL;
    if (violated == NULL || mono_ms < v->quiet_until_mono_ms)
        return;
    v->quiet_until_mono_ms = mono_ms + LOG_EVERY_MS;
    OUT_LOG(out, LOG_ERROR, "incident",
            "incident is in an inconsistent state; paging continues, but please report this bug",
            KV("incident", incident), KV("violated", violated));
}
