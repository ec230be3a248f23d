#include "edge/core/config/federation_load.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/model/ack_link_key.h"
#include "common/core/model/cert_identity.h"
#include "common/core/schema/matchers_load.h"

struct federation_loader {
    /* must be first, because parse callbacks cast it back to this struct */
    struct config_loader base;
    const struct am_config *am;
    /* Base directory for file names in receivers. The uplink's file names are resolved later, when
     * the files are read. */
    struct str folder;
    const struct receivers *own;
};

/* ---- receivers ---- */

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
                         "receiver \"" STR_FMT "\" is in Alertmanager's file, too",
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

static bool check_receiver(struct config_loader *l, int line, struct str name)
{
    const struct federation_loader *fl = (const struct federation_loader *)l;

    if (fl->am == NULL || receivers_find(&fl->am->receivers, name) != NULL)
        return true;
    config_error(l, line, "undefined receiver \"" STR_FMT "\"", STR_ARG(str_sub(name, 0, 100)));
    return false;
}

/* ---- standby ---- */

struct notify_text {
    struct str receiver, user;
};

struct step_text {
    struct config_list notify; /* elements are struct notify_text */
    int64_t delay_ms;
};

struct standby_text {
    struct config_list steps;
    int64_t repeat, ack_timeout_ms;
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
        (void)check_receiver(l, n->line, *name);
    else if (r->n == 0)
        config_warn(l, n->line, "receiver \"" STR_FMT "\" pages nobody: it has no integration",
                    STR_ARG(str_sub(*name, 0, 100)));
}

static void parse_user(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str *name = ret;
    bool valid;

    *name = config_str(l, n, "user");
    valid = name->n <= ACK_LINK_NAME_MAX;
    for (size_t i = 0; i < name->n && valid; i++)
        valid =
            ascii_is_alnum(name->p[i]) || (name->p[i] != '\0' && strchr("._-", name->p[i]) != NULL);
    if (!valid)
        config_error(l, n->line,
                     "user \"" STR_FMT "\" must be 1 to %d of letters, digits, '.', '_', '-'",
                     STR_ARG(str_sub(*name, 0, ACK_LINK_NAME_MAX + 7)), ACK_LINK_NAME_MAX);
}

#define KEYS_OF struct notify_text
static const struct config_field notify_fields[] = {
    KEY(receiver, CUSTOM, "Of this file or of Alertmanager's.", .type = "name of a receiver",
        .required = true, .parse = parse_receiver),
    KEY(user, CUSTOM,
        "Who alone reads what this receiver gets: the link in a page lets them acknowledge without "
        "a login.",
        .type = "text", .parse = parse_user),
};
static const struct config_section notify_section = {"notify", KEYS(notify_fields)};

#undef KEYS_OF
#define KEYS_OF struct step_text
static const struct config_field step_fields[] = {
    KEY(notify, SECTIONS, "Who is paged.", .required = true, .min = 1, .section = &notify_section),
    KEY_AT(delay, delay_ms, DURATION, "Until the next step.", .fallback = "5m", .min = MS_PER_S,
           .max = 7 * MS_PER_DAY),
};
static const struct config_section step_section = {"step", KEYS(step_fields)};

#undef KEYS_OF
#define KEYS_OF struct standby_text
static const struct config_field standby_fields[] = {
    KEY(steps, SECTIONS, "One after the other.", .required = true, .min = 1,
        .section = &step_section),
    KEY_AT(ack_timeout, ack_timeout_ms, DURATION,
           "How long an acknowledgement lasts if the incident began on standby. By default it does "
           "not time out. An incident that the global tier knows uses the ack_timeout of its "
           "policy.",
           .fallback = "0", .max = 7 * MS_PER_DAY),
    KEY(repeat, INT, "Without effect: rounds go on until somebody acknowledges.", .max = 100),
};
static const struct config_section standby_section = {"standby", KEYS(standby_fields)};

static bool step_has_receiver(const struct standby_step *step, const struct receiver *r)
{
    for (size_t i = 0; i < step->notify_n; i++) {
        if (step->notify[i] == r)
            return true;
    }
    return false;
}

static void resolve_step(const struct federation_loader *l, const struct step_text *text,
                         struct standby_step *ret)
{
    const struct notify_text *v = text->notify.v;
    struct str *users = ARENA_ARRAY(l->base.arena, struct str, text->notify.n);

    ret->delay_ms = text->delay_ms;
    ret->users = users;
    ret->notify = ARENA_ARRAY(l->base.arena, const struct receiver *, text->notify.n);
    for (size_t i = 0; i < text->notify.n; i++) {
        const struct receiver *r = find_step_receiver(l, v[i].receiver);

        /* an unknown receiver has already been reported as an error */
        if (r == NULL || step_has_receiver(ret, r))
            continue;
        users[ret->notify_n] = v[i].user;
        ret->notify[ret->notify_n++] = r;
    }
}

static void parse_standby(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    const struct federation_loader *fl = (const struct federation_loader *)l;
    struct standby_config *c = ret;
    struct standby_text text = {0};
    const struct step_text *steps;

    if (n->kind == YAML_NULL)
        return;
    config_load(l, n, &standby_section, &text);
    if (fl->am == NULL)
        return;
    steps = text.steps.v;
    c->steps = ARENA_ARRAY(l->arena, struct standby_step, text.steps.n);
    for (size_t i = 0; i < text.steps.n; i++)
        resolve_step(fl, &steps[i], &c->steps[i]);
    c->steps_n = text.steps.n;
    c->ack_timeout_ms = text.ack_timeout_ms;
}

static void check_covers(struct config_loader *l, const struct yaml_node *n, void *ret UNUSED)
{
    struct str_list sites = config_str_list(l, n, "covers");

    for (size_t i = 0; i < sites.n; i++) {
        if (!identity_name_valid(sites.v[i]))
            config_error(l, n->items[i]->line,
                         "site \"" STR_FMT "\" must be 1 to 63 of a-z, 0-9 and -",
                         STR_ARG(str_sub(sites.v[i], 0, 70)));
    }
    if (sites.n > 0)
        config_note(l, n->line, "covers is not in force yet");
}

/* ---- fallback ---- */

struct fallback_entry {
    struct str receiver;
    int64_t after_ms;
};

#undef KEYS_OF
#define KEYS_OF struct fallback_entry
static const struct config_field fallback_fields[] = {
    KEY(receiver, STR, "Who is notified instead.", .required = true),
    KEY_AT(after, after_ms, DURATION, "When nothing has been accepted for so long.",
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
    const struct am_config *am = ((struct federation_loader *)l)->am;
    struct federation_config *c = ret;
    struct fallback *v;

    if (!config_is_map(l, n, "fallback"))
        return;
    v = ARENA_ARRAY(l->arena, struct fallback, n->n);
    for (size_t i = 0; i < n->n; i++) {
        struct fallback_entry entry = fallback_entry(l, n->items[i]);

        (void)check_receiver(l, n->key_lines[i], n->keys[i]);
        (void)check_receiver(l, n->items[i]->line, entry.receiver);
        if (str_eq(n->keys[i], entry.receiver))
            config_error(l, n->items[i]->line, "a receiver cannot be its own fallback");
        if (am == NULL)
            continue;
        v[i] = (struct fallback){.from = receivers_find(&am->receivers, n->keys[i]),
                                 .to = receivers_find(&am->receivers, entry.receiver),
                                 .after_ms = entry.after_ms};
    }
    c->fallbacks = v;
    c->fallbacks_n = n->n;
}

/* ---- uplink and forward ---- */

static void parse_globals(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct federation_config *c = ret;
    struct config_nodes nodes;

    config_nodes_load(l, n, "globals", false, &nodes);
    if (nodes.n == 0 && n->kind == YAML_LIST && n->n == 0)
        config_error(l, n->line, "globals must name at least one node");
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
            config_error(l, line,
                         "forward.matchers: no value of " STR_FMT
                         " fits all of them; for one of several write =~\"a|b\"",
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
        config_error(l, n->line, "forward.matchers must not be empty: it would forward all");
    check_satisfiable(l, n->line, m);
}

/* ---- heartbeats and snitch (in the federation file or in a separate file) ---- */

#define WATCH_KEYS(heartbeats_, snitch_) \
    KEY_AT(heartbeats, heartbeats_, CUSTOM, "Alerts that must keep coming, up to 256.", \
           .type = "list", .section = &monitor_section, .parse = monitor_rules_parse), \
        KEY_AT(snitch, snitch_, SECTION, "Who is told that this edge is well, as long as it is.", \
               .section = &snitch_section)

#undef KEYS_OF
#define KEYS_OF struct watch_config
static const struct config_field watch_fields[] = {WATCH_KEYS(heartbeats, snitch)};
const struct config_section watch_section = {"the heartbeats file", KEYS(watch_fields)};

/* ---- top-level keys ---- */

#undef KEYS_OF
#define KEYS_OF struct federation_config
static const struct config_field tls_fields[] = {
    KEY_AT(cert_file, uplink.cert_file, STR,
           "This edge's certificate; its one URI SAN is spiffe://TRUST-DOMAIN/site/SITE/edge/NODE.",
           .required = true),
    KEY_AT(key_file, uplink.key_file, STR, "Its key.", .required = true),
    KEY_AT(ca_file, uplink.ca_file, STR, "The private CA; no other is trusted.", .required = true),
    KEY_AT(crl_file, uplink.crl_file, STR, "What that CA has revoked."),
};
static const struct config_section tls_section = {"tls", KEYS(tls_fields)};

static const struct config_field uplink_fields[] = {
    KEY_AT(trust_domain, uplink.trust_domain, STR, "1 to 255 of a-z, 0-9, '.', '_', '-'.",
           .required = true),
    KEY_WHOLE(tls, PART, "Files, relative to this one.", .section = &tls_section, .required = true),
    KEY_WHOLE(
        globals, CUSTOM, "1 to 16 global nodes, each with https://HOST:PORT and nothing behind it.",
        .type = "list", .section = &config_node_section, .parse = parse_globals, .required = true),
    KEY_AT(custody, uplink.custody, INT,
           "How many of them must have an alert before the edge stops warning that it is stuck; "
           "1 of one or two, else a majority without it.",
           .min = 1, .max = UPLINK_GLOBALS_MAX),
};
static const struct config_section uplink_section = {"uplink", KEYS(uplink_fields)};

static const struct config_field forward_fields[] = {
    KEY_AT(matchers, forward, CUSTOM,
           "All must hold: several values of one label go into one =~; severity=\"critical\" "
           "without it.",
           .type = "list of matchers", .parse = parse_matchers),
};
static const struct config_section forward_section = {"forward", KEYS(forward_fields)};

static const struct config_field spool_fields[] = {
    KEY_AT(max_bytes, spool_bytes_max, SIZE, "What has not gone up yet has so much room.",
           .fallback = "1GiB", .min = SPOOL_BYTES_MIN, .max = SPOOL_BYTES_MAX),
};
static const struct config_section spool_section = {"spool", KEYS(spool_fields)};

static const struct config_field duty_fields[] = {
    KEY_AT(lease, lease_ms, DURATION,
           "At least three heartbeats: how long a silent global node is taken for the holder "
           "before another one is granted it. The node itself stops after 30 s, so a longer lease "
           "leaves the site without one.",
           .fallback = "30s", .min = LEASE_HEARTBEATS_MIN * HEARTBEAT_MS_MIN, .max = LEASE_MS_MAX),
    KEY_AT(heartbeat, heartbeat_ms, DURATION, "Each one grants the duty anew.", .fallback = "10s",
           .min = HEARTBEAT_MS_MIN, .max = HEARTBEAT_MS_MAX),
};
static const struct config_section duty_section = {"duty", KEYS(duty_fields)};

static const struct config_field peers_fields[] = {
    KEY_AT(expected, peers.expected, INT, "How many edges this site has, this one included.",
           .required = true, .min = 1, .max = PEERS_EXPECTED_MAX),
};
static const struct config_section peers_section = {"peers", KEYS(peers_fields)};

static const struct config_field fields[] = {
    KEY(version, INT, "Of this format.", .required = true, .min = 1, .max = 1),
    KEY(site, STR, "This datacenter, as in the certificate: 1 to 63 of a-z, 0-9 and -.",
        .required = true),
    KEY(web_url, URL,
        "Where people reach the web page of any edge of this site that is up: links in standby "
        "pages lead there. Without it they lead to the edge that pages (`--web.external-url`)."),
    KEY_WHOLE(uplink, PART, "The way to the global tier.", .section = &uplink_section,
              .required = true),
    KEY_WHOLE(forward, PART, "What goes up.", .section = &forward_section),
    KEY_WHOLE(spool, PART, "Where it waits.", .section = &spool_section),
    KEY_WHOLE(duty, PART, "Who may page for this site.", .section = &duty_section),
    KEY(receivers, CUSTOM,
        "For standby steps, also of the kinds that Alertmanager does not have. What they do not "
        "say "
        "is `global` of Alertmanager's file; its templates count, too.",
        .type = "[receivers](#receivers)", .parse = parse_receivers),
    KEY(standby, CUSTOM, "Who is paged while no global node can page for this site.",
        .section = &standby_section, .parse = parse_standby),
    KEY_WHOLE(fallback, CUSTOM,
              "Who is notified when a receiver fails: {RECEIVER: RECEIVER}, or "
              "{RECEIVER: {receiver: RECEIVER, after: 5m}}.",
              .section = &fallback_section, .parse = parse_fallback),
    KEY_WHOLE(peers, PART, "The other edges.", .section = &peers_section),
    WATCH_KEYS(watch.heartbeats, watch.snitch),
    KEY_WHOLE(covers, CUSTOM, "Without effect.", .type = "list of sites", .parse = check_covers),
};
const struct config_section federation_section = {"the federation file", KEYS(fields)};

static int line_of(const struct yaml_node *map, const char *key)
{
    const struct yaml_node *n = yaml_find(map, key);

    return n != NULL ? n->line : map->line;
}

static void check_file(struct config_loader *l, const struct yaml_node *root,
                       const struct federation_config *c)
{
    int uplink_line = line_of(root, "uplink");

    if (c->site.n > 0 && !identity_name_valid(c->site))
        config_error(l, line_of(root, "site"),
                     "site \"" STR_FMT "\" must be 1 to 63 of a-z, 0-9 and -",
                     STR_ARG(str_sub(c->site, 0, 70)));
    if (c->uplink.trust_domain.n > 0 && !trust_domain_valid(c->uplink.trust_domain))
        config_error(l, uplink_line, "trust_domain must be 1 to 255 of a-z, 0-9, '.', '_', '-'");
    if (c->uplink.globals_n > 0 && c->uplink.custody > c->uplink.globals_n)
        config_error(l, uplink_line, "custody is %zu, but there are only %zu globals",
                     c->uplink.custody, c->uplink.globals_n);
    if (c->lease_ms < LEASE_HEARTBEATS_MIN * c->heartbeat_ms)
        config_error(l, line_of(root, "duty"), "lease must be at least %d heartbeats",
                     LEASE_HEARTBEATS_MIN);
    if (yaml_find(root, "standby") == NULL)
        config_note(l, root->line,
                    "no standby.steps: nobody escalates while this site reaches no global node");
}

void federation_load(struct config_loader *l, const struct yaml_node *root,
                     const struct am_config *am, struct federation_config *ret)
{
    struct federation_loader fl = {
        .base = *l, .am = am, .folder = l->directory, .own = &ret->receivers};
    size_t before = l->errors->n;
    struct matcher critical;

    fl.base.directory = STR_EMPTY;
    config_load(&fl.base, root, &federation_section, ret);
    check_file(l, root, ret);
    ret->peers.line = line_of(root, "peers");
    while (str_ends(ret->web_url, STR("/")))
        ret->web_url.n--;
    if (ret->uplink.custody == 0)
        ret->uplink.custody = ret->uplink.globals_n <= 2 ? 1 : ret->uplink.globals_n / 2 + 1;
    if (ret->forward.n == 0 && l->errors->n == before &&
        matcher_make(MATCH_EQ, STR("severity"), STR("critical"), l->arena, &critical, NULL) == 0)
        matchers_add(&ret->forward, critical, l->arena);
}
