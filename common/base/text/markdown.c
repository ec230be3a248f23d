#include "common/base/text/markdown.h"

/* A code span is the only construct in which GitHub and GitLab interpret nothing, not even mentions
 * and links. Its delimiter must be longer than any run of backticks inside it. */
void markdown_add_code_span(struct buf *b, struct str text, bool in_table)
{
    size_t longest = 0;
    struct str padding;

    for (size_t i = 0, run = 0; i < text.n; i++) {
        run = text.p[i] == '`' ? run + 1 : 0;
        longest = run > longest ? run : longest;
    }
    padding = longest > 0 || text.n == 0 ? STR(" ") : STR_EMPTY;
    for (size_t i = 0; i <= longest; i++)
        buf_add_char(b, '`');
    buf_add_str(b, padding);
    for (size_t i = 0; i < text.n; i++) {
        /* A bar ends a cell even inside a code span, and renderers disagree about the meaning of
         * a backslash before an escaped bar. A space keeps the two apart. */
        if (in_table && text.p[i] == '|')
            buf_add_str(b, i > 0 && text.p[i - 1] == '\\' ? STR(" \\") : STR("\\"));
        buf_add_char(b, (char)((unsigned char)text.p[i] < ' ' ? ' ' : text.p[i]));
    }
    buf_add_str(b, padding);
    for (size_t i = 0; i <= longest; i++)
        buf_add_char(b, '`');
}
