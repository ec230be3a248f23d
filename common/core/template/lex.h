/* The template lexer. It turns a template into an array of tokens that ends with TOK_EOF or
 * TOK_ERROR. The text of a token points into the source, except for error messages. */
#pragma once

#include "common/base/arena.h"

enum tok_kind {
    TOK_ERROR, /* The token's text is the error message. */
    TOK_EOF,
    TOK_TEXT,
    TOK_LEFT, /* The opening delimiter "{{". */
    TOK_RIGHT,
    TOK_SPACE,
    TOK_IDENT,
    TOK_FIELD, /* A field name, including the leading dot. */
    TOK_VARIABLE,
    TOK_DOT,
    TOK_BOOL,
    TOK_NUMBER,
    TOK_CHAR,
    TOK_STRING,
    TOK_RAW,
    TOK_ASSIGN,
    TOK_DECLARE,
    TOK_PIPE,
    TOK_LPAREN,
    TOK_RPAREN,
    TOK_PUNCT, /* Any other printable ASCII character. */
    TOK_NIL,
    TOK_KEYWORD, /* Marker only. All later kinds are keywords. */
    TOK_BLOCK,
    TOK_BREAK,
    TOK_CONTINUE,
    TOK_DEFINE,
    TOK_ELSE,
    TOK_END,
    TOK_IF,
    TOK_RANGE,
    TOK_TEMPLATE,
    TOK_WITH,
};

struct tok {
    enum tok_kind kind;
    size_t pos; /* Byte offset in the source. */
    struct str text;
};

struct toks {
    struct tok *v; /* Allocated on the heap. */
    size_t n, cap;
};

/* Tokenizes `source`. The caller frees *ret with VEC_CLEAR. */
void lex(struct str source, struct toks *ret, struct arena *a);
