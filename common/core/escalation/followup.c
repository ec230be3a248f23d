#include "common/core/escalation/followup.h"

#include "common/core/escalation/reopen.h"

/* Returns how long after the incident resolves the page is closed. If the recipient does not accept
 * resolved notifications, its page stays open for as long as the incident can reopen. */
static int64_t resolved_delay_ms(const struct followup_state *s)
{
    if (s->forced)
        return 0;
    return reopen_resolved_delay_ms(s->flapping || !s->wants_resolved, s->reopen_window_ms);
}

struct followup followup_next(const struct followup_state *s)
{
    const struct followup none = {NOTICE_PAGE, 0};

    if (s->last_sent == NOTICE_REASSIGNED && s->resolved && s->follows_to_end)
        return (struct followup){NOTICE_RESOLVED, s->resolved_mono_ms + resolved_delay_ms(s)};
    if (notice_event_closes(s->last_sent)) {
        if (s->reopened && !s->reassigned)
            return (struct followup){NOTICE_REOPENED, s->reopened_mono_ms};
        return none;
    }
    if (s->replaced)
        return (struct followup){NOTICE_REPLACED, 0};
    if (s->reassigned)
        return (struct followup){NOTICE_REASSIGNED, 0};
    if (s->resolved)
        return (struct followup){NOTICE_RESOLVED, s->resolved_mono_ms + resolved_delay_ms(s)};
    if (s->acknowledged && s->last_sent == NOTICE_PAGE)
        return (struct followup){NOTICE_ACKNOWLEDGED, s->acknowledged_mono_ms};
    return none;
}

enum notice_event followup_after_reopened(bool acknowledged, bool has_key)
{
    return acknowledged && !has_key ? NOTICE_ACKNOWLEDGED : NOTICE_PAGE;
}
