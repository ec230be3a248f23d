/* The files that a receiver's entries name, read once. */
#pragma once

#include "common/core/integrations/secret_files.h"
#include "common/core/receivers/receivers.h"

struct secret_files *receiver_files_read(const struct receiver *r, struct arena *a);
