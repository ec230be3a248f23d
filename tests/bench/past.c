/* Every incident texts the same phone through Twilio and through an SMS gateway. Each node is at
 * its incident limit, so the cost of a page includes that of deleting an incident. */
#include "tests/bench/past.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/integrations/services/sms_code.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "global/core/cluster/node/state.h"
#include "global/core/incidents/record/incident_table.h"
#include "tests/bench/virtual_node.h"

#include <stdio.h>

#define TWILIO_URL "https://g/api/v1/twilio"
#define SECRET "0123456789abcdef"
#define NUMBER "491711"
#define PAST_BATCH 50

static const char config_text[] =
    "receivers:\n"
    "- {name: sms, digest: false, twilio_configs: [{account_sid: AC1, secret: " SECRET ",\n"
    "   from: '+1', to: '{{ .User.phone }}', answer_url: '" TWILIO_URL "'}]}\n"
    "- {name: modem, digest: false, request_configs: [{url: 'http://modem/',\n"
    "   body: '{{ .SMS.Text }}', sms: {to: '+" NUMBER "', code_prefix: G,\n"
    "   delivered: [done], callback_secret: " SECRET "}}]}\n"
    "users: [{name: ann, contacts: {phone: '+" NUMBER "'},\n"
    "         notify: [{receiver: sms}, {receiver: modem}]}]\n"
    "teams: [{name: root, escalation_policy: sre}]\n"
    "escalation_policies: [{name: sre, steps: [{notify: [{user: ann}], delay: 5m}]}]\n"
    "cluster: {secret_file: key}\n"
    "group_wait: 0s\n";

struct subject {
    struct node *node;
    size_t alerts;
    struct arena *arena;
};

static char last_code[1 + SMS_CODE_DIGITS + 1];

static void note_code(const struct engine_send *send)
{
    if (str_starts(send->body, STR("G")))
        str_copy(last_code, sizeof(last_code), str_sub(send->body, 0, sizeof(last_code) - 1));
}

static struct global *global_of(const struct subject *s)
{
    return CONTAINER_OF(s->node->engine, struct global, engine);
}

static const struct incident *newest(const struct subject *s)
{
    return incident_last(global_of(s));
}

static void wait_on_duty(struct subject *s, int64_t ms)
{
    for (; ms > 0; ms -= TERM_MS) {
        node_advance(s->node, TERM_MS);
        node_grant(s->node, 0);
    }
}

static void report_alerts(struct subject *s, size_t n, bool resolved)
{
    send_alerts(s->node,
                &(struct alerts){.first = s->alerts, .n = n, .batch = n, .resolved = resolved});
    s->alerts += resolved ? n : 0;
}

/* ---- the messages ---- */

static void post(struct subject *s, struct engine_request r)
{
    r.id = ++s->node->requests;
    r.listener = LISTENER_WEB;
    r.method = STR("POST");
    node_step(s->node, &(struct engine_input){.kind = ENGINE_REQUEST, .request = r});
    node_settle(s->node);
}

static void page(void *s)
{
    report_alerts(s, 1, false);
}

static void acknowledge(void *arg)
{
    struct subject *s = arg;

    post(s, (struct engine_request){
                .who = {.kind = PRINCIPAL_USER, .user = STR("ann")},
                .path = arena_fmt(s->arena, "/api/v1/incidents/%.12s/ack", newest(s)->id),
                .content_type = STR("application/json"),
                .body = STR("{}")});
}

static void text(struct subject *s, const char *body)
{
    struct str fields = arena_fmt(s->arena, TWILIO_URL "Body%.8sFrom+" NUMBER "MessageSidSM%032zx",
                                  body, s->alerts);
    struct buf signature CLEARED = BUF_EMPTY;
    uint8_t digest[SHA1_BYTES];

    if (!hmac_sha1(STR(SECRET), fields, digest))
        abort();
    base64_add(&signature, (struct str){(const char *)digest, sizeof(digest)}, false);
    post(s, (struct engine_request){
                .path = STR("/api/v1/twilio"),
                .signature = buf_str(&signature),
                .body = arena_fmt(s->arena, "Body=%.8s&From=%%2B" NUMBER "&MessageSid=SM%032zx",
                                  body, s->alerts)});
}

static void reply_one(void *s)
{
    text(s, "1");
}

static void reply_id(void *s)
{
    text(s, newest(s)->id);
}

static void call_back(struct subject *s, struct str fields)
{
    post(s, (struct engine_request){
                .path = STR("/api/v1/sms"), .query = STR("secret=" SECRET), .body = fields});
}

static void reply_code(void *arg)
{
    struct subject *s = arg;

    call_back(s, arena_fmt(s->arena, "from=" NUMBER "&text=%s", last_code));
}

static void report_delivery(void *arg)
{
    struct subject *s = arg;

    call_back(s, arena_fmt(s->arena, "status=done&id=%s%c" NUMBER, last_code, SMS_ID_SEPARATOR));
}

enum { PAGE, REPORT, FIRST_ANSWER };

static const struct {
    const char *name;
    void (*run)(void *subject);
} messages[] = {
    [PAGE] = {"page", page},
    [REPORT] = {"gateway's delivery report", report_delivery},
    [FIRST_ANSWER] = {"acknowledgement by the API", acknowledge},
    {"Twilio reply with 1", reply_one},
    {"Twilio reply with an ID", reply_id},
    {"gateway reply with a code", reply_code},
};

#define MESSAGES ARRAY_SIZE(messages)

/* ---- measuring ---- */

struct costs {
    double sum[MESSAGES], count[MESSAGES];
};

static struct subject subject_with_past(size_t incidents)
{
    struct subject s = {.node = node_create("g1", config_text, 1), .arena = arena_new(0)};

    s.node->on_send = note_code;
    global_of(&s)->context.limits.incidents_max = incidents;
    while (s.alerts < incidents) {
        report_alerts(&s, PAST_BATCH, false);
        wait_on_duty(&s, TERM_MS);
        report_alerts(&s, PAST_BATCH, true);
    }
    wait_on_duty(&s, 2 * MS_PER_H);
    return s;
}

static void measure(struct subject *s, size_t message, struct costs *c)
{
    struct hierarchy_cost cost;

    meter_run(messages[message].run, s);
    cost = hierarchy_cost();
    c->sum[message] += cost.blocks > 0 ? (double)cost.blocks : cost.cpu_s * 1e6;
    c->count[message]++;
}

static void require_effect(bool has_effect, size_t message)
{
    if (has_effect)
        return;
    (void)fprintf(stderr, "the %s had no effect\n", messages[message].name);
    exit(1);
}

static void run_incident(struct subject *s, size_t answer, struct costs *c)
{
    bool is_confirmed = false;

    measure(s, PAGE, c);
    require_effect(newest(s)->facts.paged.n == 2, PAGE);
    measure(s, REPORT, c);
    VEC_EACH (&newest(s)->facts.deliveries, const struct delivery, d)
        is_confirmed |= d->confirmed;
    require_effect(is_confirmed, REPORT);
    measure(s, answer, c);
    require_effect(incident_acked(newest(s)), answer);
    report_alerts(s, 1, true);
    wait_on_duty(s, 3 * TERM_MS);
}

int past_compare(size_t few, size_t many, size_t rounds, double ratio_max)
{
    struct subject subjects[] = {subject_with_past(few), subject_with_past(many)};
    struct costs costs[2] = {0};
    int failed = 0;

    /* The nodes take turns, so that changes in the machine's load affect both. */
    for (size_t n = 0; n < 2 * rounds; n++) {
        for (size_t answer = FIRST_ANSWER; answer < MESSAGES; answer++)
            run_incident(&subjects[n % 2], answer, &costs[n % 2]);
    }
    printf("%-28s %8zu %8zu resolved incidents\n",
           hierarchy_cost().blocks > 0 ? "blocks with" : "CPU microseconds with", few, many);
    for (size_t m = 0; m < MESSAGES; m++) {
        double low = costs[0].sum[m] / costs[0].count[m],
               high = costs[1].sum[m] / costs[1].count[m];

        printf("%-28s %8.0f %8.0f %6.2f times\n", messages[m].name, low, high, high / low);
        failed |= high > low * ratio_max;
    }
    for (size_t n = 0; n < ARRAY_SIZE(subjects); n++) {
        node_free(subjects[n].node, incident_count(global_of(&subjects[n])));
        arena_free(subjects[n].arena);
    }
    return failed;
}
