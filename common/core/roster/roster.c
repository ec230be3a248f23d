#include "common/core/roster/roster.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/model/labels_json.h"

#include <errno.h>

/* ---- encoding ---- */

static void write_schedule(struct json_writer *w, const struct roster_schedule *s)
{
    json_open_object(w);
    JSON_PUT(w, KV("name", s->name), KV("until_ms", s->until_wall_ms));
    json_key_array(w, "shifts");
    VEC_EACH (&s->shifts, const struct roster_shift, shift) {
        json_open_array(w);
        json_add_i64(w, shift->from_wall_ms);
        for (size_t n = 0; n < shift->users_n; n++)
            json_add_str(w, shift->users[n]);
        json_close_array(w);
    }
    json_close_array(w);
    json_close_object(w);
}

struct str roster_encode(const struct roster *r, struct arena *a)
{
    struct json_writer *w = json_start(a);

    JSON_PUT(w, KV("site", r->site), KV("until_ms", r->until_wall_ms));
    json_key_array(w, "users");
    VEC_EACH (&r->users, const struct roster_user, u) {
        json_open_object(w);
        json_put_str(w, "name", u->user.name);
        json_put_flag(w, "listed", u->is_listed);
        labels_put_json(w, "contacts", u->user.contacts);
        json_close_object(w);
    }
    json_close_array(w);
    json_key_array(w, "schedules");
    VEC_EACH (&r->schedules, const struct roster_schedule, s)
        write_schedule(w, s);
    json_close_array(w);
    return json_finish(w);
}

uint64_t roster_hash(struct str text)
{
    return xxh64(text.p, text.n, 0) | 1;
}

/* ---- decoding ---- */

static bool is_name(struct str name)
{
    for (size_t n = 0; n < name.n; n++) {
        if (!ascii_is_alnum(name.p[n]) && !str_contains(STR("._-"), str_sub(name, n, n + 1)))
            return false;
    }
    return name.n > 0 && name.n <= ROSTER_NAME_MAX;
}

static bool read_user(const struct json_view *o, struct arena *a, struct roster_user *ret)
{
    const struct json_view *contacts = NULL;

    *ret = (struct roster_user){.user.name = json_view_text(o, "name")};
    if (!is_name(ret->user.name))
        return false;
    if (JSON_GET(o, NULL, INTO("listed", &ret->is_listed), INTO_OBJECT("contacts", &contacts)) < 0)
        return false;
    return contacts == NULL || labels_read_view(contacts, a, &ret->user.contacts);
}

static bool read_shift(const struct json_view *list, struct arena *a, struct roster_shift *ret)
{
    struct str *users;

    if (!json_view_is(list, JSON_ARRAY) || list->n == 0)
        return false;
    users = ARENA_ARRAY(a, struct str, list->n);
    for (size_t n = 1; n < list->n; n++) {
        if (!json_view_is(&list->v[n], JSON_STRING) || !is_name(list->v[n].text))
            return false;
        users[n - 1] = list->v[n].text;
    }
    *ret = (struct roster_shift){.users = users, .users_n = list->n - 1};
    return json_view_i64(&list->v[0], &ret->from_wall_ms);
}

static bool read_schedule(const struct json_view *o, struct arena *a, struct roster_schedule *ret)
{
    const struct json_view *shifts = NULL;
    int64_t previous_ms = INT64_MIN;

    *ret = (struct roster_schedule){.name = json_view_text(o, "name")};
    if (!is_name(ret->name))
        return false;
    if (JSON_GET(o, NULL, INTO("until_ms", &ret->until_wall_ms), INTO_ARRAY("shifts", &shifts)) < 0)
        return false;
    JSON_VIEW_EACH (shifts, it) {
        struct roster_shift shift;

        if (!read_shift(it, a, &shift) || shift.from_wall_ms <= previous_ms)
            return false;
        previous_ms = shift.from_wall_ms;
        *ARENA_PUSH(a, &ret->shifts) = shift;
    }
    return true;
}

int roster_decode(struct str text, struct arena *a, struct roster *ret, struct err *err)
{
    const struct json_view *o, *users = NULL, *schedules = NULL;
    struct roster r = {.site = STR_EMPTY};

    if (text.n > ROSTER_BYTES_MAX)
        return err_set(err, -E2BIG, "the roster is too large");
    if (json_view_parse_object(text, a, &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("site", &r.site), INTO("until_ms", &r.until_wall_ms),
                 INTO_ARRAY("users", &users), INTO_ARRAY("schedules", &schedules)) < 0)
        return err_set(err, -EINVAL, "the roster is malformed");
    JSON_VIEW_EACH (users, it) {
        if (!read_user(it, a, ARENA_PUSH(a, &r.users)))
            return err_set(err, -EINVAL, "user %zu of the roster is malformed", r.users.n);
    }
    JSON_VIEW_EACH (schedules, it) {
        if (!read_schedule(it, a, ARENA_PUSH(a, &r.schedules)))
            return err_set(err, -EINVAL, "schedule %zu of the roster is malformed", r.schedules.n);
    }
    r.until_wall_ms = standby_clamp_time(r.until_wall_ms);
    *ret = r;
    return 0;
}

/* ---- lookups ---- */

const struct roster_user *roster_find_user(const struct roster *r, struct str name)
{
    for (size_t n = 0; r != NULL && n < r->users.n; n++) {
        if (str_eq(r->users.v[n].user.name, name))
            return &r->users.v[n];
    }
    return NULL;
}

const struct roster_schedule *roster_find_schedule(const struct roster *r, struct str name)
{
    for (size_t n = 0; r != NULL && n < r->schedules.n; n++) {
        if (str_eq(r->schedules.v[n].name, name))
            return &r->schedules.v[n];
    }
    return NULL;
}

struct roster_shift roster_shift_at(const struct roster_schedule *s, int64_t wall_ms)
{
    bool has_expired = wall_ms >= s->until_wall_ms;
    struct roster_shift found = {.users_n = 0};

    VEC_EACH (&s->shifts, const struct roster_shift, shift) {
        /* A clock that has been set back gets the first shift. */
        if (shift->from_wall_ms > wall_ms && shift != s->shifts.v)
            break;
        if (!has_expired || shift->users_n > 0)
            found = *shift;
    }
    return found;
}
