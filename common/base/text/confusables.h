/* Characters that look like others: they come with text copied from chats, web pages and word
 * processors, and nobody sees why it does not work. */
#pragma once

#include "common/base/str.h"

/* What the first of them is called, with its number; NULL when there is none. */
const char *odd_char_name(struct str s);
