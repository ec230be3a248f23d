#include "global/core/cluster/replication/node_status.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/model/protocol.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/previous_release.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/shift_receipts.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"

#include <stdio.h>

#define WATCH_MS (10 * MS_PER_S)
#define GROUP_ENTRY_MAX (2 * IDENTITY_NAME_MAX + 1) /* Length of "SITE/GROUP". */
#define EDGE_ENTRY_MAX (GROUP_ENTRY_MAX + 1 + IDENTITY_NAME_MAX)
#define CONTACT_BYTES_MAX (MIRROR_BODY_MAX / 2)

struct node_status {
    char name[IDENTITY_NAME_MAX + 1];
    uint64_t ownership_hash; /* The node's global_config.root_ownership_hash, or 0 if it reported
                                none. */
    char *duty; /* The sites for which the node has duty, in the form "\nfra1\nams1\n". */
    /* The edge groups for which the node has duty, in the form "\nfra1/storage\n". A site that is
     * listed only in `duty` stands for its default group. */
    char *group_duty;
    /* The sites with an edge that is disconnected from the node. */
    char *lost;
    /* The node's connected edges at the sites that another node has lost, as SITE/GROUP/EDGE. */
    char *heard;
    /* Last contact of this node or any edge with the node, or the start of the silence timer if
     * that is later. */
    int64_t heard_mono_ms;
    /* `reported` is true once `silent` has been reported since this process started. */
    bool silent, reported;
    unsigned protocol;
    uint64_t streams_hash;
};

struct node_statuses {
    struct node_status *v;
    size_t n, cap;
    bool changed;   /* True if this node's status must be published again. */
    bool took_over; /* The changes are caused by a failure. */
    int64_t published_mono_ms, watch_mono_ms;
    bool contact_changed;
    uint64_t streams_hash; /* The value in the last published status. */
    uint64_t contact_hash; /* Hash of the lists `lost` and `heard` at the last check. */
    struct shift_receipts shift_receipts;
};

static struct node_statuses *state_of(const struct global *g)
{
    return mirror_kind_state(g, &node_status_mirror_kind);
}

static void *new_state(void)
{
    return xcalloc(1, sizeof(struct node_statuses));
}

static void free_state(void *state)
{
    struct node_statuses *t = state;

    VEC_EACH (t, struct node_status, f) {
        free(f->duty);
        free(f->group_duty);
        free(f->lost);
        free(f->heard);
    }
    VEC_CLEAR(t);
    free(t);
}

static struct node_status *find_status(const struct global *g, struct str name)
{
    VEC_EACH (state_of(g), struct node_status, f) {
        if (str_eq_c(name, f->name))
            return f;
    }
    return NULL;
}

struct str node_status_name(const struct node_status *f)
{
    return str_from(f->name);
}

struct shift_receipts *node_status_shift_receipts(const struct global *g)
{
    return &state_of(g)->shift_receipts;
}

/* ---- receiving statuses ---- */

static void set_names(char **names, const struct json_view *list)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_char(&b, '\n');
    JSON_VIEW_EACH (list, name) {
        if (json_view_is(name, JSON_STRING)) {
            buf_add_str(&b, name->text);
            buf_add_char(&b, '\n');
        }
    }
    free(*names);
    *names = xstrndup(b.p, b.n);
}

static void parse_status(struct node_status *f, const struct json_view *o)
{
    const struct json_view *duty = NULL, *group_duty = NULL, *lost = NULL, *heard = NULL;

    f->ownership_hash = f->streams_hash = 0;
    f->protocol = PROTOCOL_UNREPORTED;
    (void)!JSON_GET(o, NULL, INTO_HEX("owners", &f->ownership_hash), INTO_ARRAY("duty", &duty),
                    INTO_ARRAY("group_duty", &group_duty), INTO_ARRAY("lost", &lost),
                    INTO_ARRAY("heard", &heard), INTO_HEX("streams", &f->streams_hash),
                    INTO("protocol", &f->protocol));
    set_names(&f->duty, duty);
    set_names(&f->group_duty, group_duty);
    set_names(&f->lost, lost);
    set_names(&f->heard, heard);
}

/* Records the status of another node. This node's own mirror is ignored, because its status is
 * always derived from the running process. */
static enum merge_result merge(struct global *g, const struct mirror_update *u,
                               struct out *out UNUSED)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct node_status *f = find_status(g, u->origin);

    if (u->own || !identity_name_valid(u->origin) ||
        json_view_parse_object(u->body, scratch, &o, NULL) < 0)
        return MERGE_IGNORED;
    if (f == NULL && state_of(g)->n < CONFIG_NODES_MAX) {
        f = VEC_PUSH(state_of(g));
        *f = (struct node_status){.heard_mono_ms = node_now(g).mono_ms};
        memcpy(f->name, u->origin.p, u->origin.n);
    }
    if (f != NULL)
        parse_status(f, o);
    node_status_contact_changed(g);
    shift_receipts_read(&state_of(g)->shift_receipts, o);
    node_events(g)->on_job_heartbeats(g, o);
    return MERGE_CHANGED;
}

const struct mirror_kind node_status_mirror_kind = {
    .prefix = NODE_STATUS_KEY,
    .singleton = true,
    .new_state = new_state,
    .free_state = free_state,
    .merge = merge,
};

/* ---- publishing this node's status ---- */

static void add_group_duty(struct json_writer *w, const struct global *g)
{
    char entry[GROUP_ENTRY_MAX + 1];
    size_t n = 0;

    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (!s->site->has_groups || !stream_is_first_of_group(s) ||
            duty_until_for_group(g, s) <= node_now(g).mono_ms ||
            w->out->n + sizeof(entry) + 32 >= MIRROR_BODY_MAX)
            continue;
        if (n++ == 0)
            json_key_array(w, "group_duty");
        (void)snprintf(entry, sizeof(entry), "%s/%s", s->site->name, s->group);
        json_add_str(w, str_from(entry));
    }
    if (n > 0)
        json_close_array(w);
}

/* Returns whether a list from set_names has an entry that starts with `name` and then `end`. */
static bool lists(const char *names, const char *name, char end)
{
    char needle[EDGE_ENTRY_MAX + 3];

    (void)snprintf(needle, sizeof(needle), "\n%s%c", name, end);
    return strstr(names, needle) != NULL;
}

static const char *edge_entry(const struct stream *s, char ret[EDGE_ENTRY_MAX + 1])
{
    (void)snprintf(ret, EDGE_ENTRY_MAX + 1, "%s/%s/%s", s->site->name, s->group, s->node);
    return ret;
}

bool node_status_peer_lost(const struct global *g, const struct site *site)
{
    VEC_EACH (state_of(g), const struct node_status, f) {
        if (f->lost[1] != '\0' && lists(f->lost, site->name, '\n'))
            return true;
    }
    return false;
}

/* Both lists are empty while every node is in contact with every edge. */
static void add_contact(struct json_writer *w, const struct global *g)
{
    size_t limit = w->out->n + CONTACT_BYTES_MAX;
    char entry[EDGE_ENTRY_MAX + 1];

    json_key_array(w, "lost");
    for (const struct site *site = site_first(g); site != NULL; site = site_next(site)) {
        if (site_lacks_edge(site) && w->out->n < limit)
            json_add_str(w, str_from(site->name));
    }
    json_close_array(w);
    json_key_array(w, "heard");
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (stream_is_direct(s) && s->last_heard_mono_ms >= 0 && w->out->n < limit &&
            node_status_peer_lost(g, s->site))
            json_add_str(w, str_from(edge_entry(s, entry)));
    }
    json_close_array(w);
}

static void add_body(struct buf *b, struct global *g)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    JSON_PUT(&w, KV_HEX("owners", node_config(g)->root_ownership_hash),
             KV_HEX("streams", streams_hash(g)), KV("protocol", PROTOCOL));
    previous_release_put_node_flags(&w);
    add_contact(&w, g);
    shift_receipts_write(&state_of(g)->shift_receipts, node_now(g).wall_ms, &w);
    json_key_array(&w, "duty");
    for (const struct site *s = site_first(g); s != NULL; s = site_next(s)) {
        if (s->duty && b->n + sizeof(s->name) + 8 < MIRROR_BODY_MAX)
            json_add_str(&w, str_from(s->name));
    }
    json_close_array(&w);
    add_group_duty(&w, g);
    node_events(g)->write_job_heartbeats(g, &w, MIRROR_BODY_MAX - b->n);
    json_close_object(&w);
}

int64_t node_status_publish(struct global *g, struct out *out)
{
    struct node_statuses *t = state_of(g);
    struct buf b CLEARED = BUF_UP_TO(MIRROR_BODY_MAX);
    int64_t interval_ms = t->took_over ? NODE_STATUS_FAILOVER_MS : NODE_STATUS_INTERVAL_MS;

    t->changed |= t->streams_hash != streams_hash(g) && global_cluster_node_count(g) > 0;
    if (!t->changed || node_config(g)->nodes_n <= 1)
        return TIME_NEVER;
    if (t->published_mono_ms > 0 && node_now(g).mono_ms < t->published_mono_ms + interval_ms)
        return t->published_mono_ms + interval_ms;
    t->changed = t->took_over = false;
    t->streams_hash = streams_hash(g);
    t->published_mono_ms = node_now(g).mono_ms;
    add_body(&b, g);
    mirror_publish(g, &node_status_mirror_kind, STR_EMPTY, buf_str(&b), out);
    return TIME_NEVER;
}

void node_status_changed(struct global *g)
{
    state_of(g)->changed = true;
}

void node_status_took_over(struct global *g)
{
    state_of(g)->changed = state_of(g)->took_over = true;
}

void node_status_changed_urgently(struct global *g)
{
    state_of(g)->changed = true;
    state_of(g)->published_mono_ms = 0;
}

/* ---- contact with the edges ---- */

void node_status_contact_changed(struct global *g)
{
    state_of(g)->contact_changed = true;
}

bool node_status_review_contact(struct global *g)
{
    struct node_statuses *t = state_of(g);
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};
    uint64_t before = t->contact_hash;

    if (!t->contact_changed)
        return false;
    t->contact_changed = false;
    json_open_object(&w);
    add_contact(&w, g);
    t->contact_hash = xxh64(b.p, b.n, 0);
    if (before != 0 && t->contact_hash != before)
        node_status_took_over(g);
    return true;
}

int64_t node_status_peer_contact_ago(const struct global *g, const struct site *site,
                                     const struct stream *edge)
{
    char entry[EDGE_ENTRY_MAX + 1];

    VEC_EACH (state_of(g), const struct node_status, f) {
        bool hears = edge != NULL ? lists(f->heard, edge_entry(edge, entry), '\n')
                                  : lists(f->heard, site->name, '/');

        if (hears && global_peer_alive(g, str_from(f->name)))
            return disconnected_after_ms(g);
    }
    return TIME_NEVER;
}

bool node_status_lost_with_peer(const struct global *g, const struct site *site)
{
    VEC_EACH (state_of(g), const struct node_status, f) {
        if (lists(f->heard, site->name, '/') && !global_peer_alive(g, str_from(f->name)))
            return true;
    }
    return false;
}

/* ---- detecting silent nodes ---- */

/* Reports when the node becomes silent or comes back. After a restart, nothing is reported until
 * there is contact with the node or silent_after has passed, so an incident from before the restart
 * stays open. */
static void check_silent(struct global *g, struct node_status *f, struct out *out)
{
    struct str name = str_from(f->name);
    enum cluster_liveness life = global_cluster_liveness(g, name);
    int64_t heard = peer_heard_mono(g, name);
    bool silent;

    if (life == CLUSTER_NODE_ALIVE || global_config_find_node(node_config(g), name) == NULL)
        heard = node_now(g).mono_ms;
    if (life == CLUSTER_NODE_UNKNOWN && heard < 0) {
        /* Neither the cluster nor any edge has information about the node. */
        f->heard_mono_ms = node_now(g).mono_ms;
        return;
    }
    if (heard > f->heard_mono_ms)
        f->heard_mono_ms = heard;
    else if (node_now(g).mono_ms - f->heard_mono_ms < silent_after_ms(g))
        return;
    silent = node_now(g).mono_ms - f->heard_mono_ms >= silent_after_ms(g);
    if (f->reported && silent == f->silent)
        return;
    f->reported = true;
    f->silent = silent;
    node_events(g)->on_silent_node(g, name, silent, out);
}

int64_t node_status_check_silent(struct global *g, struct out *out)
{
    struct node_statuses *t = state_of(g);

    if (t->n == 0)
        return TIME_NEVER;
    if (node_now(g).mono_ms < t->watch_mono_ms)
        return t->watch_mono_ms;
    t->watch_mono_ms = node_now(g).mono_ms + WATCH_MS;
    VEC_EACH (t, struct node_status, f) {
        check_silent(g, f, out);
        if (!f->silent)
            t->watch_mono_ms = min_i64(t->watch_mono_ms, f->heard_mono_ms + silent_after_ms(g));
    }
    return t->watch_mono_ms;
}

void node_status_restart_timers(struct global *g)
{
    VEC_EACH (state_of(g), struct node_status, f)
        f->heard_mono_ms = node_now(g).mono_ms;
}

/* ---- queries ---- */

bool node_status_configs_agree(const struct global *g)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;
        const struct node_status *f = find_status(g, name);

        if (!str_eq_c(name, node_name(g)) && global_peer_alive(g, name) &&
            (f == NULL || f->ownership_hash != node_config(g)->root_ownership_hash))
            return false;
    }
    return true;
}

unsigned node_status_protocol(const struct global *g, struct str name)
{
    const struct node_status *f = find_status(g, name);

    return f != NULL ? f->protocol : 0;
}

uint64_t node_status_streams_hash(const struct global *g, struct str name)
{
    const struct node_status *f = find_status(g, name);

    return f != NULL ? f->streams_hash : 0;
}

bool node_status_relays(const struct global *g, struct str name)
{
    return node_status_streams_hash(g, name) != 0 &&
           global_cluster_liveness(g, name) == CLUSTER_NODE_ALIVE;
}

/* A node with failing storage cannot publish that it has lost paging duty. */
static bool is_current(const struct global *g, const struct node_status *f)
{
    return global_peer_alive(g, str_from(f->name)) &&
           !global_storage_is_failing(g, str_from(f->name));
}

const struct node_status *node_status_next_on_duty(const struct global *g, struct str site,
                                                   const struct node_status *after)
{
    char needle[IDENTITY_NAME_MAX + 3];
    const struct node_status *f = after != NULL ? after + 1 : state_of(g)->v;

    if (site.n > IDENTITY_NAME_MAX)
        return NULL;
    (void)snprintf(needle, sizeof(needle), "\n" STR_FMT "\n", STR_ARG(site));
    for (; f != NULL && f < state_of(g)->v + state_of(g)->n; f++) {
        if (strstr(f->duty, needle) != NULL && is_current(g, f))
            return f;
    }
    return NULL;
}

bool node_status_group_on_duty(const struct global *g, const struct stream *s)
{
    char group[GROUP_ENTRY_MAX + 1];
    const struct node_status *f = NULL;

    (void)snprintf(group, sizeof(group), "%s/%s", s->site->name, s->group);
    while ((f = node_status_next_on_duty(g, str_from(s->site->name), f)) != NULL) {
        if (lists(f->group_duty, s->site->name, '/')
                ? lists(f->group_duty, group, '\n')
                : strcmp(s->group, IDENTITY_GROUP_DEFAULT) == 0)
            return true;
    }
    return false;
}

bool node_hears_site(const struct global *g, struct str site)
{
    const struct site *s = site_find(g, site);

    return s != NULL && s->last_heard_mono_ms >= 0 &&
           node_now(g).mono_ms - s->last_heard_mono_ms < DUTY_LEASE_MS && !duty_has_lapsed(g, s);
}

static bool has_duty_for_unheard_site(const struct global *g, const struct node_status *f)
{
    const char *p = f->duty + 1;

    for (const char *end; (end = strchr(p, '\n')) != NULL; p = end + 1) {
        if (!node_hears_site(g, (struct str){p, (size_t)(end - p)}))
            return true;
    }
    return false;
}

bool node_status_has_duty_for_unheard_site(const struct global *g)
{
    VEC_EACH (state_of(g), const struct node_status, f) {
        if (has_duty_for_unheard_site(g, f) && global_peer_alive(g, str_from(f->name)))
            return true;
    }
    return false;
}

bool node_status_lacks_peer(const struct global *g)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (str_eq_c(name, node_name(g)))
            continue;
        if (global_cluster_liveness(g, name) == CLUSTER_NODE_DEAD ||
            (!global_peer_alive(g, name) &&
             (find_status(g, name) != NULL || peer_heard_mono(g, name) >= 0)))
            return true;
    }
    return false;
}
