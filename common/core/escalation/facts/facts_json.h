/* Reads and writes the facts as members of an incident's row or mirror, in the formats of
 * docs/formats. The requests have their own mirror. After reading into zeroed facts, the caller
 * clears them even if they were invalid. */
#pragma once

#include "common/base/now.h"
#include "common/core/escalation/facts/facts.h"
#include "common/core/escalation/facts/shared_incident_json.h"

/* `is_sending` returns whether this process may send a pending page, which its successor must know
 * after a crash. */
void facts_write_row(struct json_writer *w, const struct incident_facts *f,
                     bool (*is_sending)(const struct incident_facts *f,
                                        const struct step_page *page));
void facts_write_mirror(struct json_writer *w, const struct incident_facts *f,
                        enum brevity brevity);
bool facts_read_row(const struct json_view *o, struct incident_facts *f, struct now now);
/* Skips invalid step pages and answers. */
bool facts_read_mirror(const struct json_view *o, struct incident_facts *f);
/* Removes a manual resolve, and the records of its notifications, from the facts of a mirror. */
void facts_omit_resolve(struct incident_facts *f);
/* Writes the list as the JSON object {"<receiver>": accepted, ...}. */
void notified_write(struct json_writer *w, const char *key, const struct notified *t);
