/* Fuzzes HTML templates and their contextual escaping. */
#include "tests/fuzz/fuzz.h"

#include "common/core/template/html.h"
#include "common/core/template/template.h"

#define HOSTILE "\"'`<script>&+/*-->{}()\\ javascript:x\n"

static struct template_env env = {
    .limits = {.output_bytes = KIB(64), .memory_bytes = MIB(4), .steps = 20000, .depth = 50}};

static int render(struct str text, struct str value, struct arena *a, struct str *ret)
{
    struct template_set *set = template_set_new();
    struct err err = {0};
    int rc = template_execute(set, TEMPLATE_HTML, text, tv_str(value), &env, a, ret, &err);

    assert(rc == 0 || (err.code < 0 && err.text[0] != '\0'));
    assert(ret->n <= KIB(64));
    template_set_free(set);
    return rc;
}

static size_t count(struct str s, char ch)
{
    size_t n = 0;

    for (size_t i = 0; i < s.n; i++)
        n += s.p[i] == ch;
    return n;
}

/* Checks that a substituted value cannot add or remove angle brackets, or leave the HTML document
 * unterminated. */
static void check_document(struct str document, struct str value)
{
    struct arena *a = arena_new(0);
    struct str harmless = STR_EMPTY, hostile = STR_EMPTY;
    struct html_ctx end = {0};
    struct html_fault fault;
    struct buf text;

    buf_init(&text, 0);
    for (size_t i = 0; i < document.n; i++) {
        if (document.p[i] == '\1')
            buf_add_str(&text, STR("{{ . }}"));
        else if (document.p[i] != '{' || i + 1 == document.n || document.p[i + 1] != '{')
            buf_add_char(&text, document.p[i]);
    }
    if (render(buf_str(&text), STR("x"), a, &harmless) == 0) {
        int rc = render(buf_str(&text), value, a, &hostile);

        assert(rc == 0 || hostile.n > KIB(60)); /* Escaping may exceed the output limit. */
        if (rc == 0) {
            assert(count(harmless, '<') == count(hostile, '<'));
            assert(count(harmless, '>') == count(hostile, '>'));
            rc = html_scan(&end, hostile, NULL, &fault);
            assert(rc == 0 && end.state == HTML_TEXT);
        }
    }
    buf_clear(&text);
    arena_free(a);
}

/* If the input starts with '{', the rest is a template. Otherwise the input is an HTML document, a
 * NUL and a value. Each byte 1 in the document is a placeholder for the value. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str input = fuzz_text(data, size), document, rest;
    struct arena *a = arena_new(0);
    struct str out = STR_EMPTY;
    size_t nul;

    if (input.n > 0 && input.p[0] == '{') {
        (void)render(str_sub(input, 1, input.n), STR(HOSTILE), a, &out);
    } else {
        nul = str_find_char(input, '\0');
        document = str_sub(input, 0, nul);
        rest = str_sub(input, nul + 1, input.n);
        check_document(document, rest.n > 0 ? rest : STR(HOSTILE));
    }
    arena_free(a);
    return 0;
}
