/* Fuzzes the parsers of the links and subjects in pages, and the page that is rendered from an API
 * response. */
#include "tests/fuzz/fuzz.h"

#include "common/base/utf8.h"
#include "common/core/page_text/alert_links.h"
#include "common/core/page_text/page_wording.h"
#include "common/core/web/link_page.h"

/* The input has the detail, the title, and the values of two alerts, separated by "|". */
static void check_alerts(struct arena *a, struct str text)
{
    static const char *const names[] = {"alertname", "instance", "namespace",
                                        "site",      "summary",  "description"};
    struct notice_alert alerts[2] = {0};
    struct notice_page page = {.new_alerts = text.n % 3};
    const struct notice n = {.alerts = alerts, .alerts_n = 2, .page = &page};
    struct str rest = text, value, url = alert_graph_url(a, text);

    assert(str_find_any(url, 0, " \n\"<>|()@") == url.n && str_eq(alert_graph_url(a, url), url));
    if (!str_split(&rest, '|', &page.detail) || !str_split(&rest, '|', &page.title))
        return;
    for (size_t i = 0; i < 2 * ARRAY_SIZE(names) && str_split(&rest, '|', &value); i++) {
        struct labels *l = i < 8 ? &alerts[i % 2].labels : &alerts[i % 2].annotations;

        *l = labels_with(a, *l, str_from(names[i / 2]), value);
    }
    struct str subject = page_wording_of(a, &n).subject;

    assert(!str_contains(subject, STR("\n")) && (utf8_valid(subject) || !utf8_valid(text)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str text = fuzz_text(data, size);
    struct ack_link link;

    check_alerts(a, text);
    assert(ack_link_quick(a, text).n <= text.n); /* The short form replaces the fragment. */
    if (ack_link_parse(STR("/"), text, &link))
        assert(link.key.n > 0 && !str_contains(link.key, STR("/")));
    for (int kind = 0; kind < 8; kind++) {
        const struct engine_reply api = {.status = kind & 4 ? 503 : 200, .body = text};
        struct str page;

        link = (struct ack_link){kind & 1 ? "digests" : "incidents", STR("id"), STR("key")};
        link.action = size % 3 == 0 ? STR_EMPTY : size % 3 == 1 ? STR("snooze") : STR("escalate");
        page = arena_str(a, link_page_reply(&link, kind & 2, &api, a).body);
        assert(!str_contains(page, STR("<script")) && !str_contains(page, STR("'javascript:")));
    }
    return 0;
}
