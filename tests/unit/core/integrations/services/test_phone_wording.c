/* Tests what a person hears in a call and reads in a text message. */
#include "tests/lib/integration_asserts.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/notify/digest.h"

#define ACCOUNT "{account_sid: AC1, secret: s, from: '+14155550100', to: '+14155550101'"
#define CALL ACCOUNT ", way: call, answer_url: 'https://t/a'"
#define PROMPT "Press 1 to acknowledge."
#define LONG_NAME "checkout-frontend-of-the-european-shop, "

static const struct str sites[] = {STR_INIT("ams1"), STR_INIT("fra1")};
static const struct notice_page crash = {.incident = STR_INIT("4f1c"),
                                         .team = STR_INIT("web"),
                                         .title = STR_INIT("Crash"),
                                         .detail = STR_INIT("shop"),
                                         .affected_sites = sites,
                                         .affected_sites_n = 2};

static struct notice page_about(struct integration_case *c, const char *summary)
{
    struct notice n = *case_notice(c, CASE_FIRING);
    struct notice_alert *alert = ARENA_NEW(c->arena, struct notice_alert);

    alert->annotations =
        labels_with(c->arena, (struct labels){0}, STR("summary"), str_from(summary));
    n.common_annotations = alert->annotations;
    n.alerts = alert;
    n.alerts_n = 1;
    n.page = &crash;
    return n;
}

static const char *request_for(struct integration_case *c, const struct notice *n)
{
    struct buf b = BUF_EMPTY;
    size_t error_at;

    assert_int_equal(case_build(c, n), 0);
    assert_true(url_unescape(&b, case_body(c), true, &error_at));
    return buf_take(&b, c->arena).p;
}

static void assert_page_has(const char *entry, const char *summary, const char *part)
{
    struct integration_case *c = case_new("twilio", entry, NULL);
    struct notice n = page_about(c, summary);

    assert_contains(request_for(c, &n), part);
    case_free(c);
}

static void the_prompt_follows_the_team_the_problem_and_the_count(void **state UNUSED)
{
    struct integration_case *c = case_new("twilio", CALL "}", NULL);
    struct notice n = page_about(c, "A pod restarts");

    n.truncated_alerts = 5;
    assert_contains(
        request_for(c, &n),
        ">On-call alert. web: Crash at 2 sites. 6 alerts. " PROMPT "\n\n"
        "This affects shop.\nSites: ams1, fra1.\nA pod restarts.\nand 5 more alerts. " PROMPT "<");
    case_free(c);
}

static void a_call_does_not_spell_urls_hashes_or_label_lists(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {"Down (https://ann:pw@shop.example.org:8443/a?b=c).", "\nDown (shop.example.org). Press"},
        {"cart-6d7c9b8f54-x2k8q restarts", "\ncart-x2k8q restarts. Press"},
        {"pvc-0b1f6c1e-7d52-4c39-9a55-3f0e8a21c7d4 is full", "\npvc-c7d4 is full. Press"},
        {"Full. LABELS = map[instance:[::1]:9 job:node]", "\nFull. Press"},
        {"dump-20240101-daily on db-frontend-cache", "\ndump-20240101-daily on db-frontend-cache."},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_page_has(CALL "}", cases[i][0], cases[i][1]);
}

static void a_call_reaches_the_end_of_a_digest_with_long_subjects(void **state UNUSED)
{
    struct integration_case *c = case_new("twilio", CALL "}", NULL);
    struct notice n = page_about(c, "Down");
    struct notice_page pages[7], *page;
    struct digest_entry v[ARRAY_SIZE(pages)];

    for (size_t i = 0; i < ARRAY_SIZE(v); i++) {
        pages[i] = crash;
        pages[i].incident = arena_fmt(c->arena, "a%zu", i);
        pages[i].listing.detail = crash.detail;
        pages[i].listing.both = STR(
            LONG_NAME LONG_NAME LONG_NAME LONG_NAME LONG_NAME LONG_NAME LONG_NAME LONG_NAME "cart");
        v[i] = (struct digest_entry){.page = &pages[i]};
    }
    const char *heard = request_for(c, digest_notice(v, ARRAY_SIZE(v), NULL, &n, &page, c->arena));

    assert_contains(heard,
                    "web: 7 incidents at 2 sites, including Crash. Press 1 to acknowledge these 7");
    assert_contains(heard, "shop and more) at ams1, fra1.\nand 2 more. Press 1");
    case_free(c);
}

static void a_text_is_simplified_only_if_that_avoids_unicode(void **state UNUSED)
{
    assert_page_has(ACCOUNT "}", "Köln – 85°C", "\nKöln - 85C\n");
    assert_page_has(ACCOUNT "}", "Жара – 85°C", "\nЖара – 85°C\n");
}

static void custom_templates_keep_their_words(void **state UNUSED)
{
    assert_page_has(ACCOUNT ", text: '{{ .CommonAnnotations.summary }}'}", "85°C", "Body=85°C&");
    assert_page_has(CALL ", speech: '{{ .CommonAnnotations.summary }}'}", "See\nhttp://a/b",
                    ">See\nhttp://a/b " PROMPT "<");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_prompt_follows_the_team_the_problem_and_the_count),
        cmocka_unit_test(a_call_does_not_spell_urls_hashes_or_label_lists),
        cmocka_unit_test(a_call_reaches_the_end_of_a_digest_with_long_subjects),
        cmocka_unit_test(a_text_is_simplified_only_if_that_avoids_unicode),
        cmocka_unit_test(custom_templates_keep_their_words),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
