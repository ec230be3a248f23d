/* Detects characters that are invisible or look like ASCII characters. They arrive in text pasted
 * from chats, web pages and word processors, and cause errors that are hard to spot. */
#pragma once

#include "common/base/str.h"

/* Returns the name and code point of the first confusable character in s, or NULL if there is
 * none. */
const char *confusable_name(struct str s);
