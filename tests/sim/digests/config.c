/* Generates the random settings of a seed, and writes the configuration as YAML. */
#include "tests/sim/digests/digests.h"

#include "tests/sim/twilio.h"

const char *const dig_user_names[DIG_USERS] = {"ann", "bob", "cleo", "rita"};

struct dig_plan dig_plan_draw(uint64_t seed)
{
    struct dig_plan plan;
    struct rand r;

    rand_seed(&r, hash_mix(seed, 200));
    /* A short delay ends a step while its pages are queued. With a long delay, the next step cannot
     * hide a lost page. */
    plan.delay_ms = rand_chance(&r, 3000) ? rand_between(&r, 60, 120) * MS_PER_S
                                          : rand_between(&r, 4, 8) * MS_PER_MIN;
    plan.call_after_ms = rand_between(&r, 10, 50) * MS_PER_S;
    plan.response_ms = rand_chance(&r, 5000) ? 300 : 3 * MS_PER_S;
    plan.replies_per_10000 = (unsigned)rand_between(&r, 0, 3000);
    plan.refusals_per_10000 = rand_chance(&r, 3000) ? 1000 : 0;
    plan.undelivered_per_10000 = rand_chance(&r, 3000) ? 2000 : 0;
    return plan;
}

enum dig_user dig_step_user(const struct sim_alert *a, unsigned phase, unsigned step)
{
    if (phase > 0)
        return DIG_RITA;
    if (step > 0)
        return DIG_BOB;
    return strcmp(a->team, "storage") == 0 ? DIG_CLEO : DIG_ANN;
}

/* The template of all messages. provider.c splits the message at the commas. The end marker has
 * parentheses, because the key of a link can contain any word. */
#define TEXT \
    "'BEGIN,{{ .Incident.ID }},{{ .Incident.URL }},{{ .Incident.Urgency }},{{ if .Digest }}" \
    "{{ if .Digest.Triggered }}page{{ else }}resolved{{ end }},{{ .Digest.Code }}," \
    "{{ range .Digest.Incidents }}{{ .Title }} {{ end }}" \
    "{{ else }}{{ .Incident.Reason }},,{{ .Incident.Title }}{{ end }},(END)'"

/* Digests and pacing have their default settings. */
static void add_receiver(struct buf *b, const char *name, enum dig_method method, const char *to,
                         bool has_answer_url)
{
    buf_add_fmt(b,
                "- name: %s\n"
                "  twilio_configs:\n"
                "  - {api_url: 'http://twilio', " TWILIO_ACCOUNT_YML ", to: '%s', %s\n"
                "     %s: " TEXT "}\n",
                name, to, has_answer_url ? "answer_url: '" TWILIO_ANSWER_URL "'," : "",
                method == DIG_SMS ? "way: sms, text" : "way: call, speech");
}

static void add_team(struct buf *b, const char *name)
{
    buf_add_fmt(b, "- {name: %s, owns: ['team=\"%s\"'], escalation_policy: %s}\n", name, name,
                name);
}

static void add_policy(struct buf *b, const char *name, enum dig_user first, int64_t delay_s)
{
    buf_add_fmt(b,
                "- name: %s\n"
                "  repeat: 1\n"
                "  steps: [{notify: [{user: %s}], delay: %lds}, "
                "{notify: [{user: bob}], delay: %lds}]\n",
                name, dig_user_names[first], delay_s, delay_s);
}

void dig_add_global_yml(struct buf *b, const struct sim *s)
{
    const struct dig_plan *plan = &digests_of(s)->plan;
    int64_t delay_s = plan->delay_ms / MS_PER_S;

    buf_add_str(b, STR("receivers:\n"));
    add_receiver(b, "sms", DIG_SMS, "{{ .User.phone }}", true);
    add_receiver(b, "call", DIG_CALL, "{{ .User.phone }}", true);
    buf_add_str(b, STR("users:\n"));
    for (int i = 0; i < DIG_USERS; i++)
        buf_add_fmt(b,
                    "- {name: %s, contacts: {phone: '+1415555011%d'},\n"
                    "   notify: [{receiver: sms}, {receiver: call, after: %lds}]}\n",
                    dig_user_names[i], i, plan->call_after_ms / MS_PER_S);
    buf_add_fmt(b,
                "escalation_policies:\n"
                "- {name: root, steps: [{notify: [{user: rita}], delay: %lds}]}\n",
                delay_s);
    add_policy(b, "platform", DIG_ANN, delay_s);
    add_policy(b, "storage", DIG_CLEO, delay_s);
    buf_add_str(b, STR("teams:\n- {name: root, escalation_policy: root}\n"));
    add_team(b, "platform");
    add_team(b, "storage");
}

void dig_add_standby_yml(struct buf *b, const struct sim *s)
{
    int64_t delay_s = digests_of(s)->plan.delay_ms / MS_PER_S;

    buf_add_str(b, STR("receivers:\n"));
    add_receiver(b, "sms-ann", DIG_SMS, "+14155550110", false);
    add_receiver(b, "call-ann", DIG_CALL, "+14155550110", false);
    add_receiver(b, "sms-bob", DIG_SMS, "+14155550111", false);
    buf_add_fmt(
        b,
        "standby:\n"
        "  steps:\n"
        "  - {notify: [{receiver: sms-ann, user: ann}, {receiver: call-ann}], delay: %lds}\n"
        "  - {notify: [{receiver: sms-bob, user: bob}], delay: %lds}\n",
        delay_s, delay_s);
}
