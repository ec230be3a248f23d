#include "common/core/model/label_warnings.h"

#include "common/base/text/confusables.h"

#define SEPARATOR_CHARS " \t\r\n,;|" /* Characters that suggest a list of several names. */
#define WRAPPER_CHARS "\"'`[]()"     /* Quotes and brackets copied along with a name. */
#define SYNTAX_CHARS "{}=~!$*<>\\"   /* Template, matcher and wildcard syntax. */

static bool has_one_of(struct str s, const char *chars)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] != '\0' && strchr(chars, s.p[i]) != NULL)
            return true;
    }
    return false;
}

bool label_name_is_suspicious(struct str name)
{
    return has_one_of(name, SEPARATOR_CHARS WRAPPER_CHARS SYNTAX_CHARS) ||
           confusable_name(name) != NULL;
}

bool label_name_add_suggestion(struct buf *b, struct str name)
{
    bool any = false;

    if (has_one_of(name, SYNTAX_CHARS) || confusable_name(name) != NULL)
        return false;
    for (size_t i = 0, end; i < name.n; i = end + 1) {
        for (end = i; end < name.n && strchr(SEPARATOR_CHARS WRAPPER_CHARS, name.p[end]) == NULL;)
            end++;
        if (end == i)
            continue;
        if (any)
            buf_add_str(b, STR(", "));
        buf_add_str(b, str_sub(name, i, end));
        any = true;
    }
    return any;
}
