#include "common/base/err.h"

#include "common/base/utf8.h"
#include "common/base/vec.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

/* Returns the length of s, excluding an incomplete UTF-8 sequence at its end. */
static size_t complete_runes_length(struct str s)
{
    for (size_t back = 1; back <= 3 && back <= s.n; back++) {
        uint8_t lead = (uint8_t)s.p[s.n - back];

        if (lead >= 0xC0)
            return back < (lead < 0xE0 ? 2U : lead < 0xF0 ? 3U : 4U) ? s.n - back : s.n;
        if (lead < 0x80)
            break;
    }
    return s.n;
}

/* Makes an error message valid UTF-8, because messages quote user input and end up in responses and
 * logs. Removes a rune that was split by truncation and replaces other invalid bytes with '?'. */
static void sanitize_utf8(char *text, size_t size, size_t full_length)
{
    struct str s = {.p = text, .n = strlen(text)};
    size_t length;

    if (full_length >= size)
        text[s.n = complete_runes_length(s)] = '\0';
    for (size_t i = 0; i < s.n; i += length) {
        uint32_t rune;

        length = utf8_decode(str_sub(s, i, s.n), &rune);
        if (rune == 0xFFFD && length == 1)
            text[i] = '?';
    }
}

PRINTF_LIKE(3, 0) static void format(char *text, size_t size, const char *fmt, va_list ap)
{
    int n = vsnprintf(text, size, fmt, ap);

    sanitize_utf8(text, size, n > 0 ? (size_t)n : 0);
}

/* The parentheses prevent the expansion of the macros that err.h defines for the analyzer. */
int(err_set)(struct err *err, int code, const char *fmt, ...)
{
    va_list ap;

    if (err == NULL)
        return code;
    err->code = code;
    va_start(ap, fmt);
    format(err->text, sizeof(err->text), fmt, ap);
    va_end(ap);
    return code;
}

int(err_wrap)(struct err *err, const char *fmt, ...)
{
    char old[sizeof(err->text)];
    va_list ap;
    int n;

    if (err == NULL)
        return -EINVAL;
    memcpy(old, err->text, sizeof(old));
    va_start(ap, fmt);
    n = vsnprintf(err->text, sizeof(err->text), fmt, ap);
    va_end(ap);
    if (n >= 0 && (size_t)n < sizeof(err->text))
        n += snprintf(err->text + n, sizeof(err->text) - (size_t)n, ": %s", old);
    sanitize_utf8(err->text, sizeof(err->text), n > 0 ? (size_t)n : 0);
    return err->code;
}

void error_list_init(struct error_list *m)
{
    *m = (struct error_list){0};
}

void error_list_clear(struct error_list *m)
{
    VEC_CLEAR(m);
    m->left_out = 0;
    m->notes = 0;
}

void error_list_add(struct error_list *m, int line, const char *fmt, ...)
{
    struct error_entry *mistake;
    va_list ap;

    if (m->n - m->notes >= ERROR_LIST_MAX) {
        m->left_out++;
        return;
    }
    mistake = VEC_PUSH(m);
    mistake->line = line;
    mistake->note = false;
    va_start(ap, fmt);
    format(mistake->text, sizeof(mistake->text), fmt, ap);
    va_end(ap);
}

void error_list_add_note(struct error_list *m, int line, const char *fmt, ...)
{
    struct error_entry *note;
    va_list ap;

    if (m->notes >= ERROR_LIST_MAX)
        return;
    m->notes++;
    note = VEC_PUSH(m);
    note->line = line;
    note->note = true;
    va_start(ap, fmt);
    format(note->text, sizeof(note->text), fmt, ap);
    va_end(ap);
}
