#include "global/core/incidents/record/holder.h"

#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/record/system_alert.h"

struct holder incident_holder(const struct global *g, const struct incident *i)
{
    struct holder ret = {.team = i->team};

    if (i->facts.shared.owner.user[0] != '\0') {
        ret.user = global_config_find_user(node_config(g), str_from(i->facts.shared.owner.user));
    } else if (i->facts.shared.owner.run == 0 && system_alert_is_manual(i->system)) {
        struct manual_recipient to = manual_recipient_of(i->system->labels);

        if (strcmp(to.kind, "schedule") == 0)
            ret.schedule = global_config_find_schedule(node_config(g), to.name);
    }
    return ret;
}

bool incident_has_assignee(const struct global *g, const struct incident *i)
{
    struct holder holder = incident_holder(g, i);

    return holder.user != NULL || holder.schedule != NULL;
}

const struct team *incident_assigned_team(const struct global *g, const struct incident *i)
{
    return i != NULL && i->facts.shared.owner.run > 0
               ? global_config_find_team(node_config(g), str_from(i->facts.shared.team_name))
               : NULL;
}

const struct team *incident_team_for(const struct global *g, const struct incident *i,
                                     struct labels alert)
{
    const struct team *assigned = incident_assigned_team(g, i);

    return assigned != NULL ? assigned : team_recipient_or_owner(node_config(g), alert);
}
