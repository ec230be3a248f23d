/* Generates a random configuration, and writes it as YAML for the production loaders. */
#include "tests/sim/escalation/escalation.h"

#include "tests/sim/twilio.h"

/* Number of users in the owning team. The remaining users belong to root. */
#define OWNER_USERS 6

const char *const esc_user_names[ESC_USERS] = {"ann", "bob", "cleo", "dan",
                                               "eve", "fay", "rita", "sam"};
const char *const esc_method_names[ESC_METHODS] = {"push", "sms", "call"};
const char *const esc_schedule_names[ESC_SCHEDULES] = {"front", "back", "sre"};

/* ---- Generating a plan ---- */

static int draw(struct rand *r, int low, int high)
{
    return (int)rand_between(r, low, high);
}

static int64_t draw_seconds(struct rand *r, int low, int high)
{
    return draw(r, low, high) * MS_PER_S;
}

static int draw_member(struct rand *r, bool of_root)
{
    return of_root ? draw(r, OWNER_USERS, ESC_USERS - 1) : draw(r, 0, OWNER_USERS - 1);
}

static void draw_user(struct rand *r, struct esc_user *u, bool unreliable)
{
    static const unsigned failures[] = {0, 3000, 7000, 10000};
    int first = draw(r, 0, ESC_METHODS - 1), stride = draw(r, 1, ESC_METHODS - 1);
    int64_t after_ms = 0;

    u->rules_n = draw(r, 1, ESC_METHODS);
    for (int i = 0; i < u->rules_n; i++) {
        u->rules[i] = (struct esc_rule){(first + i * stride) % ESC_METHODS, after_ms};
        after_ms += draw_seconds(r, 30, 180);
    }
    u->failures_per_10000 = unreliable ? failures[rand_below(r, ARRAY_SIZE(failures))] : 0;
}

static void draw_schedule(struct rand *r, struct esc_schedule *schedule, bool of_root)
{
    int64_t from = 0;

    schedule->shifts_n = draw(r, 1, ESC_SHIFTS_MAX);
    for (int i = 0; i < schedule->shifts_n; i++) {
        schedule->shifts[i].from = from;
        schedule->shifts[i].user = draw_member(r, of_root);
        from += draw(r, 3, 12) * MS_PER_MIN;
    }
}

static struct esc_target draw_target(struct rand *r, bool of_root)
{
    if (rand_chance(r, 3500))
        return (struct esc_target){ESC_TO_USER, draw_member(r, of_root)};
    return (struct esc_target){ESC_TO_SCHEDULE, of_root ? ESC_SRE : draw(r, ESC_FRONT, ESC_BACK)};
}

static void draw_policy(struct rand *r, struct esc_policy *p, bool of_root)
{
    p->steps_n = draw(r, 1, of_root ? 2 : ESC_STEPS_MAX);
    p->repeat = rand_chance(r, 6000) ? 0 : draw(r, 1, 2);
    for (int i = 0; i < p->steps_n; i++) {
        struct esc_target *targets = p->steps[i].targets;

        targets[0] = draw_target(r, of_root);
        targets[1] = draw_target(r, of_root);
        p->steps[i].targets_n = 1;
        if (rand_chance(r, 2500) &&
            (targets[0].kind != targets[1].kind || targets[0].index != targets[1].index))
            p->steps[i].targets_n = 2;
    }
}

static void draw_version(struct rand *r, struct esc_version *v)
{
    for (int i = 0; i < ESC_SCHEDULES; i++)
        draw_schedule(r, &v->schedules[i], i == ESC_SRE);
    for (int phase = 0; phase < ESC_PHASES; phase++) {
        for (int i = 0; i < v->policies[phase].steps_n; i++)
            v->policies[phase].steps[i].delay_ms = draw_seconds(r, 60, 300);
    }
}

void esc_plan_draw(struct esc_plan *ret, uint64_t seed)
{
    struct rand r;
    bool unreliable;

    rand_seed(&r, hash_mix(seed, 100));
    unreliable = rand_chance(&r, 6000);
    for (int i = 0; i < ESC_USERS; i++)
        draw_user(&r, &ret->users[i], unreliable);
    for (int phase = 0; phase < ESC_PHASES; phase++)
        draw_policy(&r, &ret->versions[0].policies[phase], phase == ESC_ROOT);
    ret->versions[1] = ret->versions[0];
    draw_version(&r, &ret->versions[0]);
    draw_version(&r, &ret->versions[1]);
    ret->changed_at =
        rand_chance(&r, 3000) ? rand_between(&r, ESC_WARM_UP_MS, ESC_FAULTS_END_MS) : ESC_NEVER;
    ret->stop = rand_chance(&r, 5000);
    ret->hold = rand_chance(&r, 2000);
    ret->reports = rand_chance(&r, 8000);
    ret->ack_timeout_ms = rand_chance(&r, 6500) ? draw_seconds(&r, 50, 400) : 0;
    ret->standby_delay_ms = rand_chance(&r, 6000) ? draw_seconds(&r, 120, 600) : 0;
    ret->silent_after_ms = draw_seconds(&r, 45, 120);
    ret->acks_per_10000 = (unsigned)draw(&r, 500, 5000);
    ret->standby_timeout = rand_chance(&r, 3000);
}

/* ---- Querying a plan ---- */

const struct esc_version *esc_version_at(const struct esc_plan *plan, int64_t t)
{
    return &plan->versions[t >= plan->changed_at];
}

static unsigned on_call(const struct esc_schedule *schedule, int64_t from, int64_t to)
{
    unsigned users = 0;

    for (int i = 0; i < schedule->shifts_n && from <= to; i++) {
        int64_t ends = i + 1 < schedule->shifts_n ? schedule->shifts[i + 1].from : ESC_NEVER;

        if (schedule->shifts[i].from <= to && ends > from)
            users |= BIT(schedule->shifts[i].user);
    }
    return users;
}

unsigned esc_target_users(const struct esc_plan *plan, struct esc_target target, int64_t from,
                          int64_t to)
{
    int index = target.kind == ESC_TO_TEAM ? ESC_BACK : target.index;

    if (target.kind == ESC_TO_USER)
        return BIT(index);
    return on_call(&plan->versions[0].schedules[index], from, min_i64(to, plan->changed_at)) |
           on_call(&plan->versions[1].schedules[index], max_i64(from, plan->changed_at), to);
}

int esc_rule_of(const struct esc_user *user, enum esc_method method)
{
    for (int i = 0; i < user->rules_n; i++) {
        if (user->rules[i].method == method)
            return i;
    }
    return -1;
}

/* ---- Writing the YAML ---- */

/* The message template for all providers. providers.c splits the message at the commas. */
#define PAGE_TEXT \
    "'BEGIN,{{ .Status }},{{ .CommonLabels.instance }},{{ index .User \"name\" }}," \
    "{{ .Incident.ID }},{{ .Incident.Phase }},{{ .Incident.Round }},{{ .Incident.Step }}," \
    "{{ .Incident.Reason }},{{ .PossibleDuplicate }},END'"
#define REQUEST_CONFIGS(name) \
    "request_configs: [{url: 'http://" name "/', send_resolved: false, form: {Body: " PAGE_TEXT \
    "}}]"

/* The checkers expect each page separately and on time. --digests tests digests and pacing. */
static void add_receivers(struct buf *b, const struct esc_plan *plan)
{
    buf_add_str(b, STR("receivers:\n- {name: push, " REQUEST_CONFIGS("push") "}\n"));
    for (int method = ESC_SMS; method <= ESC_CALL; method++) {
        const char *name = esc_method_names[method];

        buf_add_fmt(b,
                    "- name: %s\n"
                    "  digest: false\n"
                    "  twilio_configs:\n"
                    "  - {api_url: 'http://%s', way: %s, account_sid: AC%032d, secret: %s,\n"
                    "     from: '+14155550100', to: '{{ .User.phone }}', send_interval: 0s, %s\n"
                    "     %s: " PAGE_TEXT "}\n",
                    name, name, name, 0, TWILIO_TOKEN,
                    plan->reports ? "answer_url: 'https://tocsin.example.org/api/v1/twilio'," : "",
                    method == ESC_SMS ? "text" : "speech");
    }
}

static void add_users(struct buf *b, const struct esc_plan *plan)
{
    buf_add_str(b, STR("users:\n"));
    for (int i = 0; i < ESC_USERS; i++) {
        const struct esc_user *u = &plan->users[i];

        buf_add_fmt(b, "- {name: %s, contacts: {phone: '+1415555011%d'}, notify: [",
                    esc_user_names[i], i);
        for (int k = 0; k < u->rules_n; k++)
            buf_add_fmt(b, "%s{receiver: %s, after: %lds}", k > 0 ? ", " : "",
                        esc_method_names[u->rules[k].method], u->rules[k].after_ms / MS_PER_S);
        buf_add_str(b, STR("]}\n"));
    }
}

/* Writes each shift as a layer that overrides the previous layers from its start time. A run starts
 * at midnight. */
static void add_schedule(struct buf *b, const char *name, const struct esc_schedule *schedule)
{
    buf_add_fmt(b, "- name: %s\n  time_zone: UTC\n  layers:\n", name);
    for (int i = 0; i < schedule->shifts_n; i++) {
        buf_add_fmt(b, "  - {users: [%s]", esc_user_names[schedule->shifts[i].user]);
        if (i > 0)
            buf_add_fmt(b, ", start: '2026-01-01 00:%02ld'", schedule->shifts[i].from / MS_PER_MIN);
        buf_add_str(b, STR("}\n"));
    }
}

static void add_policy(struct buf *b, const char *name, const struct esc_policy *p,
                       int64_t ack_timeout_ms)
{
    buf_add_fmt(b, "- name: %s\n  steps:\n", name);
    for (int i = 0; i < p->steps_n; i++) {
        buf_add_fmt(b, "  - {delay: %lds, notify: [", p->steps[i].delay_ms / MS_PER_S);
        for (int k = 0; k < p->steps[i].targets_n; k++) {
            struct esc_target t = p->steps[i].targets[k];

            buf_add_fmt(b, "%s{%s: %s}", k > 0 ? ", " : "",
                        t.kind == ESC_TO_USER ? "user" : "schedule",
                        (t.kind == ESC_TO_USER ? esc_user_names : esc_schedule_names)[t.index]);
        }
        buf_add_str(b, STR("]}\n"));
    }
    buf_add_fmt(b, "  repeat: %d\n  ack_timeout: %lds\n", p->repeat, ack_timeout_ms / MS_PER_S);
}

void esc_add_global_yml(struct buf *b, const struct sim *s)
{
    const struct esc_plan *plan = &s->escalation->plan;
    const struct esc_version *v = esc_version_at(plan, s->now);

    buf_add_fmt(b, "cluster: {secret_file: cluster.key}\nsilent_after: %lds\n",
                plan->silent_after_ms / MS_PER_S);
    add_receivers(b, plan);
    add_users(b, plan);
    buf_add_str(b, STR("schedules:\n"));
    for (int i = 0; i < ESC_SCHEDULES; i++)
        add_schedule(b, esc_schedule_names[i], &v->schedules[i]);
    buf_add_str(b, STR("escalation_policies:\n"
                       "- {name: storage, steps: [{notify: [{schedule: back}]}]}\n"));
    add_policy(b, "root", &v->policies[ESC_ROOT], plan->ack_timeout_ms);
    add_policy(b, "platform", &v->policies[ESC_OWNER], plan->ack_timeout_ms);
    buf_add_fmt(b,
                "  on_exhausted: %s\n"
                "teams:\n"
                "- {name: root, escalation_policy: root}\n"
                "- {name: platform, owns: ['team=\"platform\"'], escalation_policy: platform}\n"
                "- {name: storage, owns: ['team=\"storage\"'], escalation_policy: storage}\n",
                plan->stop ? "stop" : "root");
    if (plan->hold)
        buf_add_str(b, STR("rules: [{name: held, matchers: ['team=\"platform\"'], "
                           "on_site_silent: hold}]\n"));
    if (s->o.inhibition)
        esc_add_inhibit_rules(b, s);
    buf_add_str(b, STR("globals:\n"));
    for (int i = 1; i <= s->globals_n; i++)
        buf_add_fmt(b, "- {name: g%d, url: 'https://g%d:9193'}\n", i, i);
}

void esc_add_standby_yml(struct buf *b, const struct sim *s)
{
    const struct esc_plan *plan = &s->escalation->plan;

    if (plan->standby_delay_ms == 0)
        return;
    buf_add_str(b, STR("receivers: [{name: modem, " REQUEST_CONFIGS("modem") "}]\n"));
    buf_add_fmt(
        b, "standby: {steps: [{notify: [{receiver: modem}], delay: %lds}], ack_timeout: %lds}\n",
        plan->standby_delay_ms / MS_PER_S,
        plan->standby_timeout ? plan->ack_timeout_ms / MS_PER_S : 0);
}
