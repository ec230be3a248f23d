/* What the edges are told of each silence: the matcher sets that say what it may silence
 * (silence_scope.h), and the ids of those that said so before and are to end. */
#pragma once

#include "common/base/json/json.h"
#include "common/core/mute/silence.h"

#define SILENCE_TOLD_MAX 128 /* sets that a silence has ever had */
#define SILENCE_TOLD_BYTES_MAX KIB(24)

struct global_config;
struct silence_told;

struct silences_edges {
    struct silence_told *by_id;
};

/* By the present configuration. False: as it was. */
bool silences_edges_compile(struct silences_edges *t, const struct global_config *c,
                            const struct silence *s);
/* Whether the copies at the edges show that the silence covers no more teams under `c` than it did
 * when the copies were made: they are either unrestricted or the same as `c` would produce. */
bool silences_edges_confirm_teams(const struct silences_edges *t, const struct global_config *c,
                                  const struct silence *s, struct arena *a);
/* Do the edges silence all that this node does? */
bool silences_edges_whole(const struct silences_edges *t, struct str id);
void silences_edges_write(const struct silences_edges *t, struct str id, struct json_writer *w);
void silences_edges_read(struct silences_edges *t, struct str id, struct str body);
void silences_edges_drop(struct silences_edges *t, struct str id);
void silences_edges_clear(struct silences_edges *t);
