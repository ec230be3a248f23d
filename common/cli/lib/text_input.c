#include "common/cli/lib/text_input.h"

#include "common/base/text/text_encoding.h"
#include "common/cli/lib/command_framework.h"
#include "common/io/sys/files.h"

int text_input_read(const char *path, size_t bytes_max, struct arena *a, struct str *ret,
                    struct err *err)
{
    struct err warning;
    struct buf bytes CLEARED = BUF_EMPTY;
    struct str text;
    int line, rc;

    rc = file_read(path != NULL ? path : "/dev/stdin", bytes_max, &bytes, err);
    if (rc == 0) {
        text = buf_str(&bytes);
        if (text_file_decode(text, a, &text, &line, &warning) < 0)
            cli_warn("%s:%d: %s", path != NULL ? path : "standard input", line, warning.text);
        *ret = arena_str(a, text);
    }
    return rc;
}

int text_input_check(const struct config_report *report, struct err *err)
{
    struct buf b CLEARED = BUF_EMPTY;

    config_report_add_errors(&b, report);
    return b.n > 0 ? err_set(err, -EINVAL, STR_FMT, STR_ARG(str_trim(buf_str(&b)))) : 0;
}

const struct yaml_node *text_input_peek(struct str text, struct arena *a)
{
    struct error_list ignored CLEARED_ERRORS = {0};
    struct yaml_node *root;

    return yaml_parse_standard(text, a, &root, &ignored) == 0 ? root : NULL;
}
