/* Observes when a suppression pauses and resumes a run, which is an input of `decide` (R9). */
#pragma once

struct global;
struct incident;

void pauses_observe(const struct global *g, struct incident *i);
/* Notes that the suppression of the current step ends now. */
void pauses_resume(const struct global *g, struct incident *i);
