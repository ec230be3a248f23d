#include "global/core/oncall/ics.h"

#include "common/core/template/gotime.h"

/* Excludes the CRLF, but includes the leading space of a continuation line. */
#define LINE_MAX_OCTETS 75

static bool is_utf8_start(char c)
{
    return ((unsigned char)c & 0xc0) != 0x80;
}

static void add_folded(struct buf *b, struct str line)
{
    size_t room = LINE_MAX_OCTETS;

    while (line.n > room) {
        size_t n = room;

        while (n > 1 && !is_utf8_start(line.p[n]))
            n--;
        buf_add_str(b, str_sub(line, 0, n));
        buf_add_str(b, STR("\r\n "));
        line = str_sub(line, n, line.n);
        room = LINE_MAX_OCTETS - 1;
    }
    buf_add_str(b, line);
    buf_add_str(b, STR("\r\n"));
}

void ics_add(struct buf *b, const char *name, struct str value)
{
    struct buf line CLEARED = BUF_EMPTY;

    buf_add_fmt(&line, "%s:" STR_FMT, name, STR_ARG(value));
    add_folded(b, buf_str(&line));
}

void ics_add_text(struct buf *b, const char *name, struct str text)
{
    struct buf value CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < text.n; i++) {
        char c = text.p[i];

        if (c == '\n')
            buf_add_str(&value, STR("\\n"));
        else if (c == '\\' || c == ';' || c == ',')
            buf_add_fmt(&value, "\\%c", c);
        /* Drop control characters, which iCalendar does not allow. */
        else if ((unsigned char)c >= ' ' && c != 0x7f)
            buf_add_char(&value, c);
    }
    ics_add(b, name, buf_str(&value));
}

void ics_add_time(struct buf *b, const char *name, int64_t wall_ms)
{
    struct go_civil t = go_time_civil(go_time_from_ms(wall_ms));
    struct buf value CLEARED = BUF_EMPTY;

    buf_add_fmt(&value, "%04d%02d%02dT%02d%02d%02dZ", (int)t.year, t.month, t.day, t.hour, t.minute,
                t.second);
    ics_add(b, name, buf_str(&value));
}
