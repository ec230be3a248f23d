/* Test helpers that start an edge in an engine driver from configuration strings, and send requests
 * to it. */
#pragma once

#include "edge/core/edge.h"
#include "tests/lib/engine_driver.h"

/* Options for new edges. Tests may change these defaults before they create an edge. */
extern struct edge_options edge_setup_options;

/* Starts an edge. `federation` may be NULL. Fails the test if the configuration is invalid. */
void edge_setup(struct driver *d, const char *am, const char *federation);
/* Creates and configures an edge without starting it. Call driver_restore_and_start next. */
void edge_setup_unstarted(struct driver *d, const char *am, const char *federation);
/* Starts an edge with the given matcher syntax, which --enable-feature normally selects. */
void edge_setup_mode(struct driver *d, const char *am, enum matcher_mode mode);
void edge_teardown(struct driver *d);
/* Simulates a restart of the process from the rows written so far. */
void edge_restart(struct driver *d, const char *am, const char *federation);
void edge_reconfigure(struct driver *d, const char *am, const char *federation);

/* Posts to /api/v2/alerts and returns the status. Fails the test if the edge does not respond
 * immediately. */
int edge_post(struct driver *d, const char *body);
/* Sends a request and returns the complete response, which is valid until the next request. Fails
 * the test if the edge does not respond immediately. */
const struct driver_reply *edge_call_api(struct driver *d, const char *method, const char *path,
                                         const char *query, const char *body);

/* Returns the number of distinct alerts stored in individual rows or in the alert log. */
size_t edge_stored_alerts(const struct driver *d);
