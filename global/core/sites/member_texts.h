/* Stores the labels and other strings of a member in one block. The edges of a site normally report
 * the same strings for an alert, so their members share the block. */
#pragma once

struct member;
struct member_state;
struct member_texts;

/* Replaces m->s with a deep copy of `state`. */
void member_copy_state(struct member *m, const struct member_state *state);
/* Releases a member's reference to the block, which may be NULL. */
void member_texts_unref(struct member_texts *t);
