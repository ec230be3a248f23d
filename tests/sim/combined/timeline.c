/* The text format of a timeline. Each line has a time in seconds, a verb, and settings of the form
 * name=value. A setting that is omitted is zero or empty, and # starts a comment. */
#include "tests/sim/combined/combined.h"

const char *const team_names[TEAMS] = {"", "db", "net", "root", "web"};
const char *const kind_names[KINDS] = {"plain", "low",     "noisy",      "office",
                                       "cause", "symptom", "low-symptom"};
const char *const alert_names[ALERTS] = {"ams1-a", "ams1-b", "fra1-a", "fra1-b"};
static const char *const replica_names[REPLICAS] = {"a", "b"};
static const char *const verb_names[VERBS] = {"declare",       "fire",          "resolve",
                                              "miss_scrape",   "lose_target",   "restart_replica",
                                              "ack",           "answer",        "snooze",
                                              "unack",         "escalate",      "reassign",
                                              "responder",     "force_resolve", "create",
                                              "look",          "silence",       "override",
                                              "set_primary",   "remove_user",   "lower_urgency",
                                              "move_web",      "reload",        "kill",
                                              "stop",          "freeze",        "wipe",
                                              "cut",           "congest",       "provider_down",
                                              "provider_slow", "provider_mute", "unreachable"};

/* An int or unsigned member. Its value is below `limit`, and is a number, a name or a set of
 * names. */
struct setting {
    const char *name;
    size_t offset;
    unsigned limit;
    const char *const *names;
    bool is_set;
};

#define OF_EVENT(member) offsetof(struct event, member)
static const struct setting event_settings[] = {
    {"incident", OF_EVENT(incident), INCIDENTS},
    {"alerts", OF_EVENT(alerts), ALERTS, alert_names, true},
    {"at", OF_EVENT(nodes), NODES, node_names, true},
    {"from", OF_EVENT(others), NODES, node_names, true},
    {"user", OF_EVENT(user), USERS, user_names},
    {"team", OF_EVENT(team), TEAMS, team_names},
    {"by", OF_EVENT(by), USERS, user_names},
    {"for", OF_EVENT(span), NEVER},
    {"kind", OF_EVENT(kind), KINDS, kind_names},
    {"twin", OF_EVENT(twin), INCIDENTS},
    {"joins", OF_EVENT(joins), INCIDENTS},
    {"symptoms", OF_EVENT(symptoms), ALERTS, alert_names, true},
    {"muted", OF_EVENT(muted), ALERTS, alert_names, true},
    {"inactive", OF_EVENT(inactive), ALERTS, alert_names, true},
    {"once", OF_EVENT(once), 2},
    {"pair", OF_EVENT(pair), 2},
    {"lag", OF_EVENT(lag), NEVER},
    {"churn", OF_EVENT(churn), 2},
    {"replicas", OF_EVENT(replicas), REPLICAS, replica_names, true},
    {"direct", OF_EVENT(direct), 2},
    {"call", OF_EVENT(by_call), 2},
    {"reboot", OF_EVENT(reboot), 2},
    {0},
};

#define OF_ORG(member) offsetof(struct organization, member)
static const struct setting org_settings[] = {
    {"nodes", OF_ORG(nodes), NODES, node_names, true},
    {"db_delay", OF_ORG(delay[TEAM_DB]), NEVER},
    {"net_delay", OF_ORG(delay[TEAM_NET]), NEVER},
    {"root_delay", OF_ORG(delay[TEAM_ROOT]), NEVER},
    {"repeats", OF_ORG(repeats), TEAMS, team_names, true},
    {"stops", OF_ORG(stops), TEAMS, team_names, true},
    {"digests", OF_ORG(digests), 2},
    {"ack_timeout", OF_ORG(ack_timeout), NEVER},
    {"call_after", OF_ORG(call_after), NEVER},
    {"handoff", OF_ORG(handoff), RUN_MAX_S},
    {"support_begins", OF_ORG(support_begins), RUN_MAX_S},
    {"standby_user", OF_ORG(standby_user), USERS, user_names},
    {"standby_delay", OF_ORG(standby_delay), NEVER},
    {"rosters", OF_ORG(rosters), 2},
    {"group_wait", OF_ORG(group_wait), GROUP_WAIT_MAX_S + 1},
    {"db_wait", OF_ORG(wait[TEAM_DB]), NEVER},
    {"net_wait", OF_ORG(wait[TEAM_NET]), NEVER},
    {"edge_inhibition", OF_ORG(edge_inhibition), 2},
    {"ahead", OF_ORG(ahead), NODES, node_names, true},
    {"behind", OF_ORG(behind), NODES, node_names, true},
    {"skew", OF_ORG(skew), 60},
    {"skew_ms", OF_ORG(skew_ms), NEVER},
    {"mute_begins", OF_ORG(mute_begins), RUN_MAX_S},
    {"mute_ends", OF_ORG(mute_ends), RUN_MAX_S + 1},
    {"show_alerts", OF_ORG(show_alerts), 2},
    {0},
};

static unsigned value_of(const struct setting *s, const void *from)
{
    return *(const unsigned *)(const void *)((const char *)from + s->offset);
}

static void print_settings(const struct setting *settings, const void *from)
{
    for (const struct setting *s = settings; s->name != NULL; s++) {
        unsigned value = value_of(s, from);
        const char *separator = "";

        if (value == 0)
            continue;
        printf(" %s=", s->name);
        if (s->names == NULL)
            printf("%u", value);
        EACH_IN (s->names == NULL ? 0 : s->is_set ? value : ONE(value), i) {
            printf("%s%s", separator, s->names[i]);
            separator = ",";
        }
    }
    putchar('\n');
}

void event_print(const struct event *e)
{
    printf("%d %s", e->t, verb_names[e->verb]);
    print_settings(event_settings, e);
}

void organization_print(const struct organization *org)
{
    printf("0 organization");
    print_settings(org_settings, org);
}

static bool find_name(const char *const *names, unsigned n, struct str name, unsigned *ret)
{
    for (*ret = 0; *ret < n; ++*ret) {
        if (str_eq_c(name, names[*ret]))
            return true;
    }
    return false;
}

static bool parse_setting(const struct setting *s, struct str word, void *into)
{
    unsigned *value, index;
    struct str name;
    uint64_t number;

    (void)str_split(&word, '=', &name);
    while (s->name != NULL && !str_eq_c(name, s->name))
        s++;
    if (s->name == NULL)
        return false;
    value = (unsigned *)(void *)((char *)into + s->offset);
    if (s->names == NULL) {
        *value = str_to_u64(word, &number) && number < s->limit ? (unsigned)number : s->limit;
        return *value < s->limit;
    }
    while (str_split(&word, ',', &name)) {
        if (!find_name(s->names, s->limit, name, &index))
            return false;
        *value = s->is_set ? *value | ONE(index) : index;
    }
    return true;
}

/* Returns why the world cannot play the timeline, or NULL. */
static const char *find_problem(const struct record *r)
{
    const struct organization *org = &r->org;
    unsigned declared = 0;

    if (r->end == 0 || !HAS(org->nodes, AMS_E1) || !HAS(org->nodes, G1))
        return "it needs an end, and an organization with the nodes ams1/e1 and g1";
    if (org->delay[TEAM_DB] == 0 || org->delay[TEAM_NET] == 0 || org->delay[TEAM_ROOT] == 0 ||
        (org->standby_user != NOBODY && org->standby_delay == 0))
        return "a delay is missing";
    if (org->handoff % 60 != 0 || org->support_begins % 60 != 0)
        return "handoff and support_begins must be multiples of 60";
    if (org->mute_begins % 60 != 0 || org->mute_ends % 60 != 0)
        return "mute_begins and mute_ends must be multiples of 60";
    if (org->mute_begins > 0 && org->mute_ends <= org->mute_begins)
        return "mute_ends must be after mute_begins";
    VEC_EACH (&r->events, const struct event, e) {
        declared |= e->verb == DECLARE ? ONE(e->incident) : 0;
        if (e->verb == FIRE && (e->t == 0 || !HAS(declared, e->incident) || e->alerts == 0))
            return "fire needs a time after 0, a declared incident and alerts";
        if (e->once + e->pair + e->churn > 1)
            return "once, pair and churn exclude each other";
        if (e->verb == REMOVE_USER && (e->user == CLEO || e->user == FINN || e->user == RITA))
            return "cleo, finn and rita cannot be removed";
    }
    return NULL;
}

static bool parse_line(struct str line, struct record *r)
{
    struct event e = {0};
    struct str word, verb;
    unsigned index = 0;
    uint64_t t;
    bool is_org;

    if (r->end != 0 || !str_split(&line, ' ', &word) || !str_to_u64(word, &t) || t > RUN_MAX_S ||
        !str_split(&line, ' ', &verb))
        return false;
    is_org = str_eq_c(verb, "organization");
    if (str_eq_c(verb, "end"))
        r->end = (int)t;
    else if (!is_org && !find_name(verb_names, VERBS, verb, &index))
        return false;
    while (str_split(&line, ' ', &word)) {
        if (!(is_org ? parse_setting(org_settings, word, &r->org)
                     : parse_setting(event_settings, word, &e)))
            return false;
    }
    e.t = (int)t;
    e.verb = (int)index;
    if (!is_org && r->end == 0)
        *VEC_PUSH(&r->events) = e;
    return true;
}

bool timeline_read(const char *path, struct record *ret)
{
    FILE *f = fopen(path, "re");
    char text[512];
    const char *problem;
    int number = 0;
    bool ok = f != NULL;

    *ret = (struct record){0};
    while (ok && fgets(text, sizeof(text), f) != NULL) {
        struct str line = str_trim((struct str){text, strcspn(text, "#")});

        number++;
        ok = line.n == 0 || parse_line(line, ret);
    }
    problem = f == NULL ? "the file cannot be opened"
              : !ok     ? "this line follows the end, or has an unknown verb, setting or value"
                        : find_problem(ret);
    if (problem != NULL) {
        fprintf(stderr, "%s:%d: invalid timeline: %s\n", path, number, problem);
        timeline_release(ret);
    }
    if (f != NULL)
        (void)fclose(f);
    return problem == NULL;
}

struct record timeline_copy(const struct record *timeline)
{
    struct record copy = {
        .org = timeline->org, .end = timeline->end, .skips_oracle = timeline->skips_oracle};

    VEC_EACH (&timeline->events, const struct event, e)
        *VEC_PUSH(&copy.events) = *e;
    return copy;
}

static bool has_equal_settings(const struct setting *settings, const void *a, const void *b)
{
    for (const struct setting *s = settings; s->name != NULL; s++) {
        if (value_of(s, a) != value_of(s, b))
            return false;
    }
    return true;
}

bool timeline_equals(const struct record *a, const struct record *b)
{
    if (a->end != b->end || a->events.n != b->events.n)
        return false;
    for (size_t i = 0; i < a->events.n; i++) {
        const struct event *x = &a->events.v[i], *y = &b->events.v[i];

        if (x->t != y->t || x->verb != y->verb || !has_equal_settings(event_settings, x, y))
            return false;
    }
    return has_equal_settings(org_settings, &a->org, &b->org);
}

void timeline_release(struct record *r)
{
    VEC_CLEAR(&r->events);
    VEC_CLEAR(&r->messages);
}
