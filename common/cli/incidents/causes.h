/* Implements "tocsinctl incidents related", "incidents attach" and "incidents update". */
#pragma once

#include "common/cli/lib/command_framework.h"

extern const struct cli_table cli_incident_causes;
