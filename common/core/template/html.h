/* Implements context-aware HTML escaping with the rules of Go's html/template. A context describes
 * a position in an HTML document, such as a quoted URL attribute, and determines how a value must
 * be escaped there so that it cannot be interpreted as markup or code.
 *
 * html_scan reads literal template text, advances the context, and rewrites unsafe constructs (it
 * removes comments and escapes a lone "<"). html_plan does this for a whole template before it is
 * rendered. It copies each tree once for every context in which the tree is called, and appends the
 * required escapers to each action's pipeline. A template is rejected if a context is ambiguous. */
#pragma once

#include "common/core/template/tree.h"

enum html_state {
    HTML_TEXT,
    HTML_TAG_NAME, /* Directly after a tag name that may still continue. */
    HTML_TAG,
    HTML_ATTR_NAME,
    HTML_AFTER_NAME,
    HTML_BEFORE_VALUE,
    HTML_COMMENT,
    HTML_RCDATA, /* Inside a title or textarea, where entities are decoded but tags are not. */
    HTML_ATTR,   /* In a plain attribute value (not a URL, CSS or JavaScript). */
    HTML_URL,
    HTML_SRCSET,
    HTML_META, /* In the content attribute of a meta element. */
    HTML_META_URL,
    HTML_JS,
    HTML_JS_DQ, /* In a double-quoted JavaScript string. */
    HTML_JS_SQ,
    HTML_JS_TMPL, /* In a JavaScript template literal (`…`). */
    HTML_JS_REGEXP,
    HTML_JS_LINE, /* In a JavaScript line comment. */
    HTML_JS_BLOCK,
    HTML_CSS,
    HTML_CSS_DQ,
    HTML_CSS_SQ,
    HTML_CSS_DQ_URL, /* In a CSS url("…"). */
    HTML_CSS_SQ_URL,
    HTML_CSS_URL,
    HTML_CSS_LINE,
    HTML_CSS_BLOCK,
    HTML_DEAD, /* Unreachable code after {{break}} or {{continue}}. */
};

/* The delimiter that ends the current attribute value. */
enum html_delim { DELIM_NONE, DELIM_DOUBLE, DELIM_SINGLE, DELIM_SPACE };

enum html_part { PART_NONE, PART_PATH, PART_QUERY, PART_UNKNOWN }; /* The current part of a URL. */

/* What a "/" would start at this point in JavaScript. */
enum html_slash { SLASH_REGEXP, SLASH_DIVISION, SLASH_UNKNOWN };

enum html_attr {
    ATTR_PLAIN,
    ATTR_URL,
    ATTR_SRCSET,
    ATTR_CSS,
    ATTR_JS,
    ATTR_META,        /* The content attribute of a meta element. */
    ATTR_SCRIPT_TYPE, /* The type attribute of a script element. */
    ATTR_INERT,       /* A name that starts with data- or aria-, however it continues. */
    ATTR_MIXED,       /* The name is partly computed by the template, so its kind is unknown. */
    ATTR_UNSAFE,      /* Has a plain value, but a template value must not produce this name. */
};

enum html_element {
    ELEMENT_OTHER,
    ELEMENT_SCRIPT,
    ELEMENT_STYLE,
    ELEMENT_TEXTAREA,
    ELEMENT_TITLE,
    ELEMENT_META,
    ELEMENT_UNSURE, /* An incomplete name that could still become one of the special elements. */
};

#define HTML_TMPL_NESTING_MAX 8 /* Maximum nesting of ${…} in JavaScript template literals. */

struct html_ctx {
    enum html_state state;
    enum html_delim delim;
    enum html_part part;
    enum html_slash slash;
    enum html_attr attr;
    enum html_element element;
    unsigned tmpls;                         /* Number of open ${ in JavaScript template literals. */
    unsigned braces[HTML_TMPL_NESTING_MAX]; /* Number of open braces inside each open ${. */
};

struct html_fault {
    size_t at; /* Byte offset of the error in the scanned text. */
    char what[200];
};

#define HTML_CUT_NAME "a tag name cannot be split by a template action"

/* Scans literal template text, starting in the context *c, and updates *c. Appends the rewritten
 * text to `out`, unless that is NULL. */
MUST_CHECK int html_scan(struct html_ctx *c, struct str text, struct buf *out,
                         struct html_fault *fault);

/* Appends the text content of `html`, without tags and comments. */
void html_strip_tags(struct buf *b, struct str html);

/* --- contexts --- */

bool html_ctx_eq(const struct html_ctx *a, const struct html_ctx *b);
/* Returns the context that an action has if it appears at `c`. For example, an action after "="
 * starts an unquoted attribute value. */
struct html_ctx html_ctx_nudge(struct html_ctx c);
/* Merges the contexts at the ends of two branches. Returns false if they are incompatible. */
MUST_CHECK bool html_ctx_join(struct html_ctx a, struct html_ctx b, struct html_ctx *ret);
void html_ctx_describe(struct buf *b, const struct html_ctx *c);

/* Classifies an attribute by its name alone, ignoring case. */
enum html_attr html_attr_kind(struct str name);

/* --- escapers, which are called like template functions --- */

enum html_escaper {
    ESCAPE_HTML,
    ESCAPE_RCDATA,
    ESCAPE_ATTR,
    ESCAPE_NOSPACE, /* For unquoted attribute values. */
    ESCAPE_NAME,
    ESCAPE_URL_FILTER,
    ESCAPE_URL_NORMALIZE,
    ESCAPE_URL,
    ESCAPE_SRCSET,
    ESCAPE_CSS_STRING,
    ESCAPE_CSS_VALUE,
    ESCAPE_JS_VALUE,
    ESCAPE_JS_STRING,
    ESCAPE_JS_TMPL,
    ESCAPE_JS_REGEXP,
    ESCAPE_DROP,  /* Discards values inside comments. */
    ESCAPE_PRINT, /* Joins the arguments of {{ html … }} into one string. */
    ESCAPERS
};

const struct tv_func *html_escaper(enum html_escaper e);

/* Functions shared by the HTML, JavaScript and CSS escapers. */
void html_css_decode(struct buf *b, struct str s); /* Appends `s` with its CSS escapes decoded. */
int html_escape_js_value(struct tv_call *c);
void html_add_js_string(struct buf *b, struct str s, enum tv_type mark);
void html_add_js_tmpl(struct buf *b, struct str s, enum tv_type mark);
void html_add_js_regexp(struct buf *b, struct str s, enum tv_type mark);
void html_add_css_string(struct buf *b, struct str s, enum tv_type mark);
void html_add_css_value(struct buf *b, struct str s, enum tv_type mark);

/* --- whole templates --- */

struct template;

/* Creates a copy of the top-level tree of `t` in the arena, with escapers added to every action
 * that prints a value. Errors have the form "html/template:NAME:LINE:COLUMN: message". */
MUST_CHECK int html_plan(const struct tree **ret, const struct template *t, struct arena *a,
                         struct err *err);
