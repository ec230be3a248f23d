#include "common/base/text/float_text.h"

#include <math.h>
#include <stdlib.h>

void float_add_decimal(struct buf *b, const char *digits, size_t n, int point)
{
    if (point <= 0) {
        buf_add_str(b, STR("0."));
        for (int i = point; i < 0; i++)
            buf_add_char(b, '0');
        buf_add(b, digits, n);
        return;
    }
    for (size_t i = 0; i < n || i < (size_t)point; i++) {
        if (i == (size_t)point)
            buf_add_char(b, '.');
        buf_add_char(b, (char)(i < n ? digits[i] : '0'));
    }
}

void float_add_json(struct buf *b, double v)
{
    double magnitude = v < 0 ? -v : v;
    char digits[32];
    int point;
    size_t n = float_digits(v, digits, &point);

    if (signbit(v))
        buf_add_char(b, '-');
    if (magnitude == 0 || (magnitude >= 1e-6 && magnitude < 1e21)) {
        float_add_decimal(b, digits, n, point);
        return;
    }
    buf_add(b, digits, 1);
    if (n > 1) {
        buf_add_char(b, '.');
        buf_add(b, digits + 1, n - 1);
    }
    /* Write e-9 rather than e-09. */
    buf_add_fmt(b, "e%c%d", point - 1 < 0 ? '-' : '+', abs(point - 1));
}
