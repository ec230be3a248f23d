/* The ledger records every decision about an alert, a spool row, an incident or a page as a
 * structured row, in the order in which the decisions were made. The engine makes no such decision
 * without adding a row. Explanations, duplicate counts, latency reports and the simulator's
 * checkers all read the ledger.
 *
 * The comment on each verdict lists the main members of struct ledger_row that it sets. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

enum ledger_verdict {
    /* ---- Edge verdicts ---- */
    /* An alert started or stopped firing. Sets fp and `what` (labels and times as JSON). */
    LEDGER_FIRING_CHANGED,
    /* A state change of a forwarded alert was accepted. Sets fp, stream, epoch, seq and cause
     * (open, resolve …). */
    LEDGER_ACCEPTED,
    /* A pending spool row was superseded by a newer row for the same firing episode. Sets fp, seq
     * (the old row) and ver (the new row). */
    LEDGER_COALESCED,
    /* A global node confirmed that it has stored spool rows. Sets node, stream, epoch, seq (the
     * node's cursor), fps and ver (how many of the firing alerts are suppressed; they come last).
     */
    LEDGER_RECEIPTED,
    /* A row was removed from the spool because every global node has it. Sets fp and seq. */
    LEDGER_FREED,
    /* External input was rejected. A global node sets cause, site and node (the client's identity).
     * When an edge rejects an alert, it sets cause, target (the sender), fp and `what` (the labels
     * as JSON). The last two are empty if a request with several unidentified alerts was
     * rejected. */
    LEDGER_REJECTED,
    LEDGER_ROW_REJECTED, /* A global node rejected a spool row. Sets node, fp, seq and cause. */
    /* The edge granted paging duty by sending an echo to `node`. until_mono_ms is the latest time
     * at which this edge considers the grant expired. */
    LEDGER_GRANT_SENT,
    /* Records which global node holds paging duty, as far as the site's edges know. Sets site and
     * node, which is empty if no node holds it. */
    LEDGER_DUTY_HOLDER,
    /* A configuration became active. Sets `what` (its hash) and cause (start, reload). */
    LEDGER_CONFIG,
    /* A silence changed. Sets `what` (its ID), cause (made, changed, expired) and target (the user,
     * or empty if unknown). The silence's database row is in the same output. */
    LEDGER_SILENCE,
    /* A receiver accepted a notification from the edge. Sets target (the integration, such as
     * "team/webhook[0]"), `what` (the group key), cause (why it was sent), reason (why it may be a
     * duplicate), fps and sending. */
    LEDGER_NOTIFIED,
    /* A notification was rejected, reached its deadline or was canceled. Sets target, `what` and
     * fps like LEDGER_NOTIFIED, and cause (the failure reason). */
    LEDGER_NOTIFY_FAILED,
    /* A notification was skipped because another edge has already sent it. Sets target (the
     * integration), `what` (the group key) and fps. */
    LEDGER_SENT_BY_PEER,
    /* No firing notification is needed for these alerts. Sets target, `what` (the group key), fps
     * and cause (NOT_NOTIFIED_RESOLVED or NOT_NOTIFIED_ALREADY_SENT). */
    LEDGER_NOT_NOTIFIED,
    /* An alert was suppressed during a flush. Sets fp, `what` (the group key), target (the
     * receiver), reason (inhibition, silence …), cause (silence:<id> …) and ver, which changes each
     * time the alert starts or stops firing. */
    LEDGER_SUPPRESSED,
    /* ---- Global node verdicts ---- */
    /* A row from an edge changed the report of an alert. Sets site, fp, stream, epoch, seq,
     * incident and cause (firing, resolved …). */
    LEDGER_APPLIED,
    /* A row from an edge had no effect because it was replayed, reordered or resent. Sets stream,
     * epoch and seq. */
    LEDGER_DUPLICATE,
    /* This node holds paging duty for a stream until until_mono_ms on its local clock. Also sets
     * site, stream and node (this node). */
    LEDGER_DUTY,
    /* An incident changed state. Sets incident, generation and cause (opened, joined, acked,
     * resolved …). */
    LEDGER_INCIDENT,
    /* This node claimed an escalation step. Sets incident, generation, phase, round, step and
     * cause. */
    LEDGER_STEP_CLAIMED,
    /* An attempt to deliver a page was started. Sets incident, generation, phase, round, step,
     * target, reason and cause (why it may be a duplicate). */
    LEDGER_PAGE_SENT,
    LEDGER_PAGED, /* A receiver accepted a page. Sets the same members as LEDGER_PAGE_SENT. */
    /* A page was abandoned. Sets the same members as LEDGER_PAGE_SENT, but cause is why it was
     * dropped (acked, resolved, superseded, "permanent failure" …). */
    LEDGER_PAGE_DROPPED,
    /* A step is due on this node, but another node is responsible for paging. Sets incident, node
     * and cause. */
    LEDGER_NOT_OWNER,
    /* An acknowledgement was accepted. Sets incident, generation, `what` (the acknowledgement's
     * ID), target (the user) and cause (api, service, mirror, edge). */
    LEDGER_ACK,
    /* A site stopped or resumed reporting. Sets site and cause. If it stopped, until_mono_ms is the
       last contact, or 0 if that is unknown. */
    LEDGER_SITE,
    /* An unacknowledged incident has no further escalation step. Sets incident and cause (the
     * recorded reason). */
    LEDGER_TERMINAL,
    LEDGER_VERDICTS
};

#define NOT_NOTIFIED_RESOLVED "ended" /* The alert resolved before its group was due. */
/* The receiver was already notified of the alert, and has not been notified of a resolution
 * since. */
#define NOT_NOTIFIED_ALREADY_SENT "known"

struct ledger_row {
    enum ledger_verdict verdict;
    uint64_t fp;
    struct str site, stream, node;
    uint64_t epoch, seq, ver;
    struct str incident;
    uint64_t generation;
    unsigned phase, round, step;
    struct str target;
    struct str reason;
    struct str cause;
    struct str what;
    int64_t until_mono_ms;
    struct {
        /* When the group was flushed and when sending began. The difference is the time spent
         * waiting for peers. */
        int64_t flushed_mono_ms, begun_mono_ms;
        unsigned tries;
    } sending;
    /* Alert fingerprints, with the firing_n firing alerts first. Borrowed until the output has been
     * applied. */
    const uint64_t *fps;
    size_t fps_n, firing_n;
};

/* Returns a name such as "accepted" or "step_claimed". */
const char *ledger_verdict_name(enum ledger_verdict v);
