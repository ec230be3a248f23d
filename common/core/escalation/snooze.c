#include "common/core/escalation/snooze.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/readable_time.h"
#include "common/base/text/time_text.h"

#include <errno.h>

int snooze_check_duration(int64_t ms, struct err *err)
{
    if (ms <= 0)
        return err_set(err, -EINVAL, "a snooze must end in the future");
    if (ms > SNOOZE_MAX_MS)
        return err_set(err, -EINVAL,
                       "the snooze is too long (maximum %d days); to suppress the alerts for "
                       "longer, create a silence",
                       (int)(SNOOZE_MAX_MS / MS_PER_DAY));
    return 0;
}

static int parse_end(struct str duration, struct str until, int64_t now_wall_ms, int64_t *ret_ms,
                     struct err *err)
{
    int64_t end_wall_ms;

    if ((duration.n > 0) == (until.n > 0))
        return err_set(err, -EINVAL, "specify exactly one of \"duration\" and \"until\"");
    if (duration.n > 0 && duration_parse(duration, ret_ms, NULL) < 0)
        return err_set(err, -EINVAL, "invalid duration; use a value such as 30m, 2h or 1d");
    if (until.n > 0 && time_parse(until, &end_wall_ms, NULL) < 0)
        return err_set(err, -EINVAL, "\"until\" must be a time such as 2026-01-31T09:00:00+01:00");
    if (until.n > 0)
        *ret_ms = max_i64(end_wall_ms, now_wall_ms) - now_wall_ms;
    return snooze_check_duration(*ret_ms, err);
}

int snooze_parse_request(struct str body, int64_t now_wall_ms, int64_t *ret_ms, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct str duration = STR_EMPTY, until = STR_EMPTY;
    const struct json_view *o = NULL;
    int r = 0;

    if (body.n > 0 && (json_view_parse_object(body, scratch, &o, NULL) < 0 ||
                       JSON_GET(o, NULL, INTO("duration", &duration), INTO("until", &until)) < 0))
        r = err_set(err, -EINVAL,
                    "the request body must be a JSON object with a string in \"duration\" or "
                    "\"until\"");
    if (r == 0)
        r = parse_end(duration, until, now_wall_ms, ret_ms, err);
    return r;
}

struct str snooze_describe(struct arena *a, struct str end, struct str comment)
{
    return comment.n > 0 ? arena_fmt(a, "snoozed until " STR_FMT " (" STR_FMT ")", STR_ARG(end),
                                     STR_ARG(comment))
                         : arena_fmt(a, "snoozed until " STR_FMT, STR_ARG(end));
}

struct str snooze_describe_utc(struct arena *a, int64_t end_wall_ms, struct str comment)
{
    return snooze_describe(a, readable_time(a, end_wall_ms, 0, STR_EMPTY), comment);
}
