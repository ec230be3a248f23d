/* Code shared by the alert and group listings: query filters, JSON output, and the state of a
 * listing that is streamed in slices. This header is private to common/core/api. */
#pragma once

#include "common/base/map.h"
#include "common/core/api/api_v2_common.h"
#include "common/core/group/groups.h"

/* The work budget for one slice, and the costs of expensive operations. One unit is the cost of
 * filtering out an alert, about 0.1 µs. */
#define API_SLICE_COST_MAX 20000
#define API_COST_STATUS 20
#define API_COST_TEMPLATE 2000

struct api_filter {
    struct arena *arena; /* holds the strings of the members below */
    struct matchers labels;
    struct matchers receiver_matchers;
    struct regex *receiver;                  /* NULL matches any receiver */
    bool active, silenced, inhibited, muted; /* false excludes the alerts in that state */
};

/* Parses the filter parameters of a query. On failure, returns -EINVAL and sets *ret_error to the
 * response text. `f` must be zeroed before the call, and must be released with api_filter_clear
 * even after a failure. */
MUST_CHECK int api_filter_parse(struct api_filter *f, struct str query, enum matcher_mode mode,
                                struct str *ret_error);
void api_filter_clear(struct api_filter *f);

/* Returns true if the alert is firing and matches the label filters. May allocate in `scratch`. */
bool api_filter_alert(const struct api_filter *f, const struct alert *a, struct arena *scratch);
bool api_filter_status(const struct api_filter *f, const struct alert_status *s);
bool api_filter_receiver_name(const struct api_filter *f, const struct receiver *r);
bool api_filter_receiver_labels(const struct api_filter *f, const struct receiver *r);
bool api_filter_group_receiver(const struct api_filter *f, const struct group *group);

/* Returns true if the labels match all matchers. With an empty value, = and =~ require the label to
 * be absent, and != and !~ require it to be present. */
bool api_filter_labels(const struct matchers *m, struct labels l);

/* Appends an alert as a JSON object. If `receivers` is NULL, the receivers of the alert's groups
 * are written, in route order. */
void api_add_alert(struct buf *b, const struct alert *a, const struct alert_status *status,
                   const struct str *receivers, size_t receivers_n, struct arena *scratch);
void api_add_labels(struct buf *b, struct labels l); /* Appends the labels as a JSON object. */

/* The state of a listing that is being streamed. */
struct api_listing {
    UT_hash_handle hh;
    uint64_t request_id;
    struct api_filter filter;
    /* Writes elements until the slice is full. Returns true if the listing is complete. */
    bool (*fill)(struct api_v2 *api, struct api_listing *l, struct now now, struct buf *b);
    bool comma; /* write a comma before the next element */

    /* Position in a listing of alerts. */
    uint64_t next_fp;
    bool ended; /* the scan has reached the end of the table */
    /* Sorted fingerprints to list, starting at fps_at, or NULL to scan the whole table. Owned by
     * the listing. */
    uint64_t *fps;
    size_t fps_n, fps_at;

    /* Position in a listing of groups. */
    /* place_arena holds `place`. group_arena is used to sort the current group's alerts. */
    struct arena *place_arena, *group_arena;
    /* The current group's alerts in the order of `fps`, allocated in group_arena. NULL after the
     * slice that selected them. */
    struct sorted **chosen;
    struct group_place place; /* position of the current group, or of the last one listed */
    bool placed;              /* `place` is valid */
    /* Sorted serial numbers of the groups to list, or NULL for all groups. Owned by the listing. */
    uint64_t *serials;
    size_t serials_n;
    bool element_comma; /* write a comma before the current group's next alert */
    bool inside;        /* a group is partly written, and continues at fps[fps_at] */
};

struct api_v2 {
    const struct alerts *alerts;
    const struct groups *groups;
    alert_status_fn status;
    struct str external_url;              /* borrowed */
    const struct template_set *templates; /* borrowed; used to render route labels */
    struct template_zones zones;
    struct interval_zones interval_zones;
    void *arg;
    struct api_listing *by_request;
    struct arena *scratch; /* scratch memory for one element */
    struct buf slice;      /* the slice that is being written */
};

/* Returns the sorted fingerprints of the alerts that may match the filter, found through one of its
 * equality matchers or alternations of literals. The caller frees the array. Returns NULL if there
 * are too many candidates or the label index cannot be used, in which case all alerts must be
 * scanned. */
uint64_t *api_candidates(const struct api_v2 *api, const struct api_filter *f, size_t *ret_n);
/* Sorts `v`, removes duplicates, and returns the new length. */
size_t api_sort_unique(uint64_t *v, size_t n);

/* Appends the rendered labels of the group's route as a JSON object, and adds the work to *cost. */
void api_add_route_labels(const struct api_v2 *api, struct buf *b, const struct group *group,
                          struct arena *scratch, struct now now, size_t *cost);

/* Starts a listing and responds with its first slice, or with an error if the query is invalid.
 * `fill` writes each slice. */
void api_listing_begin(struct api_v2 *api, const struct engine_request *r, enum matcher_mode mode,
                       struct now now,
                       bool (*fill)(struct api_v2 *, struct api_listing *, struct now,
                                    struct buf *),
                       void (*prepare)(struct api_v2 *, struct api_listing *), struct out *out);
