#include "global/core/standby/journal_pages.h"

#include "common/base/vec.h"
#include "global/core/node/node.h"
#include "global/core/sites/stream_site_tables.h"
#include "global/core/standby/journal.h"
#include "global/core/standby/journal_timeline.h"

#include <stdio.h>

/* Maximum number of pages per report, from all edges of the site together. */
#define PAGES_MAX 200
#define ID_N 16
/* Delay before pages are added to a timeline. The rows of the paged alerts are uploaded at about
 * the same time as the journal and may arrive after it. */
#define SETTLE_MS (5 * MS_PER_S)

static bool has_page(const struct standby_report *d, const char *id)
{
    VEC_EACH (&d->pages, const struct standby_reported_page, p) {
        if (strcmp(p->page.id, id) == 0)
            return true;
    }
    return false;
}

void standby_keep_pages(struct global *g, const struct stream *s, struct json_object *record)
{
    struct json_object *list = NULL;
    struct str id = STR_EMPTY;
    struct standby_report *d;

    if (json_get_array(record, "pages", &list, NULL) < 0 || list == NULL ||
        json_get_str(record, "incident", &id, NULL) < 0)
        return;
    d = standby_report_find(s->site, id.p);
    JSON_EACH (list, it) {
        struct standby_reported_page p = {0};

        if (d == NULL || d->pages.n >= PAGES_MAX || !standby_sent_page_read(it.o, &p.page) ||
            strlen(p.page.id) != ID_N || has_page(d, p.page.id))
            continue;
        p.page.at_wall_ms = standby_clamp_time(p.page.at_wall_ms);
        (void)snprintf(p.edge, sizeof(p.edge), "%s", s->node);
        *VEC_PUSH(&d->pages) = p;
        standby_timeline_schedule(g, s->site, node_now(g).mono_ms + SETTLE_MS);
    }
}
