#include "common/core/model/incident_actions.h"

#define VERB(name, permission, ...) {#name, __VA_ARGS__},

const struct incident_verb incident_verbs[] = {INCIDENT_ACTIONS(VERB){.name = NULL}};

const struct incident_verb *incident_verb_find(struct str name)
{
    for (const struct incident_verb *v = incident_verbs; v->name != NULL; v++) {
        if (str_eq_c(name, v->name))
            return v;
    }
    return NULL;
}
