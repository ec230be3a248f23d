#include "common/base/text/typo.h"

#include "common/base/ascii_and_encodings.h"

#define LETTERS_MIN 4

bool word_is_typo(struct str a, struct str b)
{
    size_t begin = 0, end = 0, shorter = a.n < b.n ? a.n : b.n;

    if (shorter < LETTERS_MIN || str_eq(a, b))
        return false;
    while (begin < shorter && ascii_lower(a.p[begin]) == ascii_lower(b.p[begin]))
        begin++;
    while (end < shorter - begin &&
           ascii_lower(a.p[a.n - 1 - end]) == ascii_lower(b.p[b.n - 1 - end]))
        end++;
    a = str_sub(a, begin, a.n - end);
    b = str_sub(b, begin, b.n - end);
    if ((a.n > 0 && ascii_is_digit(a.p[0])) || (b.n > 0 && ascii_is_digit(b.p[0])))
        return false;
    return (a.n <= 1 && b.n <= 1) ||
           (a.n == 2 && b.n == 2 && ascii_lower(a.p[0]) == ascii_lower(b.p[1]) &&
            ascii_lower(a.p[1]) == ascii_lower(b.p[0]));
}
