/* Records in an incident's timeline when an inhibition starts and ends. Both functions do nothing
 * if the timeline already shows that state, so a restart or a reload repeats no entry. */
#pragma once

struct global;
struct incident;
struct index_match;
struct out;

void inhibition_record_start(struct global *g, struct incident *i, const struct index_match *source,
                             struct out *out);
void inhibition_record_end(struct global *g, struct incident *i, struct out *out);
