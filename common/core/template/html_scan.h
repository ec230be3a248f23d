/* Internal interface of the HTML scanner, which is a state machine. html_scan.c has the main loop
 * and the HTML states, and html_scan_js_css.c has the JavaScript and CSS states. */
#pragma once

#include "common/core/template/html.h"

struct scanner {
    struct html_ctx *c;
    /* Output buffer, or NULL to discard the output, as when scanning a decoded attribute value. */
    struct buf *out;
    bool text_only; /* If true, only text content is written to `out`, without markup. */
    bool failed;
    struct html_fault *fault;
    /* Cached position of the current element's end tag, or the end of the input if there is no such
     * tag. This avoids searching for it at every step. */
    const char *end_tag;
    enum html_element end_tag_of;
};

/* Appends markup to the output, unless text_only is set. */
void scan_put(struct scanner *s, struct str text);
/* Records an error, which ends the scan. Returns 0, which a state function can return in turn. */
size_t scan_fail(struct scanner *s, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* A state function. It scans from the start of `text`, updates the context and returns the number
 * of bytes consumed. */
typedef size_t scan_step(struct scanner *s, struct str text);

scan_step scan_js, scan_js_literal, scan_js_line, scan_js_block, scan_css, scan_css_string,
    scan_css_line, scan_css_block;

void scan_url_part(struct html_ctx *c, struct str text);

bool scan_is_ident(char ch);
bool scan_is_css_name(char ch);
