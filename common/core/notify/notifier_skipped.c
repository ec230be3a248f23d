/* Writes ledger rows for alerts that are never sent to a receiver as firing. These are alerts that
 * resolved before their group was due or between two flushes, and alerts that the receiver was
 * already notified of, possibly by another edge. Each alert gets one verdict per firing. */
#include "common/core/notify/notifier_dedup.h"

/* Number of integrations per receiver that are tracked separately. Any others share the last
 * bit. */
#define TRACKED_INTEGRATIONS_MAX 29
/* A log entry that is older than this when it arrives may predate this node's start. */
#define FRESH_MS (2 * MS_PER_MIN)

struct skipped_alerts {
    uint64_t *fps; /* has capacity for all alerts of the flush */
    size_t n;
};

static uint32_t verdict_bit(size_t integration)
{
    return BIT(integration < TRACKED_INTEGRATIONS_MAX ? integration : TRACKED_INTEGRATIONS_MAX - 1);
}

struct str notifier_entry_name(const struct receiver *r, size_t i, struct arena *a)
{
    return arena_fmt(a, STR_FMT "/%s[%zu]", STR_ARG(r->name), r->v[i].integration->name,
                     r->v[i].index);
}

static void add_ledger_row(const struct group *group, const struct receiver *r, size_t integration,
                           enum ledger_verdict verdict, const char *cause,
                           const struct skipped_alerts *u, struct out *out)
{
    bool is_resolved = strcmp(cause, NOT_NOTIFIED_RESOLVED) == 0;

    if (u->n > 0)
        out_ledger(
            out, &(struct ledger_row){.verdict = verdict,
                                      .target = notifier_entry_name(r, integration, out_arena(out)),
                                      .what = group_key(group),
                                      .cause = str_from(cause),
                                      .fps = u->fps,
                                      .fps_n = u->n,
                                      .firing_n = is_resolved ? 0 : u->n});
}

/* Returns true if the entry was sent after the alert started firing. This compares the local clock
 * with the sender's clock. */
static bool is_sent_since(const struct nflog_entry *entry, const struct alert *a, struct now now)
{
    return now.wall_ms - (now.mono_ms - entry->at_mono_ms) >= a->starts_wall_ms;
}

enum skip_kind { SKIP_SENT_BY_PEER, SKIP_ALREADY_NOTIFIED, SKIP_RESOLVED, SKIP_KINDS };

/* Classifies a resolved alert for the ledger. Only the entry's firing list is checked, because a
 * message can list an alert as resolved that was never sent as firing. */
static enum skip_kind classify_resolved(const struct alert *a, const struct nflog_entry *entry,
                                        uint64_t hash, struct now now)
{
    if (entry == NULL || !nflog_names_firing(entry, hash))
        return SKIP_RESOLVED;
    return is_sent_since(entry, a, now) && entry->known_mono_ms - entry->at_mono_ms < FRESH_MS
               ? SKIP_SENT_BY_PEER
               : SKIP_ALREADY_NOTIFIED;
}

void skipped_add_ledger_rows(const struct job *j, size_t integration,
                             const struct nflog_entry *entry, bool will_notify, struct now now,
                             struct out *out)
{
    static const struct {
        enum ledger_verdict verdict;
        const char *cause;
    } verdicts[SKIP_KINDS] = {
        [SKIP_SENT_BY_PEER] = {LEDGER_SENT_BY_PEER, ""},
        [SKIP_ALREADY_NOTIFIED] = {LEDGER_NOT_NOTIFIED, NOT_NOTIFIED_ALREADY_SENT},
        [SKIP_RESOLVED] = {LEDGER_NOT_NOTIFIED, NOT_NOTIFIED_RESOLVED}};
    struct skipped_alerts kinds[SKIP_KINDS] = {0};
    const struct flush *f = j->flush;
    uint32_t bit = verdict_bit(integration);
    struct arena *a = out_arena(out);

    for (size_t i = 0; i < f->n; i++) {
        struct group_alert *m = f->v[i].group_alert;
        enum skip_kind kind;

        /* An alert whose state has changed since the flush gets its verdict from the next flush or
         * from the notification that follows. */
        if (m == NULL || f->v[i].muted || (m->verdict_bits & bit) != 0 ||
            m->alert->firing == f->v[i].resolved)
            continue;
        m->verdict_bits |= bit;
        /* the ledger has already recorded the muting, or will record the notification */
        if (f->v[i].resolved ? (m->verdict_bits & GROUP_ALERT_WAS_MUTED) != 0
                             : will_notify || entry == NULL)
            continue;
        if (f->v[i].resolved)
            kind = classify_resolved(m->alert, entry, alert_xxh64(m->alert, a), now);
        else
            kind = entry->known_mono_ms > f->v[i].since_mono_ms ? SKIP_SENT_BY_PEER
                                                                : SKIP_ALREADY_NOTIFIED;
        if (kind == SKIP_ALREADY_NOTIFIED && (m->verdict_bits & GROUP_ALERT_FROM_STORE) != 0)
            continue; /* the verdict was recorded before the restart */
        if (kinds[kind].fps == NULL)
            kinds[kind].fps = ARENA_ARRAY(a, uint64_t, f->n);
        kinds[kind].fps[kinds[kind].n++] = m->alert->fp;
    }
    for (size_t k = 0; k < SKIP_KINDS; k++)
        add_ledger_row(f->group, j->receiver, integration, verdicts[k].verdict, verdicts[k].cause,
                       &kinds[k], out);
}

void notifier_alert_refired(const struct alert *a, struct out *out)
{
    for (struct group_alert *m = a->groups; m != NULL; m = m->next) {
        const struct receiver *r = group_route(m->group)->receiver;
        struct skipped_alerts one = {.fps = ARENA_NEW(out_arena(out), uint64_t), .n = 1};

        one.fps[0] = a->fp;
        for (size_t i = 0; i < r->n && (m->verdict_bits & GROUP_ALERT_WAS_MUTED) == 0; i++) {
            if ((m->verdict_bits & verdict_bit(i)) == 0)
                add_ledger_row(m->group, r, i, LEDGER_NOT_NOTIFIED, NOT_NOTIFIED_RESOLVED, &one,
                               out);
        }
        m->verdict_bits = 0;
    }
}
