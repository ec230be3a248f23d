/* Adds the changes that arrive through a service such as Twilio or Slack to the audit log. */
#pragma once

#include "common/core/engine/engine.h"

/* `service`, `action` and `why` are static strings. The other strings are copied. */
static inline void service_audit_denial(struct out *out, const char *service, const char *action,
                                        struct str user, struct str object, const char *why)
{
    out_audit(out, &(struct audit_entry){.action = action,
                                         .object = arena_str(out_arena(out), object),
                                         .denied = str_from(why),
                                         .who = {.kind = PRINCIPAL_USER,
                                                 .by = LOGIN_SERVICE,
                                                 .user = arena_str(out_arena(out), user),
                                                 .login = str_from(service)}});
}

static inline void service_audit(struct out *out, const char *service, const char *action,
                                 struct str user, struct str object)
{
    service_audit_denial(out, service, action, user, object, "");
}
