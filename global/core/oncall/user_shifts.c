#include "global/core/oncall/user_shifts.h"

struct shift schedule_view_at(const struct schedule_view *v, int64_t wall_ms)
{
    return schedule_at(v->schedule, v->overrides, wall_ms, v->zones);
}

bool user_shift_seek(const struct schedule_view *v, const struct person *p, bool on_call,
                     struct shift_search *search)
{
    while (search->at_wall_ms < search->end_wall_ms && search->lookups > 0) {
        struct shift shift = schedule_view_at(v, search->at_wall_ms);

        search->lookups--;
        if (people_set_has(&shift.people, p) == on_call)
            return true;
        search->at_wall_ms = min_i64(shift.until_wall_ms, search->end_wall_ms);
    }
    return false;
}

bool user_shift_resumes(const struct schedule_view *v, const struct person *p, int64_t wall_ms)
{
    struct shift_search search = {wall_ms - SHIFT_BREAK_MS, wall_ms, SIZE_MAX};

    return user_shift_seek(v, p, true, &search) && user_shift_seek(v, p, false, &search);
}
