#include "edge/core/config/federation_load.h"

#include "common/base/arrays.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/regex.h"
#include "common/base/text/search.h"
#include "common/base/vec.h"
#include "common/core/model/ack_link_key.h"
#include "common/core/model/cert_identity.h"
#include "common/core/roster/needed_contacts.h"
#include "common/core/roster/roster.h"
#include "common/core/schema/matchers_load.h"
#include "edge/core/config/reports_for_load.h"

#include <errno.h>

struct federation_loader {
    /* must be first, because parse callbacks cast it back to this struct */
    struct config_loader base;
    const struct am_config *am;
    /* Base directory for file names in receivers. The uplink's file names are resolved later, when
     * the files are read. */
    struct str folder;
    const struct receivers *own;
    struct federation_config *config;
    bool is_tolerant;
};

enum receiver_use { USE_FORWARD, USE_STANDBY, USE_FALLBACK };

/* ---- receivers ---- */

/* Returns whether the template's only action prints a field of .User, so it has no fallback. */
static bool only_prints_user_field(struct str text)
{
    size_t begins = str_find_char(text, '{'), ends = str_find_char(text, '}');
    struct str action = str_trim(str_sub(text, begins + strlen("{{"), ends));

    return str_starts(action, STR(".User.")) && !str_contains(action, STR("|")) &&
           !str_contains(str_sub(text, ends, text.n), STR("{{"));
}

/* Reports each template that reads a user's contact, as the receivers of global.yml do. */
static void report_user_fields(struct config_loader *l, const struct yaml_node *n, bool is_paged)
{
    static const char problem[] =
        ".User is empty at an edge unless the standby step names a schedule or a roster_user; "
        "for a fixed recipient, write the phone number or address in the receiver instead";

    if (n->kind == YAML_SCALAR && str_contains(n->text, STR("{{")) &&
        str_contains(n->text, STR(".User."))) {
        if (is_paged && only_prints_user_field(n->text))
            config_warn(l, n->line, "%s", problem);
        else
            config_note(l, n->line, "%s", problem);
    }
    for (size_t i = 0; (n->kind == YAML_LIST || n->kind == YAML_MAP) && i < n->n; i++)
        report_user_fields(l, n->items[i], is_paged);
}

/* Reads the YAML, because the steps have no receivers if the file is checked on its own. */
static bool names_receiver(const struct yaml_node *n, struct str name, bool for_roster)
{
    const struct yaml_node *receiver = n != NULL ? yaml_find(n, "receiver") : NULL;

    if (receiver != NULL) {
        bool uses_roster = yaml_find(n, "schedule") != NULL || yaml_find(n, "roster_user") != NULL;

        return uses_roster == for_roster && str_eq(receiver->text, name);
    }
    for (size_t i = 0; n != NULL && (n->kind == YAML_LIST || n->kind == YAML_MAP) && i < n->n;
         i++) {
        if (names_receiver(n->items[i], name, for_roster))
            return true;
    }
    return false;
}

static void check_user_fields(struct config_loader *l, const struct yaml_node *root)
{
    const struct yaml_node *all = yaml_find(root, "receivers");
    const struct yaml_node *standby = yaml_find(root, "standby");

    for (size_t i = 0; all != NULL && all->kind == YAML_LIST && i < all->n; i++) {
        const struct yaml_node *name = yaml_find(all->items[i], "name");
        bool is_fixed = name != NULL && names_receiver(standby, name->text, false);
        bool is_for_roster = name != NULL && names_receiver(standby, name->text, true);

        if (is_fixed || !is_for_roster)
            report_user_fields(l, all->items[i], is_fixed);
    }
}

/* Parses the receivers, which have the same syntax as in global.yml. Their defaults come from the
 * `global` section of the Alertmanager file. */
static void parse_receivers(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct federation_loader *fl = (const struct federation_loader *)l;
    struct config_loader as_own = *l;
    struct receivers *own = ret;

    if (fl->am == NULL) /* the Alertmanager file has errors, so the defaults are unknown */
        return;
    as_own.tocsin_format = true;
    as_own.directory = fl->folder;
    as_own.global = &fl->am->global;
    receivers_load(&as_own, n, own);
    for (size_t i = 0; i < own->n; i++) {
        if (receivers_find(&fl->am->receivers, own->v[i].name) != NULL)
            config_error(l, own->v[i].line,
                         "receiver \"" STR_FMT
                         "\" is already defined in the Alertmanager configuration file",
                         STR_ARG(str_sub(own->v[i].name, 0, 100)));
    }
}

/* Looks up the receiver of a standby step in both configuration files. Returns NULL if there is
 * none. */
static const struct receiver *find_step_receiver(const struct federation_loader *fl,
                                                 struct str name)
{
    const struct receiver *r = receivers_find(&fl->am->receivers, name);

    return r != NULL ? r : receivers_find(fl->own, name);
}

/* Records a missing receiver and returns true, unless the caller must report it as an error. */
static bool tolerate_missing(struct config_loader *l, int line, struct str name,
                             enum receiver_use use)
{
    static const char *const effects[] = {
        [USE_FORWARD] = ("Until this is fixed, the edge also forwards all alerts with the critical "
                         "severity or that of forward.probe_labels."),
        [USE_STANDBY] = "The standby steps skip it, so they may page no one.",
        [USE_FALLBACK] = "The fallback that names it is disabled."};
    const struct federation_loader *fl = (const struct federation_loader *)l;
    struct federation_config *c = fl->config;
    struct str problem;

    if (!fl->is_tolerant || name.n == 0)
        return false;
    c->forward_receivers.is_incomplete |= use == USE_FORWARD;
    problem =
        arena_fmt(l->arena,
                  "The federation file needs the receiver \"" STR_FMT
                  "\", but the Alertmanager configuration %s. %s",
                  STR_ARG(name), use == USE_FORWARD ? "has no route to it" : "does not define it",
                  effects[use]);
    config_warn(l, line, "%s", problem.p);
    VEC_EACH (&c->missing, const struct missing_receiver, it) {
        if (str_eq(it->name, name))
            return true;
    }
    *ARENA_PUSH(l->arena, &c->missing) =
        (struct missing_receiver){arena_str(l->arena, name), problem};
    return true;
}

/* Returns NULL if the receiver is undefined or the Alertmanager file is not available. */
static const struct receiver *require_receiver(struct config_loader *l, int line, struct str name,
                                               enum receiver_use use)
{
    const struct am_config *am = ((const struct federation_loader *)l)->am;
    const struct receiver *r = am != NULL ? receivers_find(&am->receivers, name) : NULL;

    if (am != NULL && r == NULL && !tolerate_missing(l, line, name, use))
        config_error(l, line, "undefined receiver \"" STR_FMT "\"", STR_ARG(str_sub(name, 0, 100)));
    return r;
}

/* ---- standby ---- */

struct notify_text {
    struct str receiver, user, schedule, roster_user;
};

struct step_text {
    struct config_list notify; /* elements are struct notify_text */
    int64_t delay_ms;
};

struct standby_text {
    struct config_list steps;
    int64_t ack_timeout_ms;
};

static void parse_receiver(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct federation_loader *fl = (const struct federation_loader *)l;
    const struct receiver *r;
    struct str *name = ret;

    *name = config_str(l, n, "receiver");
    if (name->n == 0 || fl->am == NULL)
        return;
    r = find_step_receiver(fl, *name);
    if (r == NULL)
        (void)require_receiver(l, n->line, *name, USE_STANDBY);
    else if (r->n == 0)
        config_warn(l, n->line,
                    "receiver \"" STR_FMT "\" has no integrations, so it cannot page anyone",
                    STR_ARG(str_sub(*name, 0, 100)));
}

static void parse_name(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const char *key = l->field->name;
    struct str *name = ret;
    bool valid;

    *name = config_str(l, n, key);
    valid = name->n <= ACK_LINK_NAME_MAX;
    for (size_t i = 0; i < name->n && valid; i++)
        valid =
            ascii_is_alnum(name->p[i]) || (name->p[i] != '\0' && strchr("._-", name->p[i]) != NULL);
    if (!valid)
        config_error(l, n->line,
                     "invalid %s name \"" STR_FMT
                     "\"; use 1 to %d letters, digits, periods, underscores or hyphens",
                     key, STR_ARG(str_sub(*name, 0, ACK_LINK_NAME_MAX + 7)), ACK_LINK_NAME_MAX);
}

static bool is_from_roster(const struct notify_text *t)
{
    return t->schedule.n > 0 || t->roster_user.n > 0;
}

static int check_notify(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct notify_text *t = config;

    if ((t->user.n > 0) + (t->schedule.n > 0) + (t->roster_user.n > 0) > 1)
        return err_set(err, -EINVAL, "only one of user, schedule and roster_user can be set");
    /* USER/RECEIVER must fit into the stored records. */
    if (is_from_roster(t) && t->receiver.n > ROSTER_NAME_MAX)
        return err_set(
            err, -EINVAL,
            "the name of a receiver for a schedule or a roster_user is too long (maximum %d bytes)",
            ROSTER_NAME_MAX);
    return 0;
}

#define KEYS_OF struct notify_text
static const struct config_field notify_fields[] = {
    KEY(receiver, CUSTOM,
        "Receiver to page. It can be defined in this file or in `alertmanager.yml`.",
        .type = "receiver name", .required = true, .parse = parse_receiver),
    KEY(user, CUSTOM,
        "Name of the person who receives this receiver's pages. If set, pages include a link that "
        "acknowledges the incident as this user without logging in, so set it only for personal "
        "receivers.",
        .type = "string", .parse = parse_name),
    KEY(schedule, CUSTOM,
        "Schedule of the global tier whose on-call users are paged through `receiver`, with their "
        "contacts in `.User`. It must be listed under `rosters` in `global.yml`. A user who lacks "
        "a contact that the receiver needs is skipped.",
        .type = "string", .parse = parse_name),
    KEY(roster_user, CUSTOM,
        "Like `schedule`, but names one user of the global tier. Set at most one of `user`, "
        "`schedule` and `roster_user`.",
        .type = "string", .parse = parse_name),
};
static const struct config_section notify_section = {"notify", KEYS(notify_fields),
                                                     .check = check_notify};

#undef KEYS_OF
#define KEYS_OF struct step_text
static const struct config_field step_fields[] = {
    KEY(notify, SECTIONS, "Recipients of this step, who are all paged at the same time.",
        .required = true, .min = 1, .section = &notify_section),
    KEY_AT(delay, delay_ms, DURATION,
           "How long to wait for an acknowledgement before escalating to the next step.",
           .fallback = "5m", .min = MS_PER_S, .max = 7 * MS_PER_DAY),
};
static const struct config_section step_section = {"step", KEYS(step_fields)};

#undef KEYS_OF
#define KEYS_OF struct standby_text
static const struct config_field standby_fields[] = {
    KEY(steps, SECTIONS,
        "Escalation steps, which run in order and repeat until the incident is acknowledged. A "
        "step that has no one to page is skipped. At least one recipient must be fixed, which "
        "means that it has no `schedule` or `roster_user`.",
        .required = true, .min = 1, .section = &step_section),
    KEY_AT(ack_timeout, ack_timeout_ms, DURATION,
           "How long an acknowledgement lasts for an incident that opened on standby. If `0`, it "
           "never expires. Incidents that the global tier already knows about use the "
           "`ack_timeout` of their escalation policy.",
           .fallback = "0", .max = 7 * MS_PER_DAY),
};
static const struct config_section standby_section = {"standby", KEYS(standby_fields)};

static bool repeats_receiver(const struct notify_text *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (!is_from_roster(&v[i]) && str_eq(v[i].receiver, v[n].receiver))
            return true;
    }
    return false;
}

static struct roster_target roster_target_of(const struct notify_text *t, const struct receiver *r,
                                             struct arena *a)
{
    size_t n = r != NULL ? r->n : 0;
    struct str_list *contacts = ARENA_ARRAY(a, struct str_list, n + 1);

    for (size_t i = 0; i < n; i++)
        contacts[i] = integration_needed_contacts(&r->v[i], a);
    return (struct roster_target){t->schedule, t->roster_user, r, contacts};
}

static void resolve_step(const struct federation_loader *l, const struct step_text *text,
                         struct standby_step *ret)
{
    const struct notify_text *v = text->notify.v;
    struct str *users = ARENA_ARRAY(l->base.arena, struct str, text->notify.n);

    ret->users = users;
    ret->notify = ARENA_ARRAY(l->base.arena, const struct receiver *, text->notify.n);
    ret->roster.v = ARENA_ARRAY(l->base.arena, struct roster_target, text->notify.n);
    for (size_t i = 0; i < text->notify.n; i++) {
        const struct receiver *r = l->am != NULL ? find_step_receiver(l, v[i].receiver) : NULL;

        if (is_from_roster(&v[i])) {
            ret->roster.v[ret->roster.n++] = roster_target_of(&v[i], r, l->base.arena);
        } else if (!repeats_receiver(v, i)) {
            users[ret->notify_n] = v[i].user;
            ret->notify[ret->notify_n++] = r;
        }
    }
}

/* The receiver is NULL if it is undefined or the file is checked on its own. */
static bool works_without_roster(const struct receiver *r, struct arena *a)
{
    for (size_t i = 0; r != NULL && i < r->n; i++) {
        if (integration_needed_contacts(&r->v[i], a).n == 0)
            return true;
    }
    return r == NULL;
}

static void parse_standby(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct federation_loader *fl = (const struct federation_loader *)l;
    struct standby_config *c = ret;
    struct standby_text text = {0};
    const struct step_text *steps;
    bool has_fixed = false;

    if (n->kind == YAML_NULL)
        return;
    config_load(l, n, &standby_section, &text);
    steps = text.steps.v;
    c->steps = ARENA_ARRAY(l->arena, struct standby_step, text.steps.n);
    c->delays_ms = ARENA_ARRAY(l->arena, int64_t, text.steps.n);
    for (size_t i = 0; i < text.steps.n; i++) {
        resolve_step(fl, &steps[i], &c->steps[i]);
        c->delays_ms[i] = steps[i].delay_ms;
        c->needs_roster |= c->steps[i].roster.n > 0;
        for (size_t k = 0; k < c->steps[i].notify_n; k++)
            has_fixed |= works_without_roster(c->steps[i].notify[k], l->arena);
    }
    c->steps_n = text.steps.n;
    c->ack_timeout_ms = text.ack_timeout_ms;
    if (c->needs_roster && !has_fixed)
        config_error(
            l, n->line,
            "standby.steps has no fixed recipient, so no one would be paged without a roster; add "
            "a receiver that contains its own address, without schedule or roster_user");
}

/* Removes the recipients whose receivers are missing, and the steps that become empty. */
static void prune_standby(struct standby_config *c)
{
    size_t remaining = 0;

    for (size_t i = 0; i < c->steps_n; i++) {
        struct standby_step *step = &c->steps[i], all = *step;

        step->notify_n = step->roster.n = 0;
        for (size_t k = 0; k < all.notify_n; k++) {
            if (all.notify[k] == NULL)
                continue;
            step->users[step->notify_n] = all.users[k];
            step->notify[step->notify_n++] = all.notify[k];
        }
        VEC_EACH (&all.roster, const struct roster_target, t) {
            if (t->receiver != NULL)
                step->roster.v[step->roster.n++] = *t;
        }
        if (step->notify_n + step->roster.n > 0) {
            c->delays_ms[remaining] = c->delays_ms[i];
            c->steps[remaining++] = *step;
        }
    }
    c->steps_n = remaining;
}

/* ---- fallback ---- */

struct fallback_entry {
    struct str receiver;
    int64_t after_ms;
};

#undef KEYS_OF
#define KEYS_OF struct fallback_entry
static const struct config_field fallback_fields[] = {
    KEY(receiver, STR, "Fallback receiver to notify. It must be defined in `alertmanager.yml`.",
        .required = true),
    KEY_AT(after, after_ms, DURATION,
           "How long deliveries to the original receiver can keep failing before the fallback "
           "receiver is notified. A permanent failure triggers the fallback immediately.",
           .fallback = "5m", .min = MS_PER_S, .max = 7 * MS_PER_DAY),
};
static const struct config_section fallback_section = {"fallback", KEYS(fallback_fields)};

/* Parses a fallback, which is either a receiver name or {receiver: NAME, after: DURATION}. */
static struct fallback_entry fallback_entry(struct config_loader *l, const struct yaml_node *n)
{
    struct fallback_entry ret = {0};

    config_load(l, n->kind == YAML_MAP ? n : NULL, &fallback_section, &ret);
    if (n->kind != YAML_MAP)
        ret.receiver = config_str(l, n, "fallback");
    return ret;
}

static void parse_fallback(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct federation_config *c = ret;
    bool am_is_unknown = ((const struct federation_loader *)l)->am == NULL;
    struct fallback *v;

    if (!config_is_map(l, n, "fallback"))
        return;
    v = ARENA_ARRAY(l->arena, struct fallback, n->n);
    for (size_t i = 0; i < n->n; i++) {
        struct fallback_entry entry = fallback_entry(l, n->items[i]);
        const struct receiver *from =
            require_receiver(l, n->key_lines[i], n->keys[i], USE_FALLBACK);
        const struct receiver *to =
            require_receiver(l, n->items[i]->line, entry.receiver, USE_FALLBACK);

        if (str_eq(n->keys[i], entry.receiver))
            config_error(l, n->items[i]->line, "a receiver cannot be its own fallback");
        if (am_is_unknown || (from != NULL && to != NULL))
            v[c->fallbacks_n++] = (struct fallback){from, to, entry.after_ms};
    }
    c->fallbacks = v;
}

/* ---- uplink and forward ---- */

static void parse_globals(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct federation_config *c = ret;
    struct config_nodes nodes;

    config_nodes_load(l, n, "globals", false, &nodes);
    if (nodes.n == 0 && n->kind == YAML_LIST && n->n == 0)
        config_error(l, n->line, "uplink.globals must list at least one global node");
    c->uplink.globals = nodes.v;
    c->uplink.globals_n = nodes.n;
}

/* Reports an error if the matchers can never match, because an equality matcher requires a value
 * that another matcher on the same label rejects. */
static void check_satisfiable(struct config_loader *l, int line, const struct matchers *m)
{
    for (size_t i = 0; i < m->n; i++) {
        struct label only = {.name = m->v[i].name, .value = m->v[i].value};

        for (size_t k = 0; k < m->n && m->v[i].op == MATCH_EQ; k++) {
            if (!str_eq(m->v[k].name, only.name) ||
                matcher_matches(&m->v[k], (struct labels){.v = &only, .n = 1}))
                continue;
            config_error(
                l, line,
                "forward.matchers can never match, because the matchers for the label \"" STR_FMT
                "\" contradict each other; to match any of several values, use =~\"a|b\"",
                STR_ARG(str_sub(only.name, 0, 100)));
            return;
        }
    }
}

static void parse_matchers(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct matchers *m = ret;

    matchers_load(l, n, "matchers", l->mode, m);
    if (n->kind == YAML_LIST && n->n == 0)
        config_error(l, n->line,
                     "forward.matchers must not be empty, because every alert would be forwarded "
                     "to the global tier");
    check_satisfiable(l, n->line, m);
}

/* Reports the named receivers that no route uses, because they select no alert. */
static void check_routed(struct config_loader *l, const struct am_config *am, int line,
                         const bool *is_named)
{
    bool *used = ARENA_ARRAY(l->arena, bool, am->receivers.n + 1), any = false;

    route_mark_receivers(am->root, used);
    for (size_t i = 0; i < am->receivers.n; i++)
        any = any || (is_named[i] && used[i]);
    for (size_t i = 0; i < am->receivers.n; i++) {
        if (!is_named[i] || used[i])
            continue;
        if (any || !tolerate_missing(l, line, am->receivers.v[i].name, USE_FORWARD))
            (any ? config_warn : config_error)(
                l, line,
                "no route uses the receiver \"" STR_FMT "\" of forward.receivers, so its alerts "
                "do not page; keep its routes, and remove only its integrations",
                STR_ARG(str_sub(am->receivers.v[i].name, 0, 100)));
    }
}

static void select_by_name(struct config_loader *l, const struct yaml_node *n, bool *is_named)
{
    const struct receiver *r = require_receiver(l, n->line, n->text, USE_FORWARD);

    if (r != NULL)
        is_named[r->index] = true;
}

static bool select_matching(const struct am_config *am, const struct regex *pattern, bool *is_named)
{
    bool *used = xcalloc(am->receivers.n + 1, sizeof(*used)), any = false;

    route_mark_receivers(am->root, used);
    for (size_t i = 0; i < am->receivers.n; i++) {
        if (used[i] && regex_match(pattern, am->receivers.v[i].name))
            is_named[i] = any = true;
    }
    free(used);
    return any;
}

static void select_by_pattern(struct config_loader *l, const struct yaml_node *n, bool *is_named)
{
    const struct am_config *am = ((const struct federation_loader *)l)->am;
    struct regex *pattern;
    struct err err;

    if (regex_new(n->text, &pattern, &err) < 0) {
        config_error(l, n->line, "forward.receiver_patterns: %s", err.text);
        return;
    }
    if (am != NULL && !select_matching(am, pattern, is_named) &&
        !tolerate_missing(l, n->line, n->text, USE_FORWARD))
        config_error(l, n->line,
                     "the pattern \"" STR_FMT "\" matches no receiver that a route uses; it must "
                     "be a regular expression for the whole name",
                     STR_ARG(str_sub(n->text, 0, 100)));
    regex_free(pattern);
}

/* Parses forward.receivers or forward.receiver_patterns, which add to the same set. */
static void parse_forward_receivers(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct am_config *am = ((const struct federation_loader *)l)->am;
    const char *key = l->field->name;
    bool are_names = strcmp(key, "receivers") == 0;
    struct forward_receivers *named = ret;

    if (n->kind != YAML_LIST || n->n == 0) {
        config_error(l, n->line, "forward.%s must be a list of at least one %s", key,
                     are_names ? "receiver" : "pattern");
        return;
    }
    named->n += n->n;
    if (am != NULL && named->is_named == NULL)
        named->is_named = ARENA_ARRAY(l->arena, bool, am->receivers.n + 1);
    for (size_t i = 0; i < n->n; i++) {
        const struct yaml_node *item = n->items[i];

        if (item->kind != YAML_SCALAR)
            config_error(l, item->line, "each entry of forward.%s must be a %s", key,
                         are_names ? "receiver name" : "regular expression");
        else if (are_names)
            select_by_name(l, item, named->is_named);
        else
            select_by_pattern(l, item, named->is_named);
    }
}

/* ---- heartbeats, snitch and senders (in the federation file or in a separate file) ---- */

#define WATCH_KEYS(heartbeats_, snitch_, senders_) \
    KEY_AT(heartbeats, heartbeats_, CUSTOM, \
           "Heartbeat monitors (maximum 256). Each monitor raises an alarm if an always-firing " \
           "alert, such as Watchdog, stops arriving.", \
           .type = "list", .section = &monitor_section, .parse = monitor_rules_parse), \
        KEY_AT(snitch, snitch_, SECTION, \
               "External dead man's switch that the edge pings while it is healthy.", \
               .section = &snitch_section), \
        KEY_AT(senders, senders_, CUSTOM, \
               "Tools that send PagerDuty events, Opsgenie alerts or webhooks to this edge " \
               "(maximum 1,000).", \
               .type = "list", .section = &sender_section, .parse = sender_configs_parse)

#undef KEYS_OF
#define KEYS_OF struct watch_config
static const struct config_field watch_fields[] = {WATCH_KEYS(heartbeats, snitch, senders)};
const struct config_section watch_section = {"the heartbeats file", KEYS(watch_fields)};

/* ---- top-level keys ---- */

#undef KEYS_OF
#define KEYS_OF struct federation_config
static const struct config_field tls_fields[] = {
    KEY_AT(cert_file, uplink.cert_file, STR,
           "Certificate file of this edge. The certificate must have exactly one URI SAN, in the "
           "form `spiffe://TRUST-DOMAIN/site/SITE/edge/NODE`.",
           .type = "path", .required = true),
    KEY_AT(key_file, uplink.key_file, STR, "Private key file for the edge's certificate.",
           .type = "path", .required = true),
    KEY_AT(ca_file, uplink.ca_file, STR,
           "Certificate file of the deployment's certificate authority (CA). No other CA is "
           "trusted for connections to global nodes.",
           .type = "path", .required = true),
    KEY_AT(crl_file, uplink.crl_file, STR,
           "File that contains the CA's certificate revocation list (CRL).", .type = "path"),
};
static const struct config_section tls_section = {"tls", KEYS(tls_fields)};

static const struct config_field uplink_fields[] = {
    KEY_AT(trust_domain, uplink.trust_domain, STR,
           "SPIFFE trust domain of the deployment's certificates, such as `example.org`. Use 1 to "
           "255 lowercase letters, digits, periods, underscores or hyphens.",
           .required = true),
    KEY_WHOLE(tls, PART,
              "Certificates for mutual TLS with the global nodes. Paths are relative to this file. "
              "`${POD_NAME}` in a path is replaced by that environment variable, so that all pods "
              "can share the file.",
              .section = &tls_section, .required = true),
    KEY_WHOLE(globals, CUSTOM,
              "Global nodes to forward alerts to (1 to 16). Each URL must have the form "
              "`https://HOST:PORT`.",
              .type = "list", .section = &config_node_section, .parse = parse_globals,
              .required = true),
    KEY_AT(custody, uplink.custody, INT,
           "Number of global nodes that must confirm an alert update before the edge considers it "
           "delivered. Defaults to 1 if there are one or two global nodes, and to a majority "
           "otherwise.",
           .min = 1, .max = UPLINK_GLOBALS_MAX),
};
static const struct config_section uplink_section = {"uplink", KEYS(uplink_fields)};

static const struct config_field forward_fields[] = {
    KEY_AT(matchers, forward, CUSTOM,
           "Matchers that select the alerts to forward. An alert must satisfy all of them, so use "
           "`=~` to allow several values for one label. Defaults to `severity=\"critical\"`. "
           "With `receivers`, the default applies only to tocsin's own alarms and the events of "
           "`senders`.",
           .type = "list of matchers", .parse = parse_matchers),
    KEY_AT(receivers, forward_receivers, CUSTOM,
           "Receivers in `alertmanager.yml` whose alerts are forwarded, even if the receivers have "
           "no integrations. Only the time intervals of the routes to these receivers suppress a "
           "page, and an alert that an inhibition rule could target waits for its route's "
           "`group_wait`. If you also set `matchers`, the edge forwards the alerts of both "
           "settings. tocsin's own alarms and the events of `senders` are selected only by "
           "`matchers`.",
           .type = "list of strings", .parse = parse_forward_receivers),
    KEY_AT(receiver_patterns, forward_receivers, CUSTOM,
           "Regular expressions, such as `.+/pager`. Each receiver whose whole name matches counts "
           "as one of `receivers`. Every pattern must match a receiver that a route uses.",
           .type = "list of strings", .parse = parse_forward_receivers),
    KEY(honor_group_wait, BOOL,
        "Whether every alert of `receivers` waits for its route's `group_wait` before it pages, "
        "also on standby. An alert that resolves sooner then pages no one. If `false`, only the "
        "alerts that an inhibition rule could target wait. Requires `receivers`.",
        .fallback = "false"),
    KEY(probe_labels, MAP,
        "Labels of a typical alert that must page. `tocsinctl status` checks that such an alert is "
        "forwarded and not silenced. They are added to `alertname=\"TocsinProbe\"` and "
        "`severity=\"critical\"`, or replace them. With `receivers`, the default name is `Probe`."),
};
static const struct config_section forward_section = {"forward", KEYS(forward_fields)};

static void parse_share_matchers(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    matchers_load(l, n, "matchers", l->mode, ret);
}

static const struct config_field share_fields[] = {
    KEY_AT(enabled, share.enabled, BOOL,
           "Whether to send the labels, state, start time and summary of each alert that is not "
           "forwarded.",
           .fallback = "false"),
    KEY_AT(
        matchers, share.matchers, CUSTOM,
        "Matchers that an alert must satisfy to be shared. A silence is not shared if one of its "
        "`=` matchers has a value that these matchers reject. By default, everything is shared.",
        .type = "list of matchers", .parse = parse_share_matchers),
    KEY_AT(silences, share.silences, BOOL,
           "Whether to also share the silences that were created at this site.",
           .fallback = "true"),
    KEY_AT(max_bytes_per_second, share.bytes_per_s, SIZE,
           "Maximum rate at which this edge shares data with all global nodes together, from "
           "`1KiB` to `1MiB`.",
           .fallback = "16KiB", .min = KIB(1), .max = MIB(1)),
};
static const struct config_section share_section = {"share", KEYS(share_fields)};

static const struct config_field spool_fields[] = {
    KEY_AT(max_bytes, spool_bytes_max, SIZE, "Maximum size of the spool, from `1MiB` to `1024GiB`.",
           .fallback = "1GiB", .min = SPOOL_BYTES_MIN, .max = SPOOL_BYTES_MAX),
};
static const struct config_section spool_section = {"spool", KEYS(spool_fields)};

static const struct config_field duty_fields[] = {
    KEY_AT(lease, lease_ms, DURATION,
           "How long the edge waits for an unreachable global node before it assigns paging duty "
           "to another node, if a fast failover is not possible. Must be at least three times "
           "`heartbeat`, and values below `30s` are treated as `30s`. A longer lease disables "
           "`fast_failover` and delays every failover, because a global node always loses paging "
           "duty after 30 seconds without a heartbeat.",
           .fallback = "30s", .min = LEASE_HEARTBEATS_MIN * HEARTBEAT_MS_MIN, .max = LEASE_MS_MAX),
    KEY_AT(heartbeat, heartbeat_ms, DURATION,
           "Interval between the edge's heartbeats to the global nodes.", .fallback = "10s",
           .min = HEARTBEAT_MS_MIN, .max = HEARTBEAT_MS_MAX),
    KEY_AT(fast_failover, fast_failover, BOOL,
           "Whether to move paging duty within about 7 seconds when a global node fails. This "
           "costs one small request every 2 seconds for each site. If any edge disables it, the "
           "whole site waits for `lease`.",
           .fallback = "true"),
};
static const struct config_section duty_section = {"duty", KEYS(duty_fields)};

static const struct config_field peers_fields[] = {
    KEY_AT(expected, peers.expected, INT,
           "Expected number of edges at this site, including this one.", .required = true, .min = 1,
           .max = PEERS_EXPECTED_MAX),
};
static const struct config_section peers_section = {"peers", KEYS(peers_fields)};

static const struct config_field fields[] = {
    KEY(version, INT, "Version of the file format. Must be `1`.", .required = true, .min = 1,
        .max = 1),
    KEY(site, STR,
        "Name of this site. It must match the site in the edge's certificate. Use 1 to 63 "
        "lowercase letters, digits or hyphens.",
        .required = true),
    KEY(reports_for, SECTION,
        "Other sites whose alerts this site's edges receive, which makes this site a "
        "[hub](../operate/hubs.md). `hubs` in `global.yml` must permit them.",
        .section = &reports_for_section),
    KEY(web_url, URL,
        "Base URL for links in standby pages. It should lead to the web interface of any available "
        "edge at this site, for example through a load balancer. Defaults to the "
        "`--web.external-url` of the edge that sends the page."),
    KEY_WHOLE(uplink, PART, "Settings for the connection to the global tier.",
              .section = &uplink_section, .required = true),
    KEY_WHOLE(forward, PART,
              "Settings that determine which alerts are forwarded to the global tier.",
              .section = &forward_section),
    KEY_WHOLE(share, PART,
              "Settings for showing this site's local alerts and silences at the global tier. "
              "Shared alerts never open an incident.",
              .section = &share_section),
    KEY_WHOLE(spool, PART,
              "Settings for the spool, the on-disk queue of alert updates for the global nodes.",
              .section = &spool_section),
    KEY_WHOLE(duty, PART,
              "Timing of paging duty, which the edge assigns to one global node at a time.",
              .section = &duty_section),
    KEY(receivers, CUSTOM,
        "Additional receivers for standby steps. They can use integrations that Alertmanager does "
        "not have, such as Twilio. The `global` defaults and the templates of `alertmanager.yml` "
        "apply to them.",
        .type = "list of [receivers](#receivers)", .parse = parse_receivers),
    KEY(standby, CUSTOM,
        "Escalation steps that the edge runs while no global node can page for this site.",
        .section = &standby_section, .parse = parse_standby),
    KEY_WHOLE(fallback, CUSTOM,
              "Fallback receivers to notify when other receivers fail. Each key is the name of a "
              "receiver in `alertmanager.yml`. Its value is either the name of the fallback "
              "receiver or a map with `receiver` and `after`.",
              .type = "map", .has_short_form = true, .section = &fallback_section,
              .parse = parse_fallback),
    KEY_WHOLE(peers, PART, "Settings for this site's cluster of edges.", .section = &peers_section),
    WATCH_KEYS(watch.heartbeats, watch.snitch, watch.senders),
};
const struct config_section federation_section = {"the federation file", KEYS(fields)};

static int line_of(const struct yaml_node *map, const char *key)
{
    const struct yaml_node *n = yaml_find(map, key);

    return n != NULL ? n->line : map->line;
}

static void check_honor_group_wait(struct config_loader *l, const struct yaml_node *forward,
                                   struct federation_config *c)
{
    const struct yaml_node *key = yaml_find(forward, "honor_group_wait");

    if (key == NULL)
        return;
    c->has_honor_group_wait = true;
    if (c->honor_group_wait && c->forward_receivers.n == 0)
        config_error(l, key->line,
                     "forward.honor_group_wait requires forward.receivers, because the routes to "
                     "those receivers determine the wait");
}

static void check_file(struct config_loader *l, const struct yaml_node *root,
                       const struct federation_config *c)
{
    int uplink_line = line_of(root, "uplink");

    if (c->site.n > 0 && !identity_name_valid(c->site))
        config_error(l, line_of(root, "site"),
                     "invalid site name \"" STR_FMT
                     "\"; use 1 to 63 lowercase letters, digits or hyphens",
                     STR_ARG(str_sub(c->site, 0, 70)));
    if (c->uplink.trust_domain.n > 0 && !trust_domain_valid(c->uplink.trust_domain))
        config_error(l, uplink_line,
                     "invalid trust_domain; use 1 to 255 lowercase letters, digits, periods, "
                     "underscores or hyphens");
    if (c->uplink.globals_n > 0 && c->uplink.custody > c->uplink.globals_n)
        config_error(l, uplink_line,
                     "uplink.custody (%zu) must not exceed the number of global nodes (%zu)",
                     c->uplink.custody, c->uplink.globals_n);
    if (c->lease_ms < LEASE_HEARTBEATS_MIN * c->heartbeat_ms)
        config_error(l, line_of(root, "duty"),
                     "duty.lease must be at least %d times duty.heartbeat", LEASE_HEARTBEATS_MIN);
    if (yaml_find(root, "standby") == NULL)
        config_note(l, root->line,
                    "standby.steps is not set, so incidents will not be escalated while this site "
                    "cannot reach any global node");
}

static void load(bool is_tolerant, struct config_loader *l, const struct yaml_node *root,
                 const struct am_config *am, struct federation_config *ret)
{
    struct federation_loader fl = {.base = *l,
                                   .am = am,
                                   .folder = l->directory,
                                   .own = &ret->receivers,
                                   .config = ret,
                                   .is_tolerant = is_tolerant};
    size_t before = l->errors->n;
    struct matcher critical;

    fl.base.directory = STR_EMPTY;
    config_load(&fl.base, root, &federation_section, ret);
    if (am != NULL && ret->forward_receivers.n > 0)
        check_routed(&fl.base, am, line_of(yaml_find(root, "forward"), "receivers"),
                     ret->forward_receivers.is_named);
    if (ret->missing.n > 0)
        prune_standby(&ret->standby);
    check_file(l, root, ret);
    check_user_fields(l, root);
    if (l->errors->n == before)
        reports_for_check_monitors(l, &ret->reports_for, &ret->watch.heartbeats);
    ret->peers.line = line_of(root, "peers");
    ret->has_forward_matchers = ret->forward.n > 0;
    check_honor_group_wait(l, yaml_find(root, "forward"), ret);
    while (str_ends(ret->web_url, STR("/")))
        ret->web_url.n--;
    if (ret->uplink.custody == 0)
        ret->uplink.custody = ret->uplink.globals_n <= 2 ? 1 : ret->uplink.globals_n / 2 + 1;
    if (ret->forward.n == 0 && l->errors->n == before &&
        matcher_make(MATCH_EQ, STR("severity"), STR("critical"), l->arena, &critical, NULL) == 0)
        matchers_add(&ret->forward, critical, l->arena);
    if (ret->has_forward_matchers && ret->forward_receivers.n > 0)
        config_note(l, line_of(root, "forward"),
                    "forward.matchers also forwards alerts that no route sends to "
                    "forward.receivers; remove it to page only for the alerts of those receivers");
    if (l->errors->n == before)
        sender_configs_note_unforwarded(l, &ret->watch.senders, &ret->forward);
}

void federation_load(struct config_loader *l, const struct yaml_node *root,
                     const struct am_config *am, struct federation_config *ret)
{
    load(false, l, root, am, ret);
}

void federation_load_tolerant(struct config_loader *l, const struct yaml_node *root,
                              const struct am_config *am, struct federation_config *ret)
{
    load(true, l, root, am, ret);
}
