#include "common/core/config/lint_receivers.h"

#include "common/core/integrations/integration.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/email.h"

#define SHOWN(s) STR_ARG(str_sub((s), 0, 120))

static const void *find_setting(const struct receiver_integration *i, const char *name)
{
    const struct config_field *f = config_find_field(&i->integration->section, name);

    return f != NULL ? (const char *)i->config + f->offset : NULL;
}

static bool is_type(const struct receiver_integration *i, const char *name)
{
    return strcmp(i->integration->name, name) == 0;
}

/* Returns whether `address`, which may end with a port, is in the domain or a subdomain. */
static bool is_in_domain(struct str address, const char *domain)
{
    struct str host = str_sub(address, 0, str_find_char(address, ':'));
    size_t n = strlen(domain);

    return host.n >= n && str_eq_nocase(str_sub(host, host.n - n, host.n), str_from(domain)) &&
           (host.n == n || host.p[host.n - n - 1] == '.');
}

static bool url_matches(struct str url, const char *domain, const char *path)
{
    struct str rest = str_sub(url, str_find_char(url, ':') + 3, url.n);
    size_t slash = str_find_char(rest, '/');

    return is_in_domain(str_sub(rest, 0, slash), domain) &&
           str_starts(str_sub(rest, slash, rest.n), str_from(path));
}

/* ---- generic webhooks sent to services that need a specific payload ---- */

static const struct {
    /* Host and path prefix of the service's incoming webhooks. Subdomains also match. */
    const char *host, *path;
    const char *use; /* Integration to recommend, or NULL if there is none. */
} services[] = {
    {"discord.com", "/api/webhooks/", "discord_configs"},
    {"discordapp.com", "/api/webhooks/", "discord_configs"},
    {"hooks.slack.com", "/services/", "slack_configs"},
    {"webhook.office.com", "/", "msteamsv2_configs"},
    {"api.telegram.org", "/bot", "telegram_configs"},
    {"events.pagerduty.com", "/v2/enqueue", "pagerduty_configs"},
    {"chat.googleapis.com", "/v1/spaces/", NULL},
    {"oapi.dingtalk.com", "/robot/send", NULL},
    {"open.feishu.cn", "/open-apis/bot/", NULL},
    {"qyapi.weixin.qq.com", "/cgi-bin/webhook/", NULL},
};

static void lint_webhook(const struct receiver *r, const struct receiver_integration *i,
                         struct error_list *ret)
{
    const struct str *url = find_setting(i, "url");
    const struct yaml_node *const *payload = find_setting(i, "payload");

    if (!is_type(i, "webhook") || url->n == 0 || *payload != NULL)
        return;
    for (size_t k = 0; k < ARRAY_SIZE(services); k++) {
        if (!url_matches(*url, services[k].host, services[k].path))
            continue;
        error_list_add(
            ret, r->line,
            "receiver \"" STR_FMT "\": webhook[%zu]: %s rejects the default webhook payload; %s%s",
            SHOWN(r->name), i->index, services[k].host,
            services[k].use != NULL ? "use "
                                    : "set \"payload\" to the format that the service expects",
            services[k].use != NULL ? services[k].use : "");
        return;
    }
}

/* ---- services that shut down ---- */

#define OPSGENIE_ENDS "Opsgenie's API shuts down on 2027-04-05; move to Jira Service Management"
#define WORKFLOW_URL_ENDED \
    "Microsoft retired the URLs of Teams and Power Automate workflows at logic.azure.com on " \
    "2025-11-30; unless this is an Azure Logic App, copy the workflow's new URL at " \
    "api.powerplatform.com"

static const struct {
    const char *type, *key, *domain, *note;
} retired_urls[] = {
    {"opsgenie", "api_url", "opsgenie.com",
     OPSGENIE_ENDS ", and set api_url to https://api.atlassian.com/jsm/ops/integration/"},
    {"webhook", "url", "opsgenie.com", OPSGENIE_ENDS},
    {"request", "url", "opsgenie.com", OPSGENIE_ENDS},
    {"msteams", "webhook_url", "logic.azure.com", WORKFLOW_URL_ENDED},
    {"msteamsv2", "webhook_url", "logic.azure.com", WORKFLOW_URL_ENDED},
    {"webhook", "url", "logic.azure.com", WORKFLOW_URL_ENDED},
    {"request", "url", "logic.azure.com", WORKFLOW_URL_ENDED},
    {"msteamsv2", "webhook_url", "webhook.office.com",
     "Microsoft retired Office 365 connectors in May 2026; create a workflow in Teams, and use its "
     "URL"},
};

static bool uses_microsoft_365_password(const struct email_config *c)
{
    return is_in_domain(c->smarthost, "office365.com") && c->auth_oauth2 == NULL &&
           c->auth_username.n > 0;
}

/* Returns when the integration's service ends and what replaces it, or NULL. */
static const char *retirement_note(const struct receiver_integration *i)
{
    if (is_type(i, "email") && uses_microsoft_365_password(i->config))
        return "Microsoft 365 disables SMTP passwords by default from the end of December 2026, "
               "and will remove them later; use auth_oauth2 instead";
    for (size_t k = 0; k < ARRAY_SIZE(retired_urls); k++) {
        const struct str *url =
            is_type(i, retired_urls[k].type) ? find_setting(i, retired_urls[k].key) : NULL;

        if (url != NULL && url_matches(*url, retired_urls[k].domain, ""))
            return retired_urls[k].note;
    }
    return NULL;
}

static void lint_retirement(const struct receiver *r, const struct receiver_integration *i,
                            struct error_list *ret)
{
    const char *note = retirement_note(i);

    if (note != NULL)
        error_list_add_note(ret, r->line, "receiver \"" STR_FMT "\": %s[%zu]: %s", SHOWN(r->name),
                            i->integration->name, i->index, note);
}

/* ---- unexpanded variables and phone numbers ---- */

static bool is_placeholder(struct str s)
{
    return (str_starts(s, STR("$(")) && str_ends(s, STR(")"))) ||
           (str_starts(s, STR("${")) && str_ends(s, STR("}")));
}

static void lint_secrets(const struct receiver *r, const struct receiver_integration *i,
                         struct error_list *ret)
{
    for (size_t k = 0; k < i->integration->section.fields_n; k++) {
        const struct config_field *f = &i->integration->section.fields[k];
        struct str value;

        if (f->kind != CONFIG_SECRET)
            continue;
        memcpy(&value, (const char *)i->config + f->offset, sizeof(value));
        if (is_placeholder(value))
            error_list_add(ret, r->line,
                           "receiver \"" STR_FMT
                           "\": %s[%zu]: %s looks like an unexpanded variable; tocsin does not "
                           "expand variables, so the value is used literally",
                           SHOWN(r->name), i->integration->name, i->index, f->name);
    }
}

/* Checks a Twilio integration's phone number. A templated number is skipped because it depends on
 * the user, and is checked with the user's contacts instead. */
static void lint_phone(const struct receiver *r, const struct receiver_integration *i,
                       struct error_list *ret)
{
    const struct str *to = find_setting(i, "to");
    struct arena *a;
    const char *error;

    if (!is_type(i, "twilio") || str_contains(*to, STR("{{")))
        return;
    a = arena_new(0);
    error = phone_number_error(*to, a);
    if (error != NULL)
        error_list_add(ret, r->line,
                       "receiver \"" STR_FMT "\": twilio[%zu]: the \"to\" number \"" STR_FMT
                       "\" %s",
                       SHOWN(r->name), i->index, SHOWN(*to), error);
    arena_free(a);
}

void lint_receiver(const struct receiver *r, struct error_list *ret)
{
    for (size_t i = 0; i < r->n; i++) {
        lint_webhook(r, &r->v[i], ret);
        lint_retirement(r, &r->v[i], ret);
        lint_secrets(r, &r->v[i], ret);
        lint_phone(r, &r->v[i], ret);
        if (is_type(&r->v[i], "msteams") && r->v[i].index == 0)
            error_list_add(ret, r->line,
                           "receiver \"" STR_FMT
                           "\" uses msteams_configs, but Microsoft has retired Office 365 "
                           "connectors; use msteamsv2_configs instead",
                           SHOWN(r->name));
    }
}
