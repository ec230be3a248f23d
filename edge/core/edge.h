/* The deciding part of tocsin-edge: alerts → route → group → notify, and what is forwarded. An
 * engine (common/core/engine/engine.h): make it here, drive it by engine_step. */
#pragma once

#include "common/core/engine/engine.h"
#include "edge/core/config/config.h"
#include "edge/core/node/options.h"

struct engine *edge_new(const struct edge_options *options);

/* Whether that file of an Alertmanager has not been taken over yet: then, once the rows of the
 * store have been given, it is to be given as ENGINE_IMPORT. */
bool edge_wants_import(const struct engine *e, enum import_file file);
