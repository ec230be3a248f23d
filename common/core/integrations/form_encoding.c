#include "common/core/integrations/form_encoding.h"

#include "common/base/ascii_and_encodings.h"

void query_add(struct buf *b, const char *name, struct str value)
{
    if (b->n > 0)
        buf_add_char(b, '&');
    url_escape(b, str_from(name), " ");
    buf_add_char(b, '=');
    url_escape(b, value, " ");
}
