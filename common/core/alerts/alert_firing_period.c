#include "common/core/alerts/alert_firing_period.h"

#include <stdlib.h>

/* An alert is extended once its track has this much evidence. Each advance of endsAt adds one. */
#define EVIDENCE_NEEDED 2U
/* Posts that are further apart than this are not compared. */
#define RESEND_MAX_MS (15 * MS_PER_MIN)
/* The delivery times of two posts may differ by this much. */
#define JITTER_MAX_MS (30 * MS_PER_S)
/* Prometheus itself sets endsAt four resend periods ahead. */
#define RESENDS_VALID 4

static uint32_t track_key(const struct alert_input *in)
{
    return 1 + (uint32_t)((uint64_t)in->starts_wall_ms % ALERT_TRACK_KEY_MAX);
}

static const struct alert_track *find_track(const struct alert *a, const struct alert_input *in)
{
    uint32_t key = track_key(in);

    for (size_t i = 0; a != NULL && i < ARRAY_SIZE(a->tracks); i++) {
        if (a->tracks[i].key == key)
            return &a->tracks[i];
    }
    return NULL;
}

static int64_t elapsed_ms(const struct alert_track *t, struct now now)
{
    return (uint32_t)((uint32_t)now.mono_ms - t->seen_mono_ms);
}

static int64_t advance_ms(const struct alert_track *t, const struct alert_input *in)
{
    return (int32_t)((uint32_t)in->ends_wall_ms - t->ends_wall_ms);
}

/* Returns true if endsAt has advanced by about as much as the local clock. That is not the case for
 * a resolve, or for posts that leave a blocked queue in a burst. */
static bool keeps_pace(const struct alert_track *t, const struct alert_input *in, struct now now)
{
    int64_t elapsed = elapsed_ms(t, now), advance = advance_ms(t, in);

    return advance > 0 && elapsed <= RESEND_MAX_MS &&
           llabs(advance - elapsed) <= min_i64(elapsed / 2, JITTER_MAX_MS);
}

/* Returns the initial evidence of a new track. A first post normally does not count, because two
 * replicas that resolve an alert one evaluation apart look like one advance, and the edge may have
 * missed the firing. */
static unsigned first_evidence(const struct alert *a, int64_t left)
{
    /* The new track of an extended alert comes from another replica or from a restart. */
    bool is_extended = a != NULL && a->firing && a->extended;

    return left <= 0 && is_extended ? EVIDENCE_NEEDED : 0;
}

/* Returns the state of the track after this post. `old` may be NULL. */
static struct alert_track next_track(const struct alert *a, const struct alert_track *old,
                                     const struct alert_input *in, struct now now)
{
    int64_t left = in->ends_wall_ms - now.wall_ms;
    struct alert_track t = {.key = track_key(in) & ALERT_TRACK_KEY_MAX,
                            .ends_wall_ms = (uint32_t)in->ends_wall_ms,
                            .seen_mono_ms = (uint32_t)now.mono_ms};
    unsigned evidence;

    if (old == NULL) {
        evidence = first_evidence(a, left);
    } else if (advance_ms(old, in) == 0) {
        /* Prometheus resends an unchanged endsAt only for a resolved alert. The track can still
         * have evidence if it began with that resolve, for example after a restart. */
        t = *old;
        evidence = elapsed_ms(old, now) > JITTER_MAX_MS ? 0 : old->evidence;
    } else if (old->resolved || advance_ms(old, in) < 0) {
        t.resolved = left <= 0;
        evidence = 0;
    } else if (left > elapsed_ms(old, now) * 5 /
                          4) { /* endsAt is far enough ahead to last until the next post */
        evidence = 0;
    } else if (!keeps_pace(old, in, now)) {
        evidence = a->firing ? old->evidence : old->evidence > 0;
    } else if (left <= 0 && a->firing && !a->overdue &&
               !a->lapsed) { /* The alert was on time until this post, so one of the clocks must
                                have been stepped. */
        evidence = EVIDENCE_NEEDED;
    } else {
        evidence = old->evidence + (old->evidence < EVIDENCE_NEEDED);
    }
    t.evidence = evidence & 3;
    return t;
}

void alert_track(struct alert *a, const struct alert_input *in, struct now now)
{
    const struct alert_track *old;
    struct alert_track t;
    size_t at;

    if (!in->from_prometheus)
        return;
    old = find_track(a, in);
    t = next_track(a, old, in, now);
    at = old != NULL ? (size_t)(old - a->tracks) : ARRAY_SIZE(a->tracks) - 1;
    memmove(&a->tracks[1], &a->tracks[0], at * sizeof(t));
    a->tracks[0] = t;
}

bool alert_senders_are_on_time(const struct alert *a)
{
    for (size_t i = 0; i < ARRAY_SIZE(a->tracks); i++) {
        if (a->tracks[i].evidence > 0)
            return false;
    }
    return a->tracks[0].key != 0;
}

/* Returns how long the post extends the alert, or 0 if it does not. */
static int64_t extension_ms(const struct alert *a, const struct alert_input *in, struct now now)
{
    const struct alert_track *old = find_track(a, in);
    int64_t period;

    if (a == NULL || (unsigned)next_track(a, old, in, now).evidence < EVIDENCE_NEEDED)
        return 0;
    if (old == NULL || !keeps_pace(old, in, now)) /* keep the current deadline */
        return a->firing ? max_i64(a->until_mono_ms - now.mono_ms, 0) : 0;
    period = elapsed_ms(old, now);
    return min_i64(RESENDS_VALID * period, period + ALERTS_GRACE_MS);
}

/* Returns true if the post resolves an earlier firing than the current one. A post without an
 * explicit startsAt has starts == ends. It does not describe an earlier firing, so it resolves the
 * alert whatever its date. The same applies to any resolve if the current firing claims to begin in
 * the future or was posted without endsAt. Replicas always send endsAt, and the edge may have
 * filled in the start of such an alert itself. */
static bool resolves_earlier_firing(const struct alert *a, const struct alert_input *in,
                                    struct now now)
{
    return a != NULL && a->firing && !a->timeout && in->starts_wall_ms < in->ends_wall_ms &&
           in->ends_wall_ms <= a->starts_wall_ms && a->starts_wall_ms <= now.wall_ms;
}

/* Returns true if Prometheus is resending the resolve that ended the alert. Its endsAt has passed
 * once, so it can only be in the future because the local clock has been stepped back. */
static bool repeats_resolve(const struct alert *a, const struct alert_input *in)
{
    const struct alert_track *t = in->from_prometheus ? find_track(a, in) : NULL;

    if (!in->from_prometheus || a == NULL || a->firing)
        return false;
    /* The track does not show the resolve after a restart, or if it arrived before its endsAt. */
    return (a->starts_wall_ms == in->starts_wall_ms && a->ends_wall_ms == in->ends_wall_ms) ||
           (t != NULL && t->resolved && advance_ms(t, in) == 0);
}

struct alert_reading alert_read(const struct alert *a, const struct alert_input *in, struct now now)
{
    int64_t left = in->ends_wall_ms - now.wall_ms;
    int64_t extension = in->from_prometheus && !in->timeout ? extension_ms(a, in, now) : 0;

    if (repeats_resolve(a, in))
        return (struct alert_reading){.left_ms = min_i64(left, 0)};
    if (extension > max_i64(left, 0))
        return (struct alert_reading){.left_ms = extension, .extended = true};
    if (resolves_earlier_firing(a, in, now))
        return (struct alert_reading){.left_ms = max_i64(a->until_mono_ms - now.mono_ms, 1),
                                      .ignored = true};
    return (struct alert_reading){.left_ms = left};
}
