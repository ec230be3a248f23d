/* Tests that markup in an alert's name is escaped in the title of a page. */
#include "tests/lib/integration_asserts.h"

#define HOOK "{webhook_url: 'http://x'}"
#define SLACK "{api_url: 'http://x'}"

static struct integration_case *page_case(const char *kind, const char *entry, const char *title)
{
    struct integration_case *c = case_new(kind, entry, NULL);
    struct notice_page *page = ARENA_NEW(c->arena, struct notice_page);
    struct notice *n = ARENA_NEW(c->arena, struct notice);

    *page = (struct notice_page){
        .incident = STR("a844be45"), .title = str_from(title), .reason = STR("step")};
    *n = *case_notice(c, CASE_FIRING);
    n->page = page;
    assert_int_equal(case_build(c, n), 0);
    return c;
}

static void titles_are_escaped_for_their_service(void **state UNUSED)
{
    static const struct {
        const char *kind, *entry, *path, *title, *want;
    } cases[] = {
        {"slack", SLACK, "attachments/0/title", "<!here> & <a|b>",
         "&lt;!here&gt; &amp; &lt;a|b&gt;"},
        {"slack", SLACK, "attachments/0/fallback", "<!here>", "&lt;!here&gt; - Latency is high"},
        {"discord", HOOK, "embeds/0/title", "||disk_full||", "\\|\\|disk\\_full\\|\\|"},
        {"msteams", HOOK, "title", "[ok](http://a)", "[ok]\u200b(http://a)"},
        {"msteamsv2", HOOK, "attachments/0/content/body/0/text", "[ok](http://a)",
         "[ok]\u200b(http://a)"},
        {"webex", "{room_id: r, http_config: {authorization: {credentials: t}}}", "markdown",
         "<@all> [ok](a)", "**\\<@\u200ball\\> \\[ok\\](a)**"},
        {"telegram", "{chat_id: 1, bot_token: t}", "text", "<a>", "<b>&lt;a&gt;</b>"},
        /* Markup in a user-defined title is not escaped. */
        {"slack", "{api_url: 'http://x', title: '<a|{{ .Incident.Title }}>'}",
         "attachments/0/title", "Disk", "<a|Disk>"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct integration_case *c = page_case(cases[i].kind, cases[i].entry, cases[i].title);
        struct str got = sending_text(c, cases[i].path);

        assert_str_eq(str_sub(got, 0, strlen(cases[i].want)), cases[i].want);
        case_free(c);
    }
}

static void a_redefined_subject_is_used_and_escaped(void **state UNUSED)
{
    struct integration_case *c = page_case(
        "slack",
        "{api_url: 'http://x', title: '{{ define \"__subject\" }}my {{ .Incident.Title }}{{ end }}"
        "{{ template \"slack.default.title\" . }}'}",
        "a<b");

    assert_str_eq(sending_text(c, "attachments/0/title"), "my a&lt;b");
    case_free(c);
}

static void a_recursive_include_is_a_template_error(void **state UNUSED)
{
    static const struct sending s = {
        "slack", "{api_url: 'http://x', title: '{{ define \"a\" }}{{ __tocsin_include \"a\" . }}"
                 "{{ end }}{{ template \"a\" . }}'}"};
    struct integration_case *c = sending_built(&s, CASE_FIRING);

    assert_true(c->call.ignored_error.n > 0);
    case_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(titles_are_escaped_for_their_service),
        cmocka_unit_test(a_redefined_subject_is_used_and_escaped),
        cmocka_unit_test(a_recursive_include_is_a_template_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
