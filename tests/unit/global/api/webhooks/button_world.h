/* Test fixture in which the user ann is paged through a receiver with buttons. */
#pragma once

#include "global/core/api/webhooks/button_press.h"
#include "tests/unit/global/cluster_pair.h"

#define WEBHOOK_SECRET "a-long-webhook-secret"
#define PAGED_BY(integration) \
    "receivers:\n" \
    "- {name: phone, " integration "}\n" \
    "- {name: lead, webhook_configs: [{url: 'http://lead/'}]}\n" \
    "users:\n" \
    "- {name: ann, contacts: {telegram: '1'}, notify: [{receiver: phone}]}\n" \
    "- {name: bob, contacts: {telegram: '2'}, notify: [{receiver: lead}]}\n" \
    "- {name: viewer, contacts: {telegram: '3'}, notify: [{receiver: lead}]}\n" \
    "- {name: twin1, contacts: {telegram: '4'}, notify: [{receiver: lead}]}\n" \
    "- {name: twin2, contacts: {telegram: '4'}, notify: [{receiver: lead}]}\n" \
    "escalation_policies:\n" \
    "- name: p\n" \
    "  ack_timeout: 10m\n" \
    "  repeat: 9\n" \
    "  steps:\n" \
    "  - {notify: [{user: ann}], delay: 5m}\n" \
    "  - {notify: [{receiver: lead}], delay: 5m}\n" \
    "teams:\n" \
    "- {name: root, escalation_policy: p, members: [bob]}\n"
#define BUTTONS "buttons: {telegram: {webhook_secrets: [" WEBHOOK_SECRET "]}}\n"
#define CLUSTER \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

static inline void respond(struct world *w, size_t n, int status, const char *body)
{
    struct engine_input in = {.kind = ENGINE_DELIVERED};

    w->sent.v[n].done = true;
    in.delivery = (struct engine_delivery){.send_id = w->sent.v[n].id,
                                           .status = status,
                                           .body = str_from(body),
                                           .content_type = STR("application/json"),
                                           .retry_after_ms = -1};
    world_step(w, &in);
}

static inline bool is_poll(const struct page_sent *p)
{
    return strstr(p->url, "/receipts/R") != NULL;
}

/* Accepts all messages with a body that suits every service. Polls are left unanswered. */
static inline void accept_messages(struct world *w)
{
    for (size_t n = 0; n < w->sent.n; n++) {
        char body[128];

        (void)snprintf(
            body, sizeof(body),
            "{\"ok\":true,\"status\":1,\"receipt\":\"R%zu\",\"channel\":\"D1\",\"ts\":\"1.%zu\"}",
            n, n);
        if (!w->sent.v[n].done && !w->sent.v[n].cancelled && !is_poll(&w->sent.v[n]))
            respond(w, n, 200, body);
    }
}

static inline void run(struct world *w, int64_t ms)
{
    for (; ms > 0; ms -= MS_PER_S) {
        advance_with_duty(w, fra_e1, UUID_A, MS_PER_S);
        accept_messages(w);
    }
}

/* Opens an incident for each number from `first` to `last`. */
static inline void fire(struct world *w, unsigned first, unsigned last)
{
    for (unsigned n = first; n <= last; n++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "A%u", n);
        SEND_ALERT(w, fra_e1, UUID_A, .seq = n, .fp = n, .name = name);
        accept_messages(w);
    }
}

static inline void start_paged(struct world *w, const char *config)
{
    world_init_config(w, "g1", config);
    grant(w, fra_e1, UUID_A);
    fire(w, 1, 1);
}

static inline struct cluster_pair *start_paged_pair(const char *config)
{
    struct cluster_pair *p = pair_new(config, NULL);

    pair_grant_duty(p);
    PAIR_SEND_ALERT(p, .seq = 1);
    pair_run(p, MS_PER_S);
    accept_messages(&p->v[0]);
    pair_run(p, 2 * MS_PER_S);
    return p;
}

/* Checks the first letter of each incident's state, oldest first. */
#define assert_states(w, want) assert_string_equal(states_of((w), (char[16]){0}), (want))

static inline const char *states_of(struct world *w, char ret[16])
{
    size_t n = 0;

    for (struct incident *i = incident_first(world_global(w)); i != NULL && n < 15;
         i = incident_next(i)) {
        if (i->system == NULL)
            ret[n++] = incident_state(i)[0];
    }
    return ret;
}
