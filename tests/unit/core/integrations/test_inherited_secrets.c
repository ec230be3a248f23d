/* Tests which secret is sent if both an integration and the `global` section have one. */
#include "common/core/integrations/services/registry.h"
#include "tests/lib/integration_asserts.h"

static const struct secret {
    const char *kind, *key, *global_key;
    const char *other_settings;
} secrets[] = {
    {"opsgenie", "api_key", "opsgenie_api_key", ""},
    {"victorops", "api_key", "victorops_api_key", "routing_key: db"},
    {"rocketchat", "token", "rocketchat_token", "token_id: bot"},
    {"rocketchat", "token_id", "rocketchat_token_id", "token: t"},
    {"telegram", "bot_token", "telegram_bot_token", "chat_id: 7"},
    {"wechat", "api_secret", "wechat_api_secret", "corp_id: c"},
    {"mattermost", "webhook_url", "mattermost_webhook_url", ""},
    {"slack", "api_url", "slack_api_url", ""},
    {"slack", "api_url", "slack_app_token", ""},
    {"slack", "app_token", "slack_api_url", ""},
    {"slack", "app_token", "slack_app_token", ""},
    {"email", "auth_password", "smtp_auth_password",
     "to: a@example.org, from: b@example.org, smarthost: 'mail:25', auth_username: u"},
    {"email", "auth_secret", "smtp_auth_secret",
     "to: a@example.org, from: b@example.org, smarthost: 'mail:25', auth_username: u"},
};

/* The values are URLs, because some secrets must be. */
#define OWN "http://storage-secret.example"
#define SHARED "http://company-secret.example"

static void assert_own_secret_is_sent(const struct secret *s, bool own_is_file, bool global_is_file)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const char *own = own_is_file ? "_file: f" : ": '" OWN "'";
    const char *entry = arena_fmt(a, "{%s%s, %s}", s->key, own, s->other_settings).p;
    const char *shared = global_is_file ? "_file: shared" : ": '" SHARED "'";
    const char *global = arena_fmt(a, "{%s%s}", s->global_key, shared).p;
    struct integration_case *c = case_new(s->kind, entry, global);
    const char *sent;

    case_set_file(c, "f", OWN); /* The global file does not exist, so using it is an error. */
    if (case_build(c, case_notice(c, CASE_FIRING)) != 0)
        fail_msg("%s %s, global %s: %s", s->kind, entry, global, c->err.text);
    sent = c->send.mail == NULL ? case_request(c)
                                : arena_fmt(a, STR_FMT STR_FMT, STR_ARG(c->send.mail->password),
                                            STR_ARG(c->send.mail->secret))
                                      .p;
    if (strstr(sent, "storage-secret") == NULL || strstr(sent, "company-secret") != NULL)
        fail_msg("%s %s, global %s: %s", s->kind, entry, global, sent);
    case_free(c);
}

static void own_secret_takes_precedence_in_either_form(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(secrets); i++) {
        for (unsigned forms = 0; forms < 4; forms++)
            assert_own_secret_is_sent(&secrets[i], (forms & 1) != 0, (forms & 2) != 0);
    }
}

/* Also covers integrations that the table above does not list. */
static void a_value_and_its_file_are_always_inherited_together(void **state)
{
    size_t n;
    const struct integration *const *all = integrations_all(&n);

    (void)state;
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 1; k < all[i]->section.fields_n; k++) {
            const struct config_field *file = &all[i]->section.fields[k], *value = file - 1;

            if (file->kind != CONFIG_FILE || (file->global == NULL && value->global == NULL))
                continue;
            if (file->global_with == NULL || strcmp(file->global_with, value->name) != 0 ||
                value->global_with == NULL || strcmp(value->global_with, file->name) != 0)
                fail_msg("%s: %s and %s must name each other in global_with", all[i]->name,
                         value->name, file->name);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(own_secret_takes_precedence_in_either_form),
        cmocka_unit_test(a_value_and_its_file_are_always_inherited_together),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
