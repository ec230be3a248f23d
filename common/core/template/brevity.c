#include "common/core/template/brevity.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/buf.h"
#include "common/base/text/search.h"
#include "common/base/utf8.h"

#define FIRST_LIMIT_BYTES 4000
#define LINE_BYTES_MIN 100
#define GAP STR(" .. ")

bool brevity_can_increase(const struct message_brevity *b)
{
    return b->used.text_bytes > 0 && !b->is_exhausted;
}

static void lower_text_limit(struct message_brevity *b)
{
    size_t runbook = b->used.extra_bytes[EXTRA_RUNBOOK], text = b->used.text_bytes;
    size_t max = text * 3 / 4;

    if (runbook > text) {
        b->omits[EXTRA_RUNBOOK] = true;
    } else if (max >= LINE_BYTES_MIN) {
        b->text_bytes_max = max < FIRST_LIMIT_BYTES ? max : FIRST_LIMIT_BYTES;
    } else { /* The excess comes from a user's own template, so the text is restored. */
        b->text_bytes_max = 0;
        b->is_exhausted = true;
    }
}

bool brevity_increase(struct message_brevity *b)
{
    if (!brevity_can_increase(b))
        return false;
    if (b->used.extra_bytes[EXTRA_GRAPH] > 0)
        b->omits[EXTRA_GRAPH] = true;
    else if (b->used.extra_bytes[EXTRA_DESCRIPTION] > 0)
        b->omits[EXTRA_DESCRIPTION] = true;
    else
        lower_text_limit(b);
    return true;
}

/* Returns the URL that a cut at this position would split, or else the empty string there. */
static struct str url_around(struct str text, size_t at)
{
    size_t from = at, to = at;

    while (from > 0 && !ascii_is_space(text.p[from - 1]))
        from--;
    while (to < text.n && !ascii_is_space(text.p[to]))
        to++;
    from += str_find(str_sub(text, from, to), STR("://"));
    while (from > 0 && from < to && ascii_is_letter(text.p[from - 1]))
        from--;
    if (from >= at || to == at)
        from = to = at;
    return (struct str){text.p + from, to - from};
}

static void add_without_middle(struct buf *b, struct str text, size_t max)
{
    if (text.n <= max) {
        buf_add_str(b, text);
        return;
    }
    if (max < GAP.n)
        return;
    size_t room = max - GAP.n, tail = text.n - room / 3;

    while (tail < text.n && (text.p[tail] & 0xC0) == 0x80)
        tail++;
    struct str first = url_around(text, utf8_truncated_length(text, room - room / 3));
    struct str last = url_around(text, tail);

    buf_add_str(b, str_sub(text, 0, (size_t)(first.p - text.p)));
    buf_add_str(b, GAP);
    buf_add_str(b, str_sub(text, (size_t)(last.p - text.p) + last.n, text.n));
}

static size_t size_with_line_limit(struct str text, size_t line_max)
{
    size_t ret = 0;

    for (struct str line; str_split(&text, '\n', &line);)
        ret += (line.n < line_max ? line.n : line_max) + 1;
    return ret;
}

struct str brevity_shorten(struct str text, size_t max, struct arena *a)
{
    struct buf lines CLEARED = BUF_EMPTY;
    struct buf ret = BUF_EMPTY;
    size_t line_max = max;

    if (text.n <= max)
        return text;
    while (line_max > LINE_BYTES_MIN && size_with_line_limit(text, line_max) > max + 1)
        line_max -= line_max / 8;
    for (struct str line; str_split(&text, '\n', &line);) {
        if (lines.n > 0)
            buf_add_char(&lines, '\n');
        add_without_middle(&lines, line, line_max);
    }
    add_without_middle(&ret, buf_str(&lines), max);
    return buf_take(&ret, a);
}
