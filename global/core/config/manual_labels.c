#include "global/core/config/manual_labels.h"

#include "global/core/config/config.h"

bool labels_are_manual(struct labels l)
{
    return str_eq(labels_get(l, STR("alertname")), STR(MANUAL_ALERTNAME));
}

struct manual_recipient manual_recipient_of(struct labels l)
{
    struct str user = labels_get(l, STR(MANUAL_USER_LABEL));
    struct str schedule = labels_get(l, STR(MANUAL_SCHEDULE_LABEL));

    if (user.n > 0)
        return (struct manual_recipient){"user", user};
    if (schedule.n > 0)
        return (struct manual_recipient){"schedule", schedule};
    return (struct manual_recipient){"team", labels_get(l, STR(MANUAL_TEAM_LABEL))};
}

const struct team *team_recipient_or_owner(const struct global_config *c, struct labels l)
{
    const struct team *t = labels_are_manual(l)
                               ? global_config_find_team(c, labels_get(l, STR(MANUAL_TEAM_LABEL)))
                               : NULL;

    return t != NULL ? t : team_owner(c, l);
}
