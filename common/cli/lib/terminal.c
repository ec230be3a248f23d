#include "common/cli/lib/terminal.h"

#include "common/base/utf8.h"

#include <sys/ioctl.h>
#include <unistd.h>
#include <uniwidth.h>

#define WIDTH_DEFAULT 120
#define WIDTH_MIN 20

size_t terminal_width(FILE *out)
{
    struct winsize size = {0};

    if (!isatty(fileno(out)))
        return 0;
    if (ioctl(fileno(out), TIOCGWINSZ, &size) < 0 || size.ws_col == 0)
        return WIDTH_DEFAULT;
    return size.ws_col < WIDTH_MIN ? WIDTH_MIN : size.ws_col;
}

struct character {
    size_t bytes, width;
    bool can_break_after;
};

static struct character character_at(struct str text, size_t at)
{
    uint32_t rune;
    size_t bytes = utf8_decode(str_sub(text, at, text.n), &rune);
    int width = uc_width(rune, "UTF-8");

    return (struct character){.bytes = bytes,
                              .width = width < 0 ? 1 : (size_t)width,
                              .can_break_after =
                                  rune == ' ' || rune == ',' || rune == '/' || width == 2};
}

size_t terminal_text_width(struct str text)
{
    size_t width = 0;

    for (size_t at = 0; at < text.n;) {
        struct character c = character_at(text, at);

        width += c.width;
        at += c.bytes;
    }
    return width;
}

size_t terminal_word_width(struct str text)
{
    size_t longest = 0, word = 0;

    for (size_t at = 0; at < text.n;) {
        struct character c = character_at(text, at);

        word += text.p[at] != ' ' ? c.width : 0;
        longest = word > longest ? word : longest;
        word = c.can_break_after ? 0 : word;
        at += c.bytes;
    }
    return longest;
}

struct str terminal_next_line(struct str *text, size_t width)
{
    size_t end = 0, last_break = 0, used = 0;
    struct str line;

    while (end < text->n) {
        struct character c = character_at(*text, end);

        if (end > 0 && used + c.width > width)
            break;
        /* A combining mark stays on the same line as the character before it. */
        if (c.can_break_after || (c.width == 0 && last_break == end))
            last_break = end + c.bytes;
        used += c.width;
        end += c.bytes;
    }
    if (end < text->n && text->p[end] != ' ' && last_break > 0)
        end = last_break;
    line = str_sub(*text, 0, end);
    while (line.n > 0 && line.p[line.n - 1] == ' ')
        line.n--;
    while (end < text->n && text->p[end] == ' ')
        end++;
    *text = str_sub(*text, end, text->n);
    return line;
}

void terminal_print_wrapped(FILE *out, struct str text, size_t at, size_t indent, size_t width)
{
    for (;; at = indent) {
        struct str line = terminal_next_line(&text, width > at ? width - at : 0);

        (void)fprintf(out, STR_FMT "\n", STR_ARG(line));
        if (text.n == 0)
            return;
        (void)fprintf(out, "%*s", (int)indent, "");
    }
}
