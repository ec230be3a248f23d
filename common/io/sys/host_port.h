/* Splits listen and connect addresses, as given in command-line flags, into host and port. */
#pragma once

#include "common/base/err.h"

struct address_text {
    char host[256]; /* Without brackets. Empty for ":9093". */
    char port[8];   /* Decimal number from 0 to 65535. */
};

/* Splits "host:port", "[v6]:port" or ":port". Returns -EINVAL for any other form. */
MUST_CHECK int address_split(const char *address, struct address_text *ret, struct err *err);
