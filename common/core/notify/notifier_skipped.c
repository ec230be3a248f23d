/* Writes ledger rows for alerts that are never sent to a receiver as firing. These are alerts that
 * resolved before their group was due or between two flushes, and alerts that the receiver was
 * already notified of, possibly by another edge. Each alert gets one verdict per firing. */
#include "common/core/notify/notifier_dedup.h"

/* Number of integrations per receiver that are tracked separately. Any others share the last
 * bit. */
#define TOLD_MAX 30
/* A log entry that is older than this when it arrives may predate this node's start. */
#define FRESH_MS (2 * MS_PER_MIN)

struct unsaid {
    uint64_t *fps; /* has capacity for all alerts of the flush */
    size_t n;
};

static uint32_t told_bit(size_t integration)
{
    return BIT(integration < TOLD_MAX ? integration : TOLD_MAX - 1);
}

struct str notifier_entry_name(const struct receiver *r, size_t i, struct arena *a)
{
    return arena_fmt(a, STR_FMT "/%s[%zu]", STR_ARG(r->name), r->v[i].integration->name,
                     r->v[i].index);
}

static void tell(const struct group *group, const struct receiver *r, size_t integration,
                 enum ledger_verdict verdict, const char *cause, const struct unsaid *u,
                 struct out *out)
{
    bool has_ended = strcmp(cause, UNSAID_ENDED) == 0;

    if (u->n > 0)
        out_ledger(
            out, &(struct ledger_row){.verdict = verdict,
                                      .target = notifier_entry_name(r, integration, out_arena(out)),
                                      .what = group_key(group),
                                      .cause = str_from(cause),
                                      .fps = u->fps,
                                      .fps_n = u->n,
                                      .firing_n = has_ended ? 0 : u->n});
}

/* Returns true if the entry was sent after the alert started firing. This compares the local clock
 * with the sender's clock. */
static bool is_sent_since(const struct nflog_entry *entry, const struct alert *a, struct now now)
{
    return now.wall_ms - (now.mono_ms - entry->at_mono_ms) >= a->starts_wall_ms;
}

enum unsaid_kind { UNSAID_LEFT, UNSAID_HEARD, UNSAID_OVER, UNSAID_KINDS };

/* Classifies a resolved alert for the ledger. Only the entry's firing list is checked, because a
 * message can list an alert as resolved that was never sent as firing. */
static enum unsaid_kind judge_ended(const struct alert *a, const struct nflog_entry *entry,
                                    uint64_t hash, struct now now)
{
    if (entry == NULL || !nflog_names_firing(entry, hash))
        return UNSAID_OVER;
    return is_sent_since(entry, a, now) && entry->known_mono_ms - entry->at_mono_ms < FRESH_MS
               ? UNSAID_LEFT
               : UNSAID_HEARD;
}

void unsaid_tell(const struct job *j, size_t integration, const struct nflog_entry *entry,
                 bool has_news, struct now now, struct out *out)
{
    static const struct {
        enum ledger_verdict verdict;
        const char *cause;
    } words[UNSAID_KINDS] = {[UNSAID_LEFT] = {LEDGER_LEFT, ""},
                             [UNSAID_HEARD] = {LEDGER_UNSAID, UNSAID_KNOWN},
                             [UNSAID_OVER] = {LEDGER_UNSAID, UNSAID_ENDED}};
    struct unsaid kinds[UNSAID_KINDS] = {0};
    const struct flush *f = j->flush;
    uint32_t bit = told_bit(integration);
    struct arena *a = out_arena(out);

    for (size_t i = 0; i < f->n; i++) {
        struct group_alert *m = f->v[i].group_alert;
        enum unsaid_kind kind;

        /* An alert whose state has changed since the flush gets its verdict from the next flush or
         * from the notification that follows. */
        if (m == NULL || f->v[i].muted || (m->told & bit) != 0 ||
            m->alert->firing == f->v[i].resolved)
            continue;
        m->told |= bit;
        /* the ledger has already recorded the muting, or will record the notification */
        if (f->v[i].resolved ? (m->told & GROUP_ALERT_WAS_MUTED) != 0 : has_news || entry == NULL)
            continue;
        if (f->v[i].resolved)
            kind = judge_ended(m->alert, entry, alert_xxh64(m->alert, a), now);
        else
            kind = entry->known_mono_ms > f->v[i].since_mono_ms ? UNSAID_LEFT : UNSAID_HEARD;
        if (kind == UNSAID_HEARD && (m->told & GROUP_ALERT_FROM_STORE) != 0)
            continue; /* the verdict was recorded before the restart */
        if (kinds[kind].fps == NULL)
            kinds[kind].fps = ARENA_ARRAY(a, uint64_t, f->n);
        kinds[kind].fps[kinds[kind].n++] = m->alert->fp;
    }
    for (size_t k = 0; k < UNSAID_KINDS; k++)
        tell(f->group, j->receiver, integration, words[k].verdict, words[k].cause, &kinds[k], out);
}

void notifier_alert_refired(const struct alert *a, struct out *out)
{
    for (struct group_alert *m = a->groups; m != NULL; m = m->next) {
        const struct receiver *r = group_route(m->group)->receiver;
        struct unsaid one = {.fps = ARENA_NEW(out_arena(out), uint64_t), .n = 1};

        one.fps[0] = a->fp;
        for (size_t i = 0; i < r->n && (m->told & GROUP_ALERT_WAS_MUTED) == 0; i++) {
            if ((m->told & told_bit(i)) == 0)
                tell(m->group, r, i, LEDGER_UNSAID, UNSAID_ENDED, &one, out);
        }
        m->told = 0;
    }
}
