#include "global/core/incidents/record/pagerduty_ack_id.h"

#include "common/base/vec.h"
#include "global/core/incidents/record/incident.h"

#include <stdio.h>

/* All acknowledgements of one page have the same prefix, regardless of which PagerDuty incident the
 * page's alert is merged into. The same webhook event produces the same suffix on every node. */
void pagerduty_ack_id(struct str key, const char *event, char ret[PAGERDUTY_ACK_PREFIX_N + 17])
{
    (void)snprintf(ret, PAGERDUTY_ACK_PREFIX_N + 17, "pd-%08x%016llx",
                   (unsigned)xxh64(key.p, key.n, 0),
                   (unsigned long long)xxh64(event, strlen(event), 0));
}

bool pagerduty_page_was_resolved(const struct incident *i, struct str key)
{
    char id[PAGERDUTY_ACK_PREFIX_N + 17];

    pagerduty_ack_id(key, "", id);
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (!a->revoked && strncmp(a->id, id, PAGERDUTY_ACK_PREFIX_N) == 0 && a->comment != NULL &&
            strcmp(a->comment, PAGERDUTY_RESOLVED_COMMENT) == 0)
            return true;
    }
    return false;
}
