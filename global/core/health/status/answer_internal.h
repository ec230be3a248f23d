/* The state that the files answer*.c share while they write an answer. */
#pragma once

#include "common/core/monitoring/findings.h"
#include "global/core/health/status/answer.h"

#define ANSWER_SEVERITIES_MAX 8

struct answer {
    const struct global *g;
    struct arena *a;
    const struct status_reports *reports;
    const char *node_states[CONFIG_NODES_MAX + 1]; /* In the order of `reports`. */
    struct {
        struct sighting *v; /* Sorted by site, group and edge. */
        size_t n, cap;
    } edges;
    struct {
        struct receiver_copy *v;
        size_t n, cap;
    } receivers;
    struct {
        struct password_copy *v;
        size_t n, cap;
    } passwords;
    struct {
        struct edge_path *v;
        size_t n, cap;
        size_t edges;               /* Includes the edges that have reported no paths. */
        const char *unchecked_site; /* The site of such an edge, or NULL. */
    } paths;
    bool *unreachable; /* By team index, whether a site fails to forward the team's alerts. */
    bool *uncertain;   /* By team index, whether an edge cannot determine that. */
    struct str severities[ANSWER_SEVERITIES_MAX]; /* The severities that page. */
    size_t severities_n;
    struct json_writer w;
    struct findings f;
    struct str summaries[CHECKS];
    struct str version; /* The version of the first node, which is `version_name`. */
    const char *version_name;
    int64_t expires_ms;
    size_t unchecked; /* The number of nodes and edges that have not reported. */
    const char *unchecked_name;
};

/* Records the version and the receivers of a node or an edge, and writes its version. `title` is,
 * for example, "edge fra1/e1". `site` is "" for a global node. `report` is NULL if there is none.
 */
void answer_note_node(struct answer *t, const char *title, const char *site, struct str name,
                      const struct json_view *report);
void answer_note_receivers(struct answer *t, const char *site, struct str node,
                           const struct json_view *report);
/* Compares the secret files of all recorded receivers, and writes the array "receivers". */
void answer_check_receivers(struct answer *t);
void answer_note_passwords(struct answer *t, const char *site, struct str node,
                           const struct json_view *report);
/* Compares the recorded passwords between the global nodes, and within each edge group. */
void answer_check_passwords(struct answer *t);
void answer_note_severity(struct answer *t, struct str severity);
void answer_check_silences(struct answer *t);

/* Call this once for each edge. `probe` may be NULL. */
void answer_note_paths(struct answer *t, struct str site, const struct json_view *probe);
/* Call this after answer_check_silences, so that a silence is reported only once. */
void answer_check_paths(struct answer *t);

void answer_read_edges(struct answer *t, struct str expected);
/* Returns an edge's error in reaching the node, or "" if any edge that has reported reaches it. */
struct str answer_edges_error(const struct answer *t, struct str node);
/* Checks the edges, paging duty and the probes, and writes the array "sites". */
void answer_check_sites(struct answer *t);

/* Call this after answer_check_paths. */
void answer_check_on_call(struct answer *t);
