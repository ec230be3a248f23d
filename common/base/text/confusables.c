#include "common/base/text/confusables.h"

#include "common/base/utf8.h"

static const struct {
    uint32_t rune;
    const char *name;
} confusables[] = {
    {0xa0, "a non-breaking space (U+00A0)"},     {0x202f, "a narrow non-breaking space (U+202F)"},
    {0x200b, "a zero-width space (U+200B)"},     {0x200c, "a zero-width character (U+200C)"},
    {0x200d, "a zero-width character (U+200D)"}, {0x2060, "a zero-width character (U+2060)"},
    {0xfeff, "a zero-width character (U+FEFF)"}, {0x201c, "a typographic quote (U+201C)"},
    {0x201d, "a typographic quote (U+201D)"},    {0x201e, "a typographic quote (U+201E)"},
    {0x2018, "a typographic quote (U+2018)"},    {0x2019, "a typographic quote (U+2019)"},
};

const char *confusable_name(struct str s)
{
    while (s.n > 0) {
        uint32_t rune;
        size_t n = utf8_decode(s, &rune);

        for (size_t i = 0; rune >= 0x80 && i < ARRAY_SIZE(confusables); i++) {
            if (confusables[i].rune == rune)
                return confusables[i].name;
        }
        s = str_sub(s, n, s.n);
    }
    return NULL;
}
