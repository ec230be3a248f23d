#include "edge/core/standby/drill/record.h"

#include "common/base/json/json_output.h"
#include "common/core/escalation/standby_id.h"

#include <errno.h>

struct str drill_record_encode(const struct drill_record *r, struct arena *a)
{
    struct json_writer *w = json_start(a);

    JSON_PUT(w, KV("id", r->sent.id), KV("sent_ms", r->sent.wall_ms),
             KV("confirmed_id", r->confirmed.id), KV("confirmed_ms", r->confirmed.wall_ms),
             KV("confirmed_by", str_from(r->confirmed.by)));
    json_key_array(w, "recipients");
    for (const struct drill_recipient *to = r->sent.v; to < r->sent.v + r->sent.n; to++)
        JSON_OBJECT(w, KV_HEX("target", to->target_hash), KV("name", str_from(to->name)),
                    KV("code", str_from(to->code)));
    json_close_array(w);
    return json_finish(w);
}

int drill_record_decode(struct str text, struct drill_record *ret, struct err *err)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o, *recipients = NULL;

    memset(ret, 0, sizeof(*ret));
    if (json_view_parse_object(text, scratch, &o, err) < 0 ||
        JSON_GET(
            o, err, INTO("id", &ret->sent.id), INTO("sent_ms", &ret->sent.wall_ms),
            INTO("confirmed_id", &ret->confirmed.id), INTO("confirmed_ms", &ret->confirmed.wall_ms),
            INTO("confirmed_by", &ret->confirmed.by), INTO_ARRAY("recipients", &recipients)) < 0)
        return -EINVAL;
    if (json_view_count(recipients) > DRILL_RECIPIENTS_MAX)
        return err_set(err, -EINVAL, "the drill has too many recipients");
    JSON_VIEW_EACH (recipients, it) {
        struct drill_recipient *to = &ret->sent.v[ret->sent.n++];

        if (JSON_GET(it, err, INTO_HEX("target", &to->target_hash), INTO("name", &to->name),
                     INTO("code", &to->code)) < 0)
            return -EINVAL;
    }
    ret->sent.id = standby_clamp_time(ret->sent.id);
    ret->sent.wall_ms = standby_clamp_time(ret->sent.wall_ms);
    ret->confirmed.wall_ms = standby_clamp_time(ret->confirmed.wall_ms);
    return 0;
}

/* A drill's first confirmation wins, so that a repeated callback does not make it look recent. */
static bool replaces(const struct drill_confirmation *x, const struct drill_confirmation *y)
{
    if (x->id != y->id)
        return x->id > y->id;
    return x->wall_ms != y->wall_ms ? x->wall_ms < y->wall_ms : strcmp(x->by, y->by) < 0;
}

bool drill_record_merge(struct drill_record *into, const struct drill_record *from)
{
    bool has_drill = from->sent.id > into->sent.id;
    bool has_confirmation = replaces(&from->confirmed, &into->confirmed);

    if (has_drill)
        into->sent = from->sent;
    if (has_confirmation)
        into->confirmed = from->confirmed;
    return has_drill || has_confirmation;
}
