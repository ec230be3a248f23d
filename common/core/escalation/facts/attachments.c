#include "common/core/escalation/facts/attachments.h"

#include "common/base/vec.h"

bool ack_is_attachment(const struct ack *a)
{
    return a->snooze_ms > 0 && str_starts(str_from(a->id), STR(ATTACHMENT_ID_PREFIX));
}

bool ack_is_from_attaching(const struct ack *a)
{
    return ack_is_attachment(a) || str_starts(str_from(a->id), STR(CAUSE_ID_PREFIX));
}

const struct ack *attachment_snooze(const struct incident_facts *f)
{
    const struct ack *newest = NULL;

    VEC_EACH (&f->shared.acks, const struct ack, a) {
        if (!a->revoked && ack_is_attachment(a) && (newest == NULL || ack_cmp(a, newest) > 0))
            newest = a;
    }
    return newest;
}

bool action_is_attachment(const struct incident_facts *f, const struct incident_action *d)
{
    const struct ack *snooze = action_is(d, ACTION_ATTACHED) ? attachment_snooze(f) : NULL;

    return snooze != NULL && strncmp(d->acks, snooze->id, ACTION_ACK_ID_N) == 0;
}

const struct incident_action *attachment_of(const struct incident_facts *f)
{
    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (action_is_attachment(f, d))
            return d;
    }
    return NULL;
}

bool is_attached_to(const struct incident_facts *f, const char *cause)
{
    const struct incident_action *d = attachment_of(f);

    return d != NULL && strcmp(d->name, cause) == 0;
}

const struct incident_action *latest_attachment(const struct incident_facts *f)
{
    const struct incident_action *latest = NULL;

    VEC_EACH (&f->actions, const struct incident_action, d) {
        if (action_is(d, ACTION_ATTACHED))
            latest = d;
    }
    return latest;
}

const char *latest_cause_id(const struct incident_facts *f)
{
    const struct incident_action *latest = attachment_of(f);

    if (latest != NULL)
        return latest->name;
    latest = latest_attachment(f);
    if (latest == NULL)
        return NULL;
    VEC_EACH (&f->shared.acks, const struct ack, a) {
        if (str_starts(str_from(a->id), STR(TAKE_BACK_ID_PREFIX)) &&
            a->at_wall_ms >= latest->at_wall_ms)
            return NULL;
    }
    return latest->name;
}
