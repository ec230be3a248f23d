/* Parses and keeps the standby records that a site's edges upload in their journals. Records with
 * the same standby ID are merged into one report, which holds the latest step and the latest
 * acknowledgement, as well as the covered alerts, notes and pages. The reports belong to the site
 * (site->standby) and are kept in memory only. */
#pragma once

#include "common/base/map.h"
#include "common/core/escalation/standby_notes.h"
#include "common/core/escalation/standby_record.h"
#include "common/core/model/cert_identity.h"

struct global;
struct json_view;
struct report;
struct site;
struct stream;

/* A page that an edge sent on standby. */
struct standby_reported_page {
    struct standby_sent_page page;
    char edge[IDENTITY_NAME_MAX + 1];
    bool in_timeline; /* The page has been added to an incident's timeline. */
};

/* The merged standby records of a site's edges for one alertname and service. */
struct standby_report {
    struct standby_record r;
    int64_t step_mono_ms; /* Time of the last step, on the local clock. */
    int64_t ack_mono_ms;  /* Time of the acknowledgement, on the local clock. */
    struct firing_ids {
        uint64_t *v;
        size_t n, cap;
    } covered;                 /* The acknowledged alerts. Empty if the edges did not list them. */
    struct firing_ids refired; /* Later firings to which the acknowledgement still applied. */
    /* The snoozes that the acknowledgement has left alone (M3). Each is a report without notes,
     * pages or snoozes. */
    struct {
        struct standby_report *v;
        size_t n, cap;
    } snoozes;
    struct standby_notes notes;
    struct {
        struct standby_reported_page *v;
        size_t n, cap;
    } pages;
    /* The matching alert, whose incident gets the pages. Only set during standby_timeline_run. */
    struct report *report;
    /* Cached by ack_scope.c for one value of reports_version. */
    uint64_t teams_version, team_hash;
    bool spans_teams;
    UT_hash_handle hh;
};

/* Merges the `standby` array of a journal into the reports of the stream's site. `list` is NULL if
 * the journal has no such array. Returns -EINVAL and merges nothing if any record is invalid. */
MUST_CHECK int standby_merge_journal(struct global *g, const struct stream *s,
                                     const struct json_view *list, struct err *err);
void standby_reports_clear(struct site *site); /* Frees all standby reports of the site. */
/* Returns the site's report for a standby ID, or NULL if there is none. */
struct standby_report *standby_report_find(const struct site *site, const char *id);

/* Returns whether an edge accepted the report's acknowledgement. Edges also report the
 * acknowledgements that they have copied from the global tier. */
bool standby_ack_is_from_edge(const struct standby_report *d);
/* Returns whether the standby report `d` lists the firing ID of `report` as acknowledged. */
bool standby_report_covers(const struct standby_report *d, const struct report *report,
                           bool or_refired);

/* Writes the settings that the site's edges need on standby. These are `reopen_window_ms` and, if a
 * shared secret is configured, the `site_key` with which the edges sign their messages to each
 * other. */
void standby_write_key(const struct global *g, const struct site *site, struct json_writer *w);
