#include "common/core/alerts/alert_reading.h"

#include "common/base/hash.h"

#include <stdlib.h>

/* Alerts are evaluated, sent and taken in within this time of each other, mostly. */
#define SLACK_MS (30 * MS_PER_S)
/* Statements closer to each other than this do not show whether an end moves with the time. */
#define REPEAT_MIN_MS (10 * MS_PER_S)
/* Replicas state the same end at nearly the same time. */
#define STANDS_MIN_MS (45 * MS_PER_S)
/* Sources that repeat themselves state no end further ahead. */
#define STATED_MAX_MS (20 * MS_PER_MIN)
/* So many repetitions may get lost, as Prometheus has it. */
#define REPETITIONS 4
#define ENDS_NOW_MS (5 * MS_PER_S)
#define MOMENT_MS MS_PER_S /* by so much differ clocks that are right */
#define BEGUN_MS (2 * MS_PER_MIN)
/* An end without a start that has passed by less is one: such a clock passes for right. */
#define PASSED_MS MS_PER_MIN

/* ---- what was said ---- */

#define BY_MASK 0x7fffffff

/* Replicas may share a name and an address; with clocks of their own they state starts of their
 * own. */
static uint32_t said_by(const struct alert_input *in)
{
    int64_t starts = in->undated ? 0 : in->starts_wall_ms;

    return ((uint32_t)hash_mix(in->sender, (uint64_t)starts) & BY_MASK) | 1;
}

static uint32_t seconds(int64_t ms)
{
    return (uint32_t)(ms / MS_PER_S);
}

static const struct alert_said *find_said(const struct alert *a, const struct alert_input *in)
{
    uint32_t by = said_by(in);

    for (size_t i = 0; i < ARRAY_SIZE(a->said); i++) {
        if (a->said[i].by == by)
            return &a->said[i];
    }
    return NULL;
}

bool alert_is_repeated(const struct alert *a, const struct alert_input *in)
{
    return find_said(a, in) != NULL;
}

static int64_t since_ms(const struct alert_said *said, struct now now)
{
    return (int64_t)(uint32_t)(seconds(now.mono_ms) - said->since_s) * MS_PER_S;
}

/* By how much the end has moved. */
static int64_t moved_ms(const struct alert_said *said, const struct alert_input *in)
{
    return (int64_t)(int32_t)(seconds(in->ends_wall_ms) - said->ends_s) * MS_PER_S;
}

/* It was ahead when it was said, and is now: over. Who says it only for half a minute ahead has
 * moved it nearly as far as one who says it again. */
static bool has_come(const struct alert_input *in, int64_t since, int64_t by, struct now now)
{
    int64_t stated = in->ends_wall_ms - now.wall_ms, less = since - by;

    return stated <= ENDS_NOW_MS && less >= REPEAT_MIN_MS && stated + less >= REPEAT_MIN_MS;
}

static bool moves_on(const struct alert_said *said, const struct alert_input *in, struct now now)
{
    int64_t since = said != NULL ? since_ms(said, now) : 0, by;

    if (since < REPEAT_MIN_MS)
        return false;
    by = moved_ms(said, in);
    if (has_come(in, since, by, now))
        return false;
    return by >= since / 2 && llabs(by - since) <= clamp_i64(since / 4, REPEAT_MIN_MS, SLACK_MS);
}

/* Who names no start may say every minute of what is over that it ends now: that moves, too. Two of
 * them behind one address differ by a moment, and local time goes back by an hour in autumn. */
static bool is_back(const struct alert_said *said, const struct alert_input *in, struct now now)
{
    int64_t by = moved_ms(said, in);
    bool was_ahead = in->ends_wall_ms - by > now.wall_ms;

    if (!in->undated)
        return by < 0;
    return (by <= -REPEAT_MIN_MS && (was_ahead || by >= -STATED_MAX_MS)) ||
           (said->back && moves_on(said, in, now));
}

static void note(struct alert *a, const struct alert_input *in, struct now now)
{
    uint32_t ends_s = seconds(in->ends_wall_ms);
    const struct alert_said *old = find_said(a, in);
    struct alert_said said = {.by = said_by(in) & BY_MASK,
                              .back = old != NULL && is_back(old, in, now),
                              .ends_s = ends_s,
                              .since_s = seconds(now.mono_ms)};
    size_t at = old != NULL ? (size_t)(old - a->said) : ARRAY_SIZE(a->said) - 1;

    /* a source in a hurry is compared with what it said a while ago, unless this is no such step */
    if (old != NULL &&
        (old->ends_s == ends_s || (moved_ms(old, in) > 0 && since_ms(old, now) < REPEAT_MIN_MS &&
                                   moved_ms(old, in) <= since_ms(old, now) + ENDS_NOW_MS)))
        said = *old;
    memmove(&a->said[1], &a->said[0], at * sizeof(said));
    a->said[0] = said;
}

void alert_note_said(struct alert *a, const struct alert_input *in, struct now now)
{
    struct alert_input dated = *in;

    dated.starts_wall_ms = a->starts_wall_ms;
    dated.undated = false;
    if (in->undated && !in->timeout && find_said(a, &dated) != NULL)
        note(a, &dated, now); /* an end without a start is that of the known one, too */
    note(a, in, now);
    a->heard_s = seconds(now.mono_ms);
}

int64_t alert_silent_ms(const struct alert *a, struct now now)
{
    return (int64_t)(uint32_t)(seconds(now.mono_ms) - a->heard_s) * MS_PER_S;
}

void alert_forget_said(struct alert *a)
{
    memset(a->said, 0, sizeof(a->said));
    a->said[0].since_s = a->heard_s;
    a->said[0].ends_s = a->timeout ? 0 : seconds(a->ends_wall_ms); /* by whom is not known */
}

/* What was said before a restart, as long as those who repeat it may not have spoken since. */
static const struct alert_said *said_before(const struct alert *a, struct now now)
{
    for (size_t i = 0; i < ARRAY_SIZE(a->said); i++) {
        const struct alert_said *said = &a->said[i];

        if (said->by == 0 && said->ends_s != 0 && since_ms(said, now) < ALERTS_DOUBTED_MS)
            return said;
    }
    return NULL;
}

/* ---- what it means ---- */

static bool stands(const struct alert *a, const struct alert_input *in)
{
    const struct alert_said *said = find_said(a, in);

    return moved_ms(said != NULL ? said : &a->said[0], in) == 0;
}

/* Whether it may have ended then: nobody has said later that it fires. What was said before may
 * have been read only now. */
static bool is_since(const struct alert *a, const struct alert_input *in, int64_t left_ms,
                     struct now now)
{
    return left_ms >= -(alert_silent_ms(a, now) + in->waited_ms + SLACK_MS);
}

/* Over, by a clock that is a moment ahead of ours: nobody says that something fires for so long. */
static bool is_now(int64_t stated)
{
    return stated > 0 && stated <= MOMENT_MS;
}

/* It was minutes ahead, and is about now: the same. */
static bool ends_about_now(const struct alert_said *said, const struct alert_input *in,
                           int64_t stated, int64_t moment_ms)
{
    int64_t by = said != NULL ? moved_ms(said, in) : 0;

    if (in->generator_url.n == 0)
        moment_ms = ENDS_NOW_MS;
    return stated > 0 && stated <= moment_ms && by <= -SLACK_MS && stated - by <= STATED_MAX_MS;
}

/* An end that is all that its source has to say. */
static bool is_mere_end(const struct alert_input *in, int64_t stated)
{
    return is_now(stated) &&
           (in->generator_url.n == 0 || in->ends_wall_ms - in->starts_wall_ms <= MOMENT_MS);
}

/* Scripts say every minute of what is well that it ends now: that moves, too. */
static bool ends_now(const struct alert_input *in, int64_t stated)
{
    return in->generator_url.n == 0 && stated <= 0 && stated >= -ENDS_NOW_MS;
}

/* An end that comes before the next word, by regular sources, is one of a clock that is behind. But
 * scripts say nothing of what is well, and mean the end that they state. */
static int64_t until_repeated_ms(const struct alert_said *said, const struct alert_input *in,
                                 int64_t left_ms, struct now now)
{
    int64_t since = since_ms(said, now), least = in->generator_url.n > 0 ? since + SLACK_MS : 0;

    return left_ms > least ? left_ms : REPETITIONS * since;
}

/* What has just begun lasts as long as its source has said, whatever the time is there. */
static int64_t first_left_ms(const struct alert_input *in, int64_t stated)
{
    int64_t whole = in->ends_wall_ms - in->starts_wall_ms;
    bool begun = in->generator_url.n > 0 && whole <= ALERTS_DOUBTED_MS;

    return stated > 0 && begun && whole > stated + SLACK_MS ? whole : stated;
}

/* stated: until the end by our clock; left: by the sender's, as far as that is known. */
static struct alert_reading read_firing(const struct alert *a, const struct alert_input *in,
                                        int64_t stated, int64_t left, struct now now)
{
    const struct alert_said *said = find_said(a, in);
    const struct alert_said *before = said == NULL ? said_before(a, now) : NULL;
    bool named = in->generator_url.n > 0; /* who names no source does not repeat it either */
    bool known = !named || before == NULL;
    /* After a restart an end before the one that is remembered is believed at once, as it may be
     * said only once. */
    bool earlier = before != NULL && moved_ms(before, in) < 0;
    bool over = (known || earlier) && stated <= 0 && is_since(a, in, stated, now);
    bool went_back = said != NULL && moved_ms(said, in) < 0;

    if (moves_on(said, in, now))
        return (struct alert_reading){.left_ms = until_repeated_ms(said, in, left, now),
                                      .steady = true};
    if (ends_about_now(said, in, stated, SLACK_MS))
        return (struct alert_reading){0};
    if (said != NULL && moved_ms(said, in) > 0 && since_ms(said, now) < REPEAT_MIN_MS)
        return (struct alert_reading){.left_ms = max_i64(stated, a->until_mono_ms - now.mono_ms),
                                      .steady = a->steady};
    if (said != NULL ? is_now(stated) : is_mere_end(in, stated))
        return (struct alert_reading){0};
    if (said != NULL && stands(a, in) && since_ms(said, now) >= STANDS_MIN_MS &&
        (stated <= 0 || (a->steady && said->back) || (in->ahead_ms > 0 && left <= 0)))
        return (struct alert_reading){.left_ms = min_i64(stated, 0)};
    if (left > (in->ahead_ms != 0 ? SLACK_MS : 0) && !(over && went_back))
        return (struct alert_reading){.left_ms = max_i64(stated, left), .steady = a->steady};
    if (over || (known && (said == NULL || went_back) && is_since(a, in, left, now)))
        return (struct alert_reading){.left_ms = min_i64(stated, 0)};
    if (stated > 0 || !named)
        return (struct alert_reading){.left_ms = stated, .steady = a->steady};
    return (struct alert_reading){
        .left_ms = ALERTS_DOUBTED_MS, .doubted = true, .steady = a->steady};
}

/* By a clock that is known to be behind, an end that has passed is still ahead. */
static int64_t begin_left_ms(const struct alert_input *in, int64_t stated, int64_t left,
                             struct now now)
{
    int64_t age = now.wall_ms + in->ahead_ms - in->starts_wall_ms;
    int64_t first = first_left_ms(in, stated);

    if (stated <= MOMENT_MS && left > SLACK_MS && age <= BEGUN_MS)
        return left;
    return is_now(first) ? 0 : first;
}

static struct alert_reading read_ended(const struct alert *a, const struct alert_input *in,
                                       int64_t stated, int64_t left, struct now now)
{
    const struct alert_said *said = find_said(a, in);
    int64_t ended_ms = max_i64(now.wall_ms - a->ends_wall_ms, 0);
    bool same_end = is_since(a, in, left, now) || left >= -(ended_ms + SLACK_MS);

    if (stands(a, in))
        return (struct alert_reading){.left_ms = min_i64(stated, 0)};
    if (moves_on(said, in, now) && !ends_now(in, stated))
        return (struct alert_reading){.left_ms = until_repeated_ms(said, in, left, now),
                                      .steady = true};
    if (ends_about_now(said, in, stated, STATED_MAX_MS) || (said != NULL && is_now(stated)))
        return (struct alert_reading){0}; /* another replica says the same a moment later */
    if (stated > 0 && in->ahead_ms > 0 && left <= SLACK_MS && same_end)
        return (struct alert_reading){0}; /* another replica says the same by its own clock */
    return (struct alert_reading){.left_ms = begin_left_ms(in, stated, left, now)};
}

/* An end alone is taken as it is said, unless it has passed long ago and moves on all the same. */
static struct alert_reading read_end(const struct alert *a, const struct alert_input *in,
                                     int64_t stated, int64_t left, struct now now)
{
    const struct alert_said *said = a != NULL ? find_said(a, in) : NULL;
    bool firing = a != NULL && a->firing;

    if (!in->undated || stated > -PASSED_MS)
        return (struct alert_reading){.left_ms = is_now(stated) ? 0 : stated};
    if (firing && a->repeated && !a->timeout && a->said[0].by == 0 &&
        moved_ms(&a->said[0], in) >= 0) /* since a restart */
        return (struct alert_reading){
            .left_ms = ALERTS_DOUBTED_MS, .doubted = true, .steady = a->steady};
    if (moves_on(said, in, now) && !said->back)
        return (struct alert_reading){.left_ms = until_repeated_ms(said, in, left, now),
                                      .steady = true};
    if (firing && said != NULL && !is_back(said, in, now) && since_ms(said, now) < REPEAT_MIN_MS)
        return (struct alert_reading){.left_ms = a->until_mono_ms - now.mono_ms,
                                      .steady = a->steady};
    return (struct alert_reading){.left_ms = stated};
}

struct alert_reading alert_read(const struct alert *a, const struct alert_input *in, struct now now)
{
    int64_t stated = in->ends_wall_ms - now.wall_ms, left = stated - in->ahead_ms;

    if (in->timeout)
        return (struct alert_reading){.left_ms = stated};
    if (in->starts_wall_ms == in->ends_wall_ms)
        return read_end(a, in, stated, left, now);
    if (a != NULL && a->firing)
        return read_firing(a, in, stated, left, now);
    if (a != NULL)
        return read_ended(a, in, stated, left, now);
    return (struct alert_reading){.left_ms = begin_left_ms(in, stated, left, now)};
}
