#include "edge/core/standby/journal_upload.h"

#include "common/base/json/json.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/site_key_and_settings.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/uplink.h"

#define JOURNAL_MAX 500 /* Maximum number of records per request. */
/* Size at which no more records are added to a request. The last record may exceed it, which is
 * safe because a global node accepts 4 MiB. */
#define JOURNAL_BYTES MIB(1)

static bool lacks_record(const struct standby_incident *i, size_t node)
{
    return standby_has_record(i) && (i->receipts & BIT(node)) == 0;
}

static bool lacks_records(size_t node, void *arg)
{
    const struct standby *s = arg;
    const struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (lacks_record(i, node))
            return true;
    }
    return false;
}

/* Writes the records that the global node lacks as the array `standby`. Writes nothing if the node
 * has every record. */
static void write_journal(size_t node, struct now now, struct json_writer *w, void *arg)
{
    struct standby *s = arg;
    struct standby_incident *i;
    size_t n = 0, start = w->out->n;

    if (!lacks_records(node, s))
        return;
    json_key_array(w, "standby");
    TAILQ_FOREACH (i, &s->incidents, link) {
        if (!lacks_record(i, node))
            continue;
        if (n++ == JOURNAL_MAX || w->out->n > start + JOURNAL_BYTES)
            break;
        standby_write_incident(w, i, true, now);
        i->in_flight |= BIT(node);
    }
    json_close_array(w);
}

static void on_journal_done(size_t node, bool ok, void *arg)
{
    struct standby *s = arg;
    struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (ok)
            i->receipts |= i->in_flight & BIT(node);
        i->in_flight &= ~BIT(node);
    }
}

static void on_receipts_lost(unsigned nodes, void *arg)
{
    struct standby *s = arg;
    struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        i->receipts &= ~nodes;
        i->in_flight &= ~nodes;
    }
}

static bool is_incomplete(struct now now, void *arg)
{
    const struct standby *s = arg;

    return standby_is_sending(s, now) || (s->lacks_answers && s->peer_has_key);
}

static void on_directives(const struct json_view *response, struct out *out, void *arg)
{
    standby_update_key(arg, response, out);
}

struct uplink_standby_hooks standby_uplink_hooks(struct standby *s)
{
    return (struct uplink_standby_hooks){.lacks_records = lacks_records,
                                         .is_incomplete = is_incomplete,
                                         .write_journal = write_journal,
                                         .on_journal_done = on_journal_done,
                                         .on_receipts_lost = on_receipts_lost,
                                         .on_directives = on_directives,
                                         .arg = s};
}
