/* Which of tocsin's files a file is, by the keys that it has: people name one where another is
 * asked for, and then every line of it seems wrong. */
#pragma once

#include "common/base/str.h"

enum config_kind_of {
    CONFIG_OF_EDGE,
    CONFIG_OF_WATCH,
    CONFIG_OF_FEDERATION,
    CONFIG_OF_GLOBAL,
    CONFIG_OF_WEB,
    CONFIG_OF_CLUSTER_TLS,
    CONFIG_KINDS
};

/* The kind that knows most of the file's top-level keys. If there is a tie, `expected` wins. */
enum config_kind_of config_kind_detect(struct str text, enum config_kind_of expected);

/* How a file is checked that is another one than the one asked for; NULL: it may well be that. */
const char *config_kind_other(struct str text, enum config_kind_of asked);
