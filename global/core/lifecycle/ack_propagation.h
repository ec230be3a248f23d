/* Sites with an alert of an incident whose edges have not heard of an ack that was given here, and
 * that no other global node pages for: cut off, they page by themselves, and go on. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct json_writer;

enum reach {
    REACH_ALL,     /* every site's edges know of the ack, or of a node that does */
    REACH_WAITING, /* some do not yet */
    REACH_CUT      /* some do not, and are silent */
};

enum reach cut_off_reach(const struct global *g, const struct incident *i);
/* `"cut_off":[…]`, the names of those that do not know, or of the silent ones among them. False:
 * there are none, and nothing was written. */
bool cut_off_write(const struct global *g, const struct incident *i, bool silent,
                   struct json_writer *w);
