#include "global/core/lifecycle/acknowledge.h"

#include "common/base/vec.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/timeline.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/write_confirmation.h"
#include "global/core/node/node.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/responders.h"

/* Applies the effects of a new ack. `cause` is the origin of the ack, as recorded in the ledger. */
static void apply_new_ack(struct global *g, struct incident *i, const struct ack *a,
                          struct str comment, const char *cause, struct out *out)
{
    struct str id = str_from(a->id), user = str_from(a->user);

    ack_coverage_review(g, i);
    responders_record_answers(g, i);
    confirmation_note_ack(g, i, id, out);
    node_lifecycle(g)->counts.acks++;
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_ACK,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .what = id,
                                         .target = user,
                                         .cause = str_from(cause)});
    incident_add_entry_once(g, i, out, "acknowledged", user, comment, id);
    incident_log(g, i, out, "acked");
    pages_drop(g, i, "acked", out);
    incident_changed(g, i);
}

void incident_acknowledge_external(struct global *g, struct incident *i,
                                   const struct external_ack *f, struct out *out)
{
    struct ack *a = ack_add(g, i, f->id, f->user, f->at_wall_ms);

    if (a == NULL)
        return;
    comment_set(&a->comment, f->comment);
    if (f->late)
        ack_coverage_set_paged(i, a);
    else
        ack_coverage_set_received(i, a);
    apply_new_ack(g, i, a, f->comment, "service", out);
}

void incident_acknowledge(struct global *g, struct incident *i, struct str user, struct str comment,
                          struct out *out)
{
    char hex[2 * SHA256_BYTES + 1];
    struct str text = arena_fmt(out_arena(out), "%s\n%s\n%s\n%lu", i->id, node_name(g),
                                node_context(g)->boot, actions_next_number(g));
    int64_t at_wall_ms = node_now(g).wall_ms;
    struct ack *a;

    VEC_EACH (&i->acks, const struct ack, other) {
        /* A full list evicts its oldest ack, so make this one the newest even if the clocks
         * disagree. */
        if (i->acks.n >= INCIDENT_ACKS_MAX)
            at_wall_ms = max_i64(at_wall_ms, other->at_wall_ms + (other->at_wall_ms < INT64_MAX));
    }
    sha256_hex(text.p, text.n, hex);
    a = ack_add(g, i, (struct str){hex, 16}, user, at_wall_ms);
    /* Only possible if the existing acks have timestamps that no real clock produces. */
    if (a == NULL)
        return;
    comment_set(&a->comment, comment);
    ack_coverage_set_received(i, a);
    apply_new_ack(g, i, a, comment, "api", out);
}
