/* Implements the rules that all kinds of mirrors share: dispatch by name, replay at startup,
 * republishing after a database loss, and expiry. Each kind supplies its JSON body and its merge
 * rule in a `struct mirror_kind`, and is listed in global/core/mirror_kinds.c. The "subject" of a
 * mirror is the object that it describes, such as an incident.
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

/* One version of a mirror, as passed to the callbacks of its kind. The MAC has been verified, and
 * the body is valid JSON but otherwise unchecked. The strings are valid until the callback returns
 * or publishes the mirror again. */
struct mirror_update {
    struct str origin, name, body;
    struct str id; /* The name without the kind's prefix. */
    bool own;      /* True if this node is the origin. */
    bool replayed; /* True if the version was loaded from this node's database at startup. */
    /* The mirror in this node's table. NULL if the update is one of this node's own mirrors that
     * was sent back to it and is missing from the table. */
    struct mirror *stored;
};

enum merge_result {
    MERGE_IGNORED,   /* There is nothing to publish, for example because the body is invalid. */
    MERGE_UNCHANGED, /* The state already included the update. */
    MERGE_CHANGED,
};

/* Describes one kind of mirror. Only `prefix` and `merge` are required. */
struct mirror_kind {
    /* Common prefix of the names of these mirrors. In a new kind it must contain "/", because edges
     * treat a name without one as an incident. */
    const char *prefix;
    /* True if each node has exactly one such mirror, which describes the node itself and is named
     * `prefix`. It is never evicted, because no other mirror contains the same information. */
    bool singleton;
    /* True if the ID in the mirror's name is an incident ID. At startup, such mirrors from other
     * nodes are replayed only after the incidents have been restored. */
    bool per_incident;
    /* True if the kind restores its state from separate database rows. This node's own mirrors are
     * then not replayed at startup. */
    bool has_rows;
    /* True if the body of a resolved incident is compressed in memory (mirror_body.h). */
    bool compresses_resolved;

    /* Create and free the kind's private state, which mirror_kind_state returns. */
    void *(*new_state)(void);
    void (*free_state)(void *state);

    /* Merges an update into the state. Updates may be repeated and may arrive in any order. */
    enum merge_result (*merge)(struct global *g, const struct mirror_update *u, struct out *out);
    /* Publishes this node's mirror for u->id from the current state. It is called after `merge` in
     * two cases. If the update is this node's own, republishing restores a mirror that the database
     * has lost. If the update changed the state and this node has a mirror of the same name,
     * republishing preserves the change, because other nodes' mirrors may be evicted. */
    void (*republish)(struct global *g, const struct mirror_update *u, struct out *out);
    /* Called when the origin of `m` has started a new epoch, just before `body` replaces the
     * mirror's body. */
    void (*on_reset)(struct global *g, const struct mirror *m, struct str body, struct out *out);

    /* Called at startup, after mirror_kinds_start has replayed the kind's stored mirrors. */
    void (*start)(struct global *g, struct out *out);
    /* Called once per engine step, before any paging decision. Returns the next wake-up time
     * (monotonic). */
    int64_t (*step)(struct global *g, struct out *out);

    /* Returns whether this node still has the object that the mirrors with this ID describe, such
     * as an incident. The mirrors do not expire while it does. If this callback is set, this node's
     * own mirror also expires, `retention` after the object has been deleted. */
    bool (*has_subject)(const struct global *g, struct str id);
    /* Returns whether most edges get the mirror in abridged form (see abridged_mirrors.h). */
    bool (*has_many_sites)(const struct global *g, struct str id);
    /* Lets the kind recreate an object that this node does not have, such as a resolved incident,
     * from another node's mirror. It is called for mirrors that have ended but not expired, until
     * it sets m->recovery_done, and while m->may_have_ended is set. Returns the delay in
     * milliseconds before the next call, or 0 if it is done. */
    int64_t (*recover)(struct global *g, struct mirror *m, struct out *out);
};

struct mirror_kind_states *mirror_kind_states_new(const struct global *g);
void mirror_kind_states_free(struct global *g);

/* ---- functions that the kinds call ---- */

/* Returns the private state that kind->new_state created. */
__attribute__((pure, returns_nonnull)) void *mirror_kind_state(const struct global *g,
                                                               const struct mirror_kind *kind);
struct str mirror_name(const struct mirror_kind *kind, struct str id, struct arena *a);
/* Returns this node's own mirror with the given kind and ID, or NULL if there is none. */
const struct mirror *mirror_find_own(const struct global *g, const struct mirror_kind *kind,
                                     struct str id);
/* Sets this node's own mirror and sends it to every edge (see mirror_publish_to_sites). */
void mirror_publish(struct global *g, const struct mirror_kind *kind, struct str id,
                    struct str body, struct out *out);
/* Records when the object in another node's mirror ended, for example when the incident was
 * resolved. Pass 0 if it has not ended. A mirror that has ended is evicted first, and expires after
 * `retention`. */
void mirror_note_end(const struct mirror_update *u, int64_t ended_wall_ms);
/* Returns `resolved_at_ms` if the body's `state` is "resolved", and 0 otherwise. */
int64_t mirror_read_end(const struct json_view *body);

/* ---- functions that the node calls ---- */

const struct mirror_kind *mirror_kind_of(const struct global *g, struct str name);
/* Passes a version of a mirror to the `merge` callback of its kind, and republishes this node's own
 * mirror if necessary. */
void mirror_dispatch(struct global *g, struct str origin, struct str name, struct str body,
                     struct out *out);

/* Replays the stored mirrors of each kind, beginning with this node's own, and then calls the
 * kind's `start` callback. */
void mirror_kinds_start(struct global *g, struct out *out);
/* Replays other nodes' mirrors of the `per_incident` kinds, which mirror_kinds_start skips. */
void mirror_kinds_replay_incidents(struct global *g, struct out *out);
/* Calls the `step` callback of each kind. Returns the next wake-up time (monotonic). */
int64_t mirror_kinds_step(struct global *g, struct out *out);
/* Deletes a batch of expired mirrors. Returns the monotonic time by which it must be called
 * again. */
int64_t mirror_kinds_expire(struct global *g, struct out *out);
