/* Alerts of which a receiver gets no message: those that have ended before their group was due, or
 * between two flushes, and those that it has heard of before, be it from another edge. The ledger
 * has a verdict on each of them all the same, once a firing. */
#include "common/core/notify/notifier_dedup.h"

#define TOLD_MAX 30               /* integrations of a receiver that are told apart */
#define FRESH_MS (2 * MS_PER_MIN) /* what is older when we get it may be of before our start */

struct unsaid {
    uint64_t *fps; /* room for all of the flush */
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

/* Since it began to fire, by our clock and that of its source. */
static bool is_sent_since(const struct nflog_entry *entry, const struct alert *a, struct now now)
{
    return now.wall_ms - (now.mono_ms - entry->at_mono_ms) >= a->starts_wall_ms;
}

enum unsaid_kind { UNSAID_LEFT, UNSAID_HEARD, UNSAID_OVER, UNSAID_KINDS };

/* Of what has ended. A message that has it among what is over need not have been preceded by one
 * that it fires. */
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

        /* What has turned since is for the next flush, or for the message that follows. */
        if (m == NULL || f->v[i].muted || (m->told & bit) != 0 ||
            m->alert->firing == f->v[i].resolved)
            continue;
        m->told |= bit;
        if (f->v[i].resolved ? (m->told & GROUP_ALERT_WAS_MUTED) != 0 : has_news || entry == NULL)
            continue; /* the ledger has its mute, or will have the message */
        if (f->v[i].resolved)
            kind = judge_ended(m->alert, entry, alert_xxh64(m->alert, a), now);
        else
            kind = entry->known_mono_ms > f->v[i].since_mono_ms ? UNSAID_LEFT : UNSAID_HEARD;
        if (kind == UNSAID_HEARD && (m->told & GROUP_ALERT_FROM_STORE) != 0)
            continue; /* the run before had the verdict */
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
