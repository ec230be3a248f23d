/* Declares the callbacks through which a lower layer of global/core notifies or queries a higher
 * one, because a directory may not call directly into a directory above it. global.c fills in the
 * table.
 *
 * Every callback is synchronous and runs within the current engine step. Unless its comment says
 * otherwise, a notification comes after the state that it reports has changed, and a callback must
 * not free its arguments. */
#pragma once

#include "common/base/str.h"

struct arena;
struct engine;
struct findings;
struct global;
struct global_options;
struct incident;
struct json_view;
struct json_writer;
struct report;
struct report_state;
struct opt_out;
struct out;
struct page;
struct site;
struct stream;

enum report_change {
    /* The alert started firing, or a new episode replaced one whose resolution was never
     * received. */
    REPORT_OPENED,
    /* The stream reports the alert as resolved. This may be the first report of the alert. */
    REPORT_RESOLVED,
    REPORT_REFRESHED,  /* A newer row has the same state, but its strings may have changed. */
    REPORT_SUPPRESSED, /* The firing alert became suppressed. report->s.suppressed has the cause. */
    REPORT_UNSUPPRESSED, /* The firing alert stopped being suppressed. */
    /* `holds_open` became false, although the report's stream has not reported a
     * resolution. */
    REPORT_RELEASED,
    /* `holds_open` became true again, because the report's stream has reconnected. */
    REPORT_HELD
};

struct global_events {
    /* ---- from node/ ---- */

    /* A table has been full long enough to raise an alarm, or has stopped rejecting requests from
     * edges. */
    void (*on_table_full)(struct global *g, const char *what, bool full, struct out *out);
    /* Another node has revealed that this node's database is new or out of date. */
    void (*on_earlier_database)(struct global *g, struct out *out);

    /* ---- from sites/ ---- */

    /* A report has changed. Its fields are up to date, and its row is written after the callback,
     * which may add it to an incident. silences/ raises this event too. */
    void (*on_report)(struct global *g, struct report *report, enum report_change change,
                      struct out *out);
    /* A late report shows that the alert was resolved before its current episode began. */
    void (*on_past_episode)(struct global *g, struct report *report, const struct report_state *row,
                            struct out *out);
    /* The report's stream is about to be evicted, and the given episode of stream `heir` continues
     * the same alert. */
    void (*on_heir)(struct global *g, struct report *report, const struct stream *heir,
                    uint64_t epoch, uint64_t episode);
    /* Removes a report from its incident and frees it. The report must not hold the incident open.
     * lifecycle/ also evicts reports through this callback. */
    void (*drop_report)(struct global *g, struct report *report, struct out *out);
    /* Returns whether another node saw the alert resolve while this node could not reach its site.
     */
    bool (*resolved_elsewhere)(const struct global *g, const struct report *report,
                               struct arena *a);
    /* A stream or a site has connected, disconnected or become silent. */
    void (*on_contact_change)(struct global *g);
    /* A request has arrived from one of a site's edges. */
    void (*on_site_heard)(struct global *g, const struct stream *s, struct out *out);
    /* The node that pages for the site may have changed. paging/ raises this event too. */
    void (*on_duty_change)(struct global *g, struct site *site, struct out *out);
    /* A clock is wrong, or is correct again. `site` is empty for this node's own clock. */
    void (*on_clock)(struct global *g, struct str site, struct str node, bool wrong,
                     int64_t ahead_ms, struct out *out);

    /* ---- from replication/ ---- */

    /* The result of global_node_gone has changed for some node. */
    void (*on_node_gone)(struct global *g);
    /* A global node has become unreachable for this node and all edges, or is reachable again. */
    void (*on_silent_node)(struct global *g, struct str node, bool silent, struct out *out);
    /* Another node asks whether its acknowledgement has reached the paging node. */
    void (*on_ack_asked)(struct global *g, struct str node, struct str incident, struct str ack);
    /* The paging node confirms an acknowledgement that this node asked about. */
    void (*on_ack_holds)(struct global *g, struct str incident, struct str ack);
    /* Another node asks for this node's report for its status check, or sends its own report. */
    void (*on_status_asked)(struct global *g, struct str node, uint64_t check);
    void (*on_status_report)(struct global *g, struct str node, uint64_t check, struct str report);
    /* Another node has sent a test page, or has received its confirmation. */
    void (*on_test_page)(struct global *g, uint64_t id, bool confirmed);
    /* Adds the problems with receiving button presses to this node's report. */
    void (*add_button_findings)(const struct global *g, struct findings *f);
    /* A message of the relay has arrived. Each returns false if the message is malformed. */
    bool (*on_relay_request)(struct global *g, struct str node, struct str text, struct out *out);
    bool (*on_relay_response)(struct global *g, struct str node, struct str text, struct out *out);
    /* A message about edits has arrived. Returns false if it is malformed. */
    bool (*on_edits_message)(struct global *g, struct str node, struct str text, struct out *out);
    /* Replaces the configuration. If `is_recent`, the people whose shifts change are notified. */
    void (*on_edits_changed)(struct global *g, bool is_recent, struct out *out);
    /* Writes at most `room` bytes of job heartbeats into this node's status mirror. */
    void (*write_job_heartbeats)(struct global *g, struct json_writer *w, size_t room);
    /* Another node's status mirror has arrived. Its body may contain job heartbeats. */
    void (*on_job_heartbeats)(struct global *g, const struct json_view *status);

    /* ---- from oncall/ and silences/ ---- */

    /* An override was added or canceled. */
    void (*on_overrides_changed)(struct global *g);
    /* The active silences have changed, and on_report has been called for the affected reports. */
    void (*on_silences_changed)(struct global *g);
    /* See incident_assigned_team. */
    const struct team *(*assigned_team)(const struct global *g, const struct incident *i);

    /* ---- from incident/ ---- */

    /* The incident is about to be removed from the table and freed. */
    void (*on_incident_unlink)(struct global *g, struct incident *i);

    /* ---- from paging/ ---- */

    /* Reports whether a phone's opt-out from text messages is active, after the table of opt-outs
     * or the configuration has changed. */
    void (*on_opt_out)(struct global *g, const struct opt_out *o, bool active, struct out *out);
    /* Returns whether a text reply to the page that is about to be sent must name its incident. */
    bool (*needs_reply_id)(const struct global *g, const struct page *p);
    /* Returns the sentence that names the outages at the sites of a page, or "". */
    struct str (*other_outages_text)(const struct global *g, const struct incident *i,
                                     bool names_own_cause, struct arena *a);
    /* Runs before answers expire. Returns whether it has ended an attachment. */
    bool (*release_expired_attachment)(struct global *g, struct incident *i, struct out *out);
    /* Applies the acknowledgements from standby before a step is taken. Returns whether they have
     * changed the incident or postponed the step. */
    bool (*standby_acknowledge)(struct global *g, struct incident *i, struct out *out);

    /* ---- from lifecycle/ ---- */

    /* An incident has changed, and is about to be reconciled. The callback may end its answers. */
    void (*on_incident_review)(struct global *g, struct incident *i, struct out *out);

    /* ---- from health/ ---- */

    /* Returns a sentence about the newest warning that the site has shared, or "". It is only for
     * display (R14). */
    struct str (*newest_warning_text)(const struct global *g, const struct site *site,
                                      struct arena *a);

    /* ---- from preview/ ---- */

    /* Creates the second engine that a simulation needs. */
    struct engine *(*new_engine)(const struct global_options *options);
};
