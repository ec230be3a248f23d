/* Runs the rules that all kinds of mirrors share: dispatch by name, replay at startup, republishing
 * after a database loss, and expiry. A kind supplies its JSON body and its merge rule in a
 * `struct mirror_kind`, and is listed in global/core/mirror_kinds.c.
 *
 * This module owns the private state of each kind. Every mirror belongs to exactly one kind, which
 * is determined by its name alone. Edges receive all bodies in clear text, so no kind may carry a
 * secret. */
#pragma once

#include "common/base/base.h"
#include "common/base/str.h"

struct arena;
struct global;
struct json_view;
struct mirror;
struct mirror_kind_states;
struct out;

/* One version of a mirror. It is authenticated, and its body is valid JSON but otherwise unchecked.
 * The strings are valid until the mirror is published again. */
struct mirror_update {
    struct str origin, name, body;
    struct str id;         /* the name without the kind's prefix */
    bool own;              /* This node is the origin. */
    bool replayed;         /* The version comes from this node's database, at startup. */
    struct mirror *stored; /* NULL if this node's own mirror has come back and is not stored */
};

enum merge_result {
    MERGE_IGNORED,   /* There is nothing to publish, for example because the body is invalid. */
    MERGE_UNCHANGED, /* The state already included the update. */
    MERGE_CHANGED,
};

/* Only `prefix` and `merge` are required. */
struct mirror_kind {
    const char *prefix; /* of the names */
    /* The prefix is the whole name, and the mirror describes its origin. No other mirror can stand
     * in for it, so it is never evicted. */
    bool singleton;
    /* The ID is that of an incident. The mirrors of other nodes are replayed only when the
     * incidents have been restored. */
    bool per_incident;
    /* The state is restored from other rows, so this node's own mirrors are not replayed. */
    bool has_rows;

    /* Create and free the result of mirror_kind_state. */
    void *(*new_state)(void);
    void (*free_state)(void *state);

    /* Merges an update into the state. Updates may be repeated and may arrive in any order. */
    enum merge_result (*merge)(struct global *g, const struct mirror_update *u, struct out *out);
    /* Publishes the state for u->id. It is called after `merge` if the update is this node's own,
     * which restores a mirror that the database has lost. It is also called if the update changed
     * the state and this node has a mirror of that name, because other nodes' mirrors may be
     * evicted. */
    void (*republish)(struct global *g, const struct mirror_update *u, struct out *out);
    /* The origin has started a new epoch, and `body` is about to replace the mirror's body. */
    void (*on_reset)(struct global *g, const struct mirror *m, struct str body, struct out *out);

    /* Called at startup, after the replay in mirror_kinds_start. */
    void (*start)(struct global *g, struct out *out);
    /* Called once per step, before any page is decided. Returns the next wake-up (mono). */
    int64_t (*step)(struct global *g, struct out *out);

    /* Returns whether this node has the subject of the mirrors, which keeps them from expiring. If
     * this callback is set, this node's own mirror also expires, `retention` after its subject. */
    bool (*has_subject)(const struct global *g, struct str id);
    /* Called for another node's mirror that has ended, has no subject here and has not expired,
     * until the callback sets m->past. Returns how long to wait before the next call, or 0. */
    int64_t (*recover)(struct global *g, struct mirror *m, struct out *out);
};

struct mirror_kind_states *mirror_kind_states_new(const struct global *g);
void mirror_kind_states_free(struct global *g);

/* ---- for the kinds ---- */

/* Returns the result of kind->new_state. */
__attribute__((pure, returns_nonnull)) void *mirror_kind_state(const struct global *g,
                                                               const struct mirror_kind *kind);
struct str mirror_name(const struct mirror_kind *kind, struct str id, struct arena *a);
/* Returns this node's own mirror, or NULL. */
const struct mirror *mirror_find_own(const struct global *g, const struct mirror_kind *kind,
                                     struct str id);
/* Sets this node's own mirror and sends it to every edge (see mirror_touch). */
void mirror_publish(struct global *g, const struct mirror_kind *kind, struct str id,
                    struct str body, struct out *out);
/* Records when the subject of another node's mirror ended, or 0 if it has not. A mirror that has
 * ended is evicted first, and expires after `retention`. */
void mirror_note_end(const struct mirror_update *u, int64_t ended_wall_ms);
/* Returns `resolved_at_ms` if the body's `state` is "resolved", and 0 otherwise. */
int64_t mirror_read_end(const struct json_view *body);

/* ---- for the node ---- */

const struct mirror_kind *mirror_kind_of(const struct global *g, struct str name);
/* Merges a version of a mirror with the rule of its kind, and republishes it if necessary. */
void mirror_dispatch(struct global *g, struct str origin, struct str name, struct str body,
                     struct out *out);

/* Replays the stored mirrors kind by kind, this node's own first, and starts each kind. */
void mirror_kinds_start(struct global *g, struct out *out);
/* Replays what mirror_kinds_start leaves out: other nodes' mirrors of the `per_incident` kinds. */
void mirror_kinds_replay_incidents(struct global *g, struct out *out);
/* Returns the next wake-up (mono). */
int64_t mirror_kinds_step(struct global *g, struct out *out);
/* Deletes a batch of expired mirrors. Returns when it must be called again at the latest (mono). */
int64_t mirror_kinds_expire(struct global *g, struct out *out);
