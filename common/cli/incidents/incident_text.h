/* Prints the parts of "tocsinctl incidents show", with readable names in place of the API's field
 * names and codes. Fields from a newer server are shown under their API names. */
#pragma once

#include <json-c/json.h>

/* Prints a few sentences that say what state the incident is in, what happens next and what the
 * reader can do, followed by a blank line. */
void incident_print_status(struct json_object *incident);
/* Prints the description, runbooks and graph of the alerts, and removes them from the response. */
void incident_print_context(struct json_object *response);
/* Warns that sites of the incident or digest are unreachable, if they are, and says where to
 * acknowledge instead. */
void incident_warn_if_unreachable(struct json_object *response);
/* Prints the fields of the incident, except its lists of objects. */
void incident_print_fields(struct json_object *incident);
/* Prints a list of objects, such as "members" or "timeline", as a table with a heading. Modifies
 * the objects. */
void incident_print_section(const char *key, struct json_object *list);
