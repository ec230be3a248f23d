#include "common/cli/init/config_files.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/json/json.h"
#include "common/base/text/search.h"
#include "common/cli/lib/local_zone.h"
#include "common/core/template/template.h"
#include "global/core/config/config.h"

#include <assert.h>

#define GROUP_WAIT_MARGIN_MS (5 * MS_PER_S)

/* ccache notices a change to an embedded file only because this comment mentions __TIME__. */
static const unsigned char starter_tmpl[] = {
#embed "starter.tmpl" suffix(, )
    0};

/* Returns whether YAML reads the text as the same string without quotes. */
static bool is_plain_name(const char *text)
{
    if (STR_IS_ONE_OF_NOCASE(str_from(text), "null", "true", "false", "yes", "no", "on", "off", "y",
                             "n"))
        return false;
    for (const char *c = text; *c != '\0'; c++) {
        if (!ascii_is_alnum(*c) && strchr("._-@", *c) == NULL)
            return false;
    }
    return ascii_is_letter(text[0]);
}

/* Returns the text as a YAML scalar. Anything but a simple name becomes a JSON string. */
static const char *quoted(const struct plan *p, const char *text)
{
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    if (is_plain_name(text))
        return text;
    json_add_str(&w, str_from(text));
    return buf_take(&b, p->arena).p;
}

static const char *quoted_list(const struct plan *p, const struct str *v, size_t n)
{
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < n; i++)
        buf_add_fmt(&b, "%s%s", i > 0 ? ", " : "", quoted(p, v[i].p));
    return buf_take(&b, p->arena).p;
}

static const char *contact_name(const struct plan *p)
{
    static const char *const names[] = {
        [CONTACT_LOG] = "page-log",    [CONTACT_EMAIL] = "email", [CONTACT_SLACK] = "slack",
        [CONTACT_WEBHOOK] = "webhook", [CONTACT_NTFY] = "ntfy",
    };

    return names[p->contact];
}

/* A role can refer to a user or a schedule, so the two need different names. */
static const char *schedule_name(const struct plan *p)
{
    return strcmp(p->user, "sre") != 0 ? "sre" : "sre-oncall";
}

static int group_wait_s(const struct plan *p)
{
    int64_t interval_ms =
        min_i64(p->evaluation_interval_ms, GROUP_WAIT_MAX_MS - GROUP_WAIT_MARGIN_MS);

    return (int)((interval_ms + GROUP_WAIT_MARGIN_MS) / MS_PER_S);
}

static struct tv text_value(const char *text)
{
    return tv_str(str_from(text));
}

static struct tv quoted_value(const struct plan *p, const char *text)
{
    return text_value(text != NULL ? quoted(p, text) : "");
}

/* Alertmanager's file has no ntfy_configs, but ntfy can format Alertmanager's webhook itself. */
static const char *team_address(const struct plan *p)
{
    return p->contact == CONTACT_NTFY
               ? arena_fmt(p->arena, "%s?template=alertmanager", p->address).p
               : p->address;
}

/* Appends one of the templates in starter.tmpl, which describes the parameters. */
static void add_starter(struct buf *b, const struct plan *p, const char *name, bool is_hub)
{
    const char *at = p->contact == CONTACT_EMAIL ? strrchr(p->address, '@') : NULL;
    struct str group_wait = arena_fmt(p->arena, "%ds", group_wait_s(p));
    struct tv_entry v[] = {
        {STR("user"), quoted_value(p, p->user)},
        {STR("schedule"), text_value(schedule_name(p))},
        {STR("time_zone"), quoted_value(p, local_zone_name())},
        {STR("receiver"), text_value(contact_name(p))},
        {STR("address"), quoted_value(p, p->address)},
        {STR("team_address"), quoted_value(p, team_address(p))},
        {STR("email_domain"), quoted_value(p, at != NULL ? at + 1 : NULL)},
        {STR("smtp_server"), quoted_value(p, p->smtp_server)},
        {STR("smtp_user"), quoted_value(p, p->smtp_user)},
        {STR("smtp_password"), quoted_value(p, p->smtp_password)},
        {STR("ntfy_server"), quoted_value(p, p->ntfy_server)},
        {STR("ntfy_topic"), quoted_value(p, p->ntfy_topic)},
        {STR("log_port"), tv_str(arena_fmt(p->arena, "%u", p->log_port))},
        {STR("phone_prefixes"), text_value(quoted_list(p, p->phone_prefixes, p->phone_prefixes_n))},
        {STR("group_wait"), tv_str(plan_has_several_sites(p) ? group_wait : STR_EMPTY)},
        {STR("hub"), text_value(is_hub ? "true" : "")},
    };
    struct tv parameters = {.type = TVT_KV, .map = {.v = v, .n = tv_map_sort(v, ARRAY_SIZE(v))}};
    struct str call = arena_fmt(p->arena, "{{ template \"%s\" . }}\n", name), text = STR_EMPTY;
    struct template_set *set = template_set_new();
    struct template_env env = {0};
    struct err err = {0};
    int rc = template_set_add(set, STR("starter.tmpl"), str_from((const char *)starter_tmpl), &err);

    if (rc == 0)
        rc = template_execute(set, TEMPLATE_TEXT, call, parameters, &env, p->arena, &text, &err);
    assert(rc == 0); /* Only a bug in the template can cause a failure. */
    buf_add_str(b, text);
    template_set_free(set);
}

static const char *hub_site_names(const struct plan *p)
{
    return quoted_list(p, p->reports_for.sites, p->reports_for.sites_n);
}

void init_global_yml(struct buf *b, const struct plan *p)
{
    buf_add_str(b, STR("# Configuration of the global tier, which decides who is paged for each "
                       "critical alert.\n"
                       "# Every global node needs the same file. Check your changes with: "
                       "tocsinctl check-config global.yml\n"
                       "\n"
                       "globals:\n"));
    for (size_t i = 0; i < p->globals_n; i++)
        buf_add_fmt(b, "  - {name: %s, url: \"%s\"}\n", quoted(p, p->globals[i].name),
                    plan_web_url(p, &p->globals[i]));
    buf_add_str(b, STR("cluster:\n"
                       "  secret_file: cluster.key # Signs replicated state and the links in "
                       "pages.\n"));
    if (p->globals_n > 1)
        buf_add_str(b, STR("# Links in pages lead to the node that sent them. To keep them working "
                           "while that node is\n"
                           "# down, set this to a DNS name or load balancer for all global nodes:\n"
                           "# web_url: https://tocsin.example.org:9193\n"));
    if (p->hub != NULL)
        buf_add_fmt(b,
                    "\n"
                    "# The edges of a hub may report the alerts of these sites.\n"
                    "hubs:\n"
                    "  - {site: %s, reports_for: [%s]}\n",
                    quoted(p, p->hub), hub_site_names(p));
    add_starter(b, p, "global", false);
}

void init_web_yml(struct buf *b, const struct plan *p, const struct plan_node *global,
                  const char *password_hash)
{
    buf_add_fmt(
        b,
        "# Logins for the web interface and the API of this global node.\n"
        "# Only the first admin needs a hash here. If they forget their password, replace it with\n"
        "# the output of \"tocsinctl hash-password\". Others set theirs with an invitation, or "
        "with\n"
        "# the link from \"tocsinctl users password-link\".\n"
        "basic_auth_users:\n"
        "  %s: %s\n",
        quoted(p, p->user), password_hash);
    if (!p->local)
        buf_add_fmt(b,
                    "\n"
                    "# This certificate comes from your private CA, so browsers warn about it. Use "
                    "one that phones\n"
                    "# trust, and then remove `ca` from tocsinctl.yml.\n"
                    "tls_server_config:\n"
                    "  cert_file: %s.pem\n"
                    "  key_file: %s.key\n",
                    global->certificate, global->certificate);
}

void init_alertmanager_yml(struct buf *b, const struct plan *p)
{
    add_starter(b, p, "alertmanager", false);
}

void init_federation_yml(struct buf *b, const struct plan *p, const struct plan_node *edge)
{
    /* Nodes on this machine read their certificates from the CA's directory, so that renewing them
     * needs no copying. */
    const char *pki = p->local ? "../pki/" : "";
    bool is_hub = plan_is_hub(p, edge->site);

    buf_add_fmt(b,
                "# Connects this edge to the global tier.\n"
                "# Check your changes with: tocsinctl check-config federation.yml "
                "alertmanager.yml\n"
                "version: 1\n"
                "site: %s\n"
                "\n"
                "uplink:\n"
                "  trust_domain: %s\n"
                "  tls:\n"
                "    cert_file: %s%s.pem\n"
                "    key_file: %s%s.key\n"
                "    ca_file: %sca.pem\n"
                "    crl_file: %sca.crl\n"
                "  globals:\n",
                quoted(p, edge->site), quoted(p, p->trust_domain), pki, edge->certificate, pki,
                edge->certificate, pki, pki);
    for (size_t i = 0; i < p->globals_n; i++)
        buf_add_fmt(b, "    - {name: %s, url: \"https://%s:%u\"}\n", quoted(p, p->globals[i].name),
                    p->globals[i].host, p->federation_port);
    if (is_hub)
        buf_add_fmt(b,
                    "\n"
                    "# An alert belongs to the site in this label. Also list each new site under "
                    "hubs in global.yml.\n"
                    "# If this hub has no Prometheus server of its own, remove its name.\n"
                    "reports_for: {label: %s, sites: [%s]}\n",
                    quoted(p, p->reports_for.label.p), hub_site_names(p));
    buf_add_fmt(b, "\npeers:\n  expected: %zu # The number of edges at this site.\n",
                plan_site_size(p, edge->site));
    add_starter(b, p, "federation", is_hub);
}

void init_prometheus_yml(struct buf *b, const struct plan *p, const char *site,
                         const char *edges_site)
{
    buf_add_fmt(b,
                "# Add this block to prometheus.yml on every Prometheus server at site %s,\n"
                "# and copy watchdog.rules.yml to the same directory.\n",
                site);
    if (plan_is_hub(p, edges_site))
        buf_add_fmt(b, "global:\n  external_labels: {%s: %s}\n", quoted(p, p->reports_for.label.p),
                    quoted(p, site));
    buf_add_str(b, STR("rule_files:\n"
                       "  - watchdog.rules.yml\n"
                       "alerting:\n"
                       "  alertmanagers:\n"
                       "    - static_configs:\n"
                       "        - targets:\n"));
    for (size_t i = 0; i < p->edges_n; i++) {
        if (strcmp(p->edges[i].site, edges_site) == 0)
            buf_add_fmt(b, "            - %s:%u\n", p->edges[i].host, p->edges[i].web_port);
    }
}

void init_watchdog_rules_yml(struct buf *b)
{
    buf_add_str(b,
                STR("# This alert always fires, so that the edges notice when Prometheus stops.\n"
                    "groups:\n"
                    "  - name: watchdog\n"
                    "    rules:\n"
                    "      - {alert: Watchdog, expr: vector(1)}\n"));
}

void init_tocsinctl_yml(struct buf *b, const struct plan *p, const char *directory)
{
    struct buf urls CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < p->globals_n; i++)
        buf_add_fmt(&urls, "%s%s", i > 0 ? "," : "", plan_web_url(p, &p->globals[i]));
    buf_add_fmt(b,
                "# Default options for tocsinctl. To use them without the wrapper script, copy "
                "this file to\n"
                "# ~/.config/tocsin/tocsinctl.yml.\n"
                "alertmanager.url: %s\n"
                "global.url: %s\n"
                "user: %s\n"
                "password-file: %s\n",
                plan_web_url(p, &p->edges[0]), urls.p, quoted(p, p->user),
                quoted(p, arena_fmt(p->arena, "%s/config/password", directory).p));
    if (!p->local)
        buf_add_fmt(b, "ca: %s\n", quoted(p, arena_fmt(p->arena, "%s/pki/ca.pem", directory).p));
}
