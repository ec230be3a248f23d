#include "global/core/api/profiles/profile_api.h"

#include "common/core/api/response.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/email.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/integrations/services/twilio.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/paging/contact_validation.h"
#include "global/core/views/organization/people_api.h"

/* Returns the user's own phone number or email address that the integration sends to, or "". Other
 * contact details are never returned, because they may be keys or secret URLs. */
static struct str own_address(const struct receiver_integration *to, const struct person *p,
                              struct arena *a)
{
    if (to->integration == &integration_twilio ||
        sms_gateway_of(to->integration, to->config) != NULL)
        return integration_phone_number(to, p, a);
    if (to->integration != &integration_email)
        return STR_EMPTY;
    LABELS_EACH (&p->user.contacts, contact) {
        if (contact_is_address(((const struct email_config *)to->config)->to, contact->name))
            return contact->value;
    }
    return STR_EMPTY;
}

/* Returns the number that calls or texts the user, or "" if the sender is not a fixed number. */
static struct str calling_number(const struct receiver_integration *to, struct arena *a)
{
    struct str from;

    if (to->integration != &integration_twilio)
        return STR_EMPTY;
    from = phone_number(((const struct twilio_config *)to->config)->from, a);
    return str_starts(from, STR("+")) && !str_contains(from, STR("{{")) ? from : STR_EMPTY;
}

static const char *method_of(const struct receiver_integration *to)
{
    if (to->is_call)
        return "call";
    if (sms_gateway_of(to->integration, to->config) != NULL)
        return "sms";
    return integration_sends_sms(to) ? "sms" : to->integration->name;
}

static void add_rule(struct json_writer *w, const struct person *p, const struct user_rule *rule,
                     struct arena *a)
{
    json_open_object(w);
    JSON_PUT(w, KV("receiver", rule->receiver->name), KV("after_ms", rule->after_ms),
             kv_bool("low_urgency", rule->low_urgency));
    json_key_array(w, "methods");
    for (size_t i = 0; i < rule->receiver->n; i++) {
        const struct receiver_integration *to = &rule->receiver->v[i];

        JSON_OBJECT(w, KV("method", method_of(to)), KV("address", own_address(to, p, a)),
                    KV("from", calling_number(to, a)));
    }
    json_close_array(w);
    json_close_object(w);
}

void profile_get(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct person *p = global_config_find_user(node_config(g), r->who.user);
    struct arena *a = out_arena(out);
    struct json_writer *w = response_begin(out);

    JSON_PUT(w, KV("name", r->who.user), kv_bool("is_user", p != NULL),
             KV("time_zone", p != NULL ? p->user.time_zone : STR_EMPTY),
             KV("warning", p != NULL ? person_contact_warning(g, p, a) : STR_EMPTY));
    people_put_teams(w, node_config(g), r->who.user);
    json_key_array(w, "notification_rules");
    for (size_t i = 0; p != NULL && i < p->rules_n; i++)
        add_rule(w, p, &p->rules[i], a);
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}
