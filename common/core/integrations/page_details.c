#include "common/core/integrations/page_details.h"

#include <assert.h>

#define TITLE_SITES 4 /* Number of sites that a page's title names. */

static const struct {
    struct page_field field;
    /* If set, the field is included only in pages, or only after the incident is resolved,
     * respectively. */
    bool firing, resolved;
    bool sites;
    bool in_digest;
} fields[] = {
    {{"Severity", "severity", "{{ .Incident.Severity }}", true}, .in_digest = true},
    {{"Started", "since", TEMPLATE_CALL("__tocsin_since"), true}},
    {{"Sites", "sites", TEMPLATE_CALL("__tocsin_sites"), true}, .sites = true, .in_digest = true},
    {{"Step", "step", TEMPLATE_CALL("__tocsin_step"), true}, .firing = true},
    {{"Duration", "over_after", TEMPLATE_CALL("__tocsin_took"), true}, .resolved = true},
    {{"Team", "team", "{{ .Incident.Team }}", false}},
    {{"Incident", "incident", "{{ .Incident.ID }}", false}},
};

static_assert(ARRAY_SIZE(fields) <= PAGE_FIELDS_MAX, "PAGE_FIELDS_MAX is too small");

size_t page_fields(const struct notice *n, struct page_field *ret)
{
    const struct notice_page *p = n->page;
    size_t found = 0, sites_n;

    if (p == NULL)
        return 0;
    (void)notice_shown_sites(p, &sites_n);
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        if ((p->digest != NULL && !fields[i].in_digest) ||
            (fields[i].firing && p->event != NOTICE_PAGE) ||
            (fields[i].resolved && p->ended_wall_ms <= p->opened_wall_ms))
            continue;
        ret[found] = fields[i].field;
        if (fields[i].sites && sites_n <= TITLE_SITES)
            ret[found].brief = false;
        if (fields[i].firing && p->follows_wait) /* "Step 2" would suggest an escalation. */
            ret[found].brief = false;
        found++;
    }
    return found;
}

bool rendered_own_text(const struct integration_call *c, struct str text, const char *default_text)
{
    return c->brevity.used.text_bytes > 0 && str_eq_c(text, default_text);
}

struct str page_text(const struct message *m, struct str text, const char *default_text,
                     const char *page_default)
{
    return m->call->notice->page != NULL && str_eq_c(text, default_text) ? str_from(page_default)
                                                                         : text;
}
