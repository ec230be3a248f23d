#include "common/core/monitoring/team_path.h"

#include "common/core/model/labels_json.h"
#include "common/core/monitoring/silence_reach.h"

static const struct json_field fields[] = {
    JSON_FIELD(struct team_path, "team", team),
    JSON_FIELD(struct team_path, "state", state),
    JSON_FIELD(struct team_path, "receiver", receiver, .optional = true),
    JSON_FIELD(struct team_path, "cause", cause, .optional = true),
    JSON_FIELD(struct team_path, "action", action, .optional = true),
    JSON_FIELD(struct team_path, "silence", silence, .optional = true),
};

void team_path_write(struct json_writer *w, const struct team_path *p)
{
    json_open_object(w);
    JSON_PUT_FIELDS(w, fields, p);
    labels_put_json(w, "labels", p->labels);
    json_close_object(w);
}

bool team_path_read(const struct json_view *o, struct arena *a, struct team_path *ret)
{
    const struct json_view *labels = json_view_find(o, STR("labels"));

    *ret = (struct team_path){.state = PATH_UNKNOWN};
    ret->team = ret->receiver = ret->cause = ret->action = ret->silence = STR_EMPTY;
    return json_view_is(labels, JSON_OBJECT) && JSON_GET_FIELDS(o, fields, ret, NULL) == 0 &&
           ret->state < PATH_STATES && labels_read_view(labels, a, &ret->labels);
}

struct labels team_path_fixed_labels(struct labels l, const struct matchers *owns, struct arena *a)
{
    for (size_t i = 0; i < owns->n; i++) {
        if (owns->v[i].op != MATCH_EQ)
            l = labels_with(a, l, owns->v[i].name, STR_EMPTY);
    }
    return l;
}

void team_path_set_silence(struct team_path *p, const struct silence *s, struct str command,
                           struct now now, struct arena *a)
{
    if (p->action.n > 0)
        return;
    p->silence = s->id;
    p->cause = arena_fmt(a, "a silence %s", silence_description(s, now, a));
    if (silence_outlasts(s, MAINTENANCE_WINDOW_MS))
        p->action = arena_fmt(a, "Unless the silence is intended, run: " STR_FMT, STR_ARG(command));
}
