#include "common/core/config/lint_receivers.h"

#include "common/core/integrations/integration.h"
#include "common/core/integrations/phone_number.h"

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

static bool url_matches(struct str url, const char *host, const char *path)
{
    struct str rest = str_sub(url, str_find_char(url, ':') + 3, url.n), at;
    size_t slash = str_find_char(rest, '/');
    size_t n = strlen(host);

    at = str_sub(rest, 0, slash);
    return at.n >= n && str_eq_nocase(str_sub(at, at.n - n, at.n), str_from(host)) &&
           (at.n == n || at.p[at.n - n - 1] == '.') &&
           str_starts(str_sub(rest, slash, rest.n), str_from(path));
}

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
