/* What the site's edges did while they stood by goes up before a global node is granted the duty:
 * it then pages nobody too soon. */
#include "edge/core/standby/journal.h"

#include "common/base/json/json.h"
#include "edge/core/standby/record.h"
#include "edge/core/standby/standby_internal.h"

#define JOURNAL_MAX 500      /* records in one request */
#define JOURNAL_BYTES MIB(1) /* and so much text: a node takes 4 MiB, with one record more */

static bool is_lacked(const struct standby_incident *i, size_t node)
{
    return standby_is_kept(i) && (i->receipts & BIT(node)) == 0;
}

bool standby_is_lacked(const struct standby *s, size_t node)
{
    const struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (is_lacked(i, node))
            return true;
    }
    return false;
}

void standby_write_journal(struct standby *s, size_t node, struct now now, struct json_writer *w)
{
    struct standby_incident *i;
    size_t n = 0, begun = w->out->n;

    if (!standby_is_lacked(s, node)) /* released nodes know of no such thing */
        return;
    json_key_array(w, "standby");
    TAILQ_FOREACH (i, &s->incidents, link) {
        if (!is_lacked(i, node))
            continue;
        if (n++ == JOURNAL_MAX || w->out->n > begun + JOURNAL_BYTES)
            break;
        standby_write(w, i, true, now);
        i->under_way |= BIT(node);
    }
    json_close_array(w);
}

void standby_journal_done(struct standby *s, size_t node, bool ok)
{
    struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (ok)
            i->receipts |= i->under_way & BIT(node);
        i->under_way &= ~BIT(node);
    }
}

void standby_forget_receipts(struct standby *s, unsigned nodes)
{
    struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        i->receipts &= ~nodes;
        i->under_way &= ~nodes;
    }
}
