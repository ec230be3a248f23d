#include "common/core/monitoring/job_failure.h"

#include "common/base/utf8.h"

#define ELLIPSIS "..."
/* Only the start of a message is examined, because a job may post megabytes of output. */
#define MESSAGE_INPUT_MAX KIB(4)

bool job_failure_is_active(const struct job_failure *f)
{
    return f->failed_ms > f->cleared_ms;
}

/* Appends the text, with a single space in place of each run of blanks and control characters. */
static void add_one_line(struct buf *b, struct str text)
{
    bool after_blank = false;

    while (text.n > 0) {
        uint32_t rune;
        bool is_blank;

        text = str_sub(text, utf8_decode(text, &rune), text.n);
        is_blank = rune == ' ' || !utf8_printable(rune);
        if (!is_blank && after_blank && b->n > 0)
            buf_add_char(b, ' ');
        if (!is_blank)
            utf8_encode(b, rune);
        after_blank = is_blank;
    }
}

static void set_message(struct job_failure *f, struct str message)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct str line;
    bool is_long;

    add_one_line(&b, str_sub(message, 0, MESSAGE_INPUT_MAX));
    line = buf_str(&b);
    is_long = line.n > JOB_MESSAGE_MAX;
    if (is_long)
        line.n = utf8_truncated_length(line, JOB_MESSAGE_MAX - strlen(ELLIPSIS));
    (void)snprintf(f->message, sizeof(f->message), STR_FMT "%s", STR_ARG(line),
                   is_long ? ELLIPSIS : "");
}

void job_failure_report(struct job_failure *f, struct str message, int64_t wall_ms)
{
    int64_t known_ms = max_i64(max_i64(f->failed_ms, f->cleared_ms), f->success_ms);

    f->failed_ms = max_i64(wall_ms, min_i64(known_ms, INT64_MAX - 1) + 1);
    set_message(f, message);
}

void job_failure_clear(struct job_failure *f, int64_t wall_ms)
{
    f->success_ms = max_i64(f->success_ms, wall_ms);
    f->cleared_ms = max_i64(f->cleared_ms, f->failed_ms);
    f->message[0] = '\0';
}

bool job_failure_merge(struct job_failure *f, const struct job_failure *other, int64_t skew_ms)
{
    int64_t failed_ms = f->failed_ms, cleared_ms = f->cleared_ms;

    if (other->failed_ms > f->failed_ms) {
        f->failed_ms = other->failed_ms;
        set_message(f, str_from(other->message));
    }
    f->cleared_ms = max_i64(f->cleared_ms, other->cleared_ms);
    f->success_ms = max_i64(f->success_ms, other->success_ms);
    if (!job_failure_is_active(f) || f->success_ms - skew_ms > f->failed_ms)
        job_failure_clear(f, f->success_ms);
    return f->failed_ms != failed_ms || f->cleared_ms != cleared_ms;
}
