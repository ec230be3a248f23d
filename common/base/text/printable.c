#include "common/base/text/printable.h"

#include "common/base/utf8.h"

/* Returns whether the code point is a bidirectional control character, which could reorder the rest
 * of the line. */
static bool is_bidi_control(uint32_t rune)
{
    return (rune >= 0x202a && rune <= 0x202e) || (rune >= 0x2066 && rune <= 0x2069);
}

void printable_add(struct buf *b, struct str s)
{
    while (s.n > 0) {
        uint32_t rune;
        size_t n = utf8_decode(s, &rune);

        if (rune < 0x20 || (rune >= 0x7f && rune < 0xa0) || is_bidi_control(rune))
            buf_add_char(b, '?');
        else
            utf8_encode(b, rune);
        s = str_sub(s, n, s.n);
    }
}
