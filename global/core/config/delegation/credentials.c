/* Keeps a team file from sending the organization's credentials to an address that it chooses. */
#include "common/base/text/search.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/schema/schema_string_visitor.h"
#include "global/core/config/delegation/tree_internal.h"

#define SHOWN(s) STR_ARG(str_sub((s), 0, 70))

/* Returns whether the field's value, or the file that it names, may be secret. */
static bool is_credential(const struct config_field *f)
{
    if (strcmp(f->name, "ca_file") == 0)
        return false;
    return f->kind == CONFIG_SECRET || f->kind == CONFIG_SECRET_URL ||
           f->kind == CONFIG_SECRET_LIST || f->kind == CONFIG_FILE || f->kind == CONFIG_PATH ||
           f->kind == CONFIG_PATH_LIST || strcmp(f->name, "values") == 0;
}

/* Returns whether the key determines where a request goes or who can read it on the way. */
static bool is_address(const struct config_field *f)
{
    struct str name = str_from(f->name);

    return STR_IS_ONE_OF(name, "api_url", "sigv4", "http_config", "tls_config", "require_tls",
                         "force_implicit_tls") ||
           f->kind == CONFIG_URL || f->kind == CONFIG_SECRET_URL ||
           f->kind == CONFIG_TEMPLATE_URL || f->kind == CONFIG_HOSTPORT ||
           str_ends(name, STR("url_file"));
}

/* ---- receivers ---- */

struct inherited_search {
    const struct am_global *global;
    struct str text;   /* The integration's setting that is being looked for. */
    const char *found; /* The key in `global` that an inherited credential comes from. */
};

/* Inheriting a value copies its pointer, so an equal value of the file's own does not count. */
static void compare_global(const struct config_field *f, struct str text, void *arg)
{
    struct inherited_search *s = arg;

    if (text.p == s->text.p && is_credential(f))
        s->found = f->name;
}

static void search_global(const struct config_field *f UNUSED, struct str text, void *arg)
{
    struct inherited_search *s = arg;

    s->text = text;
    config_each_text(&am_global_section, s->global, NULL, compare_global, s);
}

static void note_credential(const struct config_field *f, struct str text UNUSED, void *arg)
{
    if (is_credential(f))
        ((struct inherited_search *)arg)->found = f->name;
}

/* Some integrations use the global HTTP settings without copying them into their own. */
static bool inherits_http_config(const struct config_section *section, const struct yaml_node *node)
{
    const struct yaml_node *own = yaml_find(node, "http_config");

    return config_find_field(section, "http_config") != NULL &&
           (own == NULL || own->kind == YAML_NULL);
}

static void check_inherited(struct load *d, const struct receiver_integration *to,
                            const struct yaml_node *node)
{
    const struct config_section *section = &to->integration->section;
    struct inherited_search search = {.global = d->l.base.global};

    for (size_t i = 0; i < section->fields_n; i++) {
        const struct yaml_node *address = yaml_find(node, section->fields[i].name);

        if (address == NULL || !is_address(&section->fields[i]))
            continue;
        config_each_text(section, to->config, NULL, search_global, &search);
        if (inherits_http_config(section, node))
            config_each_text(&http_config_section, search.global->http_config, NULL,
                             note_credential, &search);
        if (search.found != NULL)
            config_error(&d->l.base, address->line,
                         "%s: cannot set %s, because the integration inherits the credential "
                         "\"%s\" from global.yml; use the team's own credentials, or "
                         "\"http_config: {}\" if the inherited ones are HTTP settings",
                         to->integration->name, section->fields[i].name, search.found);
        return;
    }
}

static void check_integration(struct load *d, const struct receiver_integration *to,
                              const struct yaml_node *node)
{
    const struct yaml_node *key = yaml_find(yaml_find(node, "sigv4"), "secret_key");

    check_inherited(d, to, node);
    if (to->integration == &integration_sns &&
        (key == NULL || key->kind != YAML_SCALAR || key->text.n == 0))
        config_error(&d->l.base, node->line,
                     "sns: a team file must set sigv4.access_key and sigv4.secret_key, because it "
                     "cannot use the node's AWS credentials");
    /* The account's token would let the team forge replies from any phone. */
    if (to->integration == &integration_twilio && yaml_find(node, "answer_url") != NULL)
        config_error(&d->l.base, yaml_find(node, "answer_url")->line,
                     "twilio: only global.yml can set answer_url; to acknowledge by phone, use a "
                     "Twilio receiver from global.yml");
    if (to->integration == &integration_request && yaml_find(node, "sms") != NULL)
        config_error(&d->l.base, yaml_find(node, "sms")->line,
                     "request: only global.yml can set sms; to acknowledge by text message, use a "
                     "receiver from global.yml");
}

void credentials_check_receivers(struct load *d, const struct yaml_node *receivers)
{
    for (size_t i = 0; i < d->l.c->receivers.n; i++) {
        const struct receiver *r = &d->l.c->receivers.v[i];

        for (size_t k = 0; k < r->n; k++) {
            const struct yaml_node *list =
                yaml_find(receivers->items[i], r->v[k].integration->section.name);

            check_integration(d, &r->v[k], list->items[r->v[k].index]);
        }
    }
}

/* ---- users ---- */

struct exposure {
    bool host_is_templated, has_credential;
};

/* Returns whether a template action can change the scheme or the host of the URL. */
static bool has_templated_host(struct str url)
{
    size_t slashes = 0;

    for (size_t i = 0; i + 1 < url.n && slashes < 3; i++) {
        if (url.p[i] == '{' && url.p[i + 1] == '{')
            return true;
        slashes += url.p[i] == '/';
    }
    return false;
}

static void examine_setting(const struct config_field *f, struct str text, void *arg)
{
    struct exposure *e = arg;

    if (f->kind == CONFIG_TEMPLATE_URL || strcmp(f->name, "api_url") == 0) {
        e->host_is_templated |= has_templated_host(text);
        /* Any text besides a single action may contain a token. */
        e->has_credential |= has_templated_host(text) && !str_ends(text, STR("}}"));
    } else {
        e->has_credential |= is_credential(f) || strcmp(f->name, "headers") == 0;
    }
}

bool receiver_exposes_credentials(const struct receiver *r)
{
    for (size_t i = 0; i < r->n; i++) {
        struct exposure e = {.has_credential = r->v[i].integration == &integration_sns};

        config_each_text(&r->v[i].integration->section, r->v[i].config, NULL, examine_setting, &e);
        if (e.host_is_templated && e.has_credential)
            return true;
    }
    return false;
}

void credentials_check_users(struct load *d)
{
    const struct receivers *own = &(d->owner != NULL ? d->owner : d)->l.c->receivers;

    for (size_t i = 0; i < d->l.c->users_n; i++) {
        const struct person *p = &d->l.c->users[i];

        for (size_t k = 0; k < p->rules_n; k++) {
            const struct receiver *r = p->rules[k].receiver;

            if (receivers_find(own, r->name) != r && receiver_exposes_credentials(r))
                config_error(&d->l.base, p->rules[k].line,
                             "user \"" STR_FMT "\" cannot use receiver \"" STR_FMT "\", because it "
                             "has credentials and its host comes from a template; define the user "
                             "in the same file as the receiver",
                             SHOWN(p->user.name), SHOWN(r->name));
        }
    }
}
