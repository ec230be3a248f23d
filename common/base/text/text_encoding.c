#include "common/base/text/text_encoding.h"

#include "common/base/big_endian.h"
#include "common/base/little_endian.h"
#include "common/base/utf8.h"

#include <errno.h>
#include <unistr.h>

/* Converts UTF-16 to UTF-8. Lone surrogates become U+FFFD. */
static struct str from_utf16(struct str s, bool big_endian, struct arena *a)
{
    size_t n = s.n / 2;
    uint16_t *units = xcalloc(n, sizeof(*units));
    struct buf b = BUF_EMPTY;

    for (size_t i = 0; i < n; i++)
        units[i] = (uint16_t)(big_endian ? get_be(s.p + 2 * i, 2) : get_le(s.p + 2 * i, 2));
    for (size_t i = 0; i < n;) {
        ucs4_t rune;

        i += (size_t)u16_mbtouc(&rune, units + i, n - i);
        utf8_encode(&b, rune);
    }
    free(units);
    return buf_take(&b, a);
}

/* Guesses the encoding for an error message. ASCII text in UTF-16 has a NUL in every other byte. */
static const char *guess_encoding(struct str s)
{
    size_t nuls = 0, sampled = s.n < 256 ? s.n : 256;

    for (size_t i = 0; i < sampled; i++)
        nuls += s.p[i] == '\0';
    return nuls > sampled / 4 ? "UTF-16 without a byte order mark"
                              : "Windows-1252 or another legacy encoding";
}

int text_file_decode(struct str text, struct arena *a, struct str *ret, int *ret_line,
                     struct err *err)
{
    size_t valid;

    if (str_starts(text, STR("\xff\xfe")) || str_starts(text, STR("\xfe\xff"))) {
        *ret = from_utf16(str_sub(text, 2, text.n), text.p[0] == '\xfe', a);
        return 0;
    }
    valid = utf8_valid_run(text);
    if (valid < text.n || (text.n > 1 && (text.p[0] == '\0' || text.p[1] == '\0'))) {
        *ret_line = 1;
        for (size_t i = 0; i < valid; i++)
            *ret_line += text.p[i] == '\n';
        return err_set(err, -EILSEQ,
                       "the file is not valid UTF-8 (it appears to be %s); save it as UTF-8",
                       guess_encoding(text));
    }
    *ret = str_starts(text, STR("\xef\xbb\xbf")) ? str_sub(text, 3, text.n) : text;
    return 0;
}
