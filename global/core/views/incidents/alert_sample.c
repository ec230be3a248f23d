#include "global/core/views/incidents/alert_sample.h"

#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/record/incident.h"

enum rank { RANK_UNANSWERED, RANK_ANSWERED, RANK_SUPPRESSED, RANK_RESOLVED, RANK_BYSTANDER, RANKS };

static enum rank rank_of(const struct incident *i, const struct report *report)
{
    if (i->facts.resolved || !report->holds_open)
        return report_was_always_left_out(report) ? RANK_BYSTANDER : RANK_RESOLVED;
    if (report_is_left_out(report))
        return RANK_SUPPRESSED;
    return report->covered ? RANK_ANSWERED : RANK_UNANSWERED;
}

/* Returns a bit for each rank that it has passed, so that the caller can skip the other ranks. */
static unsigned add_rank(struct incident_sample *s, const struct incident *i, enum rank rank)
{
    const struct report *report;
    unsigned seen = 0;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (s->has_more)
            break;
        seen |= BIT(rank_of(i, report));
        if (rank_of(i, report) == rank)
            incident_sample_add(s, (struct notice_alert){.labels = report->s.labels,
                                                         .annotations = report->s.annotations,
                                                         .generator_url = report->s.generator_url,
                                                         .fp = report->fp});
    }
    return seen;
}

void incident_sample_alerts(const struct incident *i, struct incident_sample *ret)
{
    unsigned ranks = BIT(i->facts.resolved ? RANK_RESOLVED : RANK_UNANSWERED);

    ret->n = 0;
    ret->has_more = false;
    for (enum rank rank = 0; rank < RANKS && (rank <= RANK_ANSWERED || ret->n == 0); rank++) {
        if ((ranks & BIT(rank)) != 0)
            ranks = add_rank(ret, i, rank);
    }
}
