/* Reads the files, such as secrets, that a receiver's integrations refer to, except those in
 * http_config. The files are read once and not watched. */
#pragma once

#include "common/core/integrations/secret_file_table.h"
#include "common/core/receivers/receivers_load.h"

struct secret_files *receiver_files_read(const struct receiver *r, struct arena *a);
