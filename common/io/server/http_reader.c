#include "common/io/server/http_reader.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

#include <assert.h>

/* The body buffer grows as data arrives, instead of being allocated from Content-Length. */
#define BODY_STEP KIB(64)
#define CHUNK_DIGITS_MAX 8

enum chunk_state {
    CHUNK_SIZE,    /* Reading the hexadecimal chunk size. */
    CHUNK_SIZE_LF, /* Expecting the LF after the chunk size. */
    CHUNK_DATA,    /* Reading the remaining body_left bytes of the chunk. */
    CHUNK_DATA_CR, /* Expecting the CRLF after the chunk data. */
    CHUNK_DATA_LF,
    CHUNK_END_CR, /* Expecting the empty line after the last chunk. Trailers are rejected. */
    CHUNK_END_LF,
};

/* Puts the reader into the error state. Always returns false. */
static bool reject(struct http_reader *r, int status, const char *reason)
{
    r->state = HTTP_READER_ERROR;
    r->status = status;
    r->reason = reason;
    return false;
}

void http_reader_init(struct http_reader *r, const struct http_reader_limits *limits)
{
    *r = (struct http_reader){.limits = *limits};
    if (r->limits.headers_max > HTTP_HEADERS_LIMIT)
        r->limits.headers_max = HTTP_HEADERS_LIMIT;
    buf_init(&r->head, 0);
    buf_init(&r->path_text, 0);
    buf_init(&r->body, 0);
}

void http_reader_clear(struct http_reader *r)
{
    buf_clear(&r->head);
    buf_clear(&r->path_text);
    buf_clear(&r->body);
    free(r->header_table);
    r->header_table = NULL;
}

void http_reader_reset(struct http_reader *r)
{
    struct http_reader_limits limits = r->limits;

    http_reader_clear(r);
    http_reader_init(r, &limits);
}

/* ---- Request line ---- */

static bool method_parse(struct http_reader *r)
{
    if (!ascii_is_token(r->method))
        return reject(r, 400, "invalid HTTP method");
    if (!STR_IS_ONE_OF(r->method, "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"))
        return reject(r, 501, "unsupported HTTP method");
    return true;
}

static bool version_parse(struct http_reader *r, struct str v)
{
    if (v.n != 8 || !str_starts(v, STR("HTTP/")) || !ascii_is_digit(v.p[5]) || v.p[6] != '.' ||
        !ascii_is_digit(v.p[7]))
        return reject(r, 400, "malformed HTTP version");
    if (v.p[5] != '1' || v.p[7] > '1')
        return reject(r, 505, "unsupported HTTP version; use HTTP/1.0 or HTTP/1.1");
    r->minor = v.p[7] - '0';
    return true;
}

/* Opsgenie's clients put free text, such as the alias "disk /var", into these paths. Only endpoints
 * that require a sender's key are below them, and those decode each segment themselves. */
static bool stays_encoded(struct str before)
{
    return (str_contains(before, STR("/v2/alerts/")) ||
            str_contains(before, STR("/v2/heartbeats/"))) &&
           !str_contains(before, STR("/api/v2/"));
}

/* Percent-decodes the path. Rejects encoded control characters, including NUL, and encoded slashes,
 * because they could bypass checks on the path. */
static bool path_decode(struct http_reader *r, struct str raw)
{
    bool encoded = stays_encoded(str_sub(raw, 0, str_find_char(raw, '%')));

    buf_reserve(&r->path_text, raw.n);
    for (size_t i = 0; i < raw.n; i++) {
        unsigned char c = (unsigned char)raw.p[i];

        if (c == '%' && !encoded) {
            int high = i + 1 < raw.n ? hex_digit(raw.p[i + 1]) : -1;
            int low = i + 2 < raw.n ? hex_digit(raw.p[i + 2]) : -1;

            if (high < 0 || low < 0)
                return false;
            c = (unsigned char)(high << 4 | low);
            if (c < 0x20 || c == 0x7f || c == '/')
                return false;
            i += 2;
        }
        buf_add_char(&r->path_text, (char)c);
    }
    r->path = buf_str(&r->path_text);
    return true;
}

static bool has_dot_segment(struct str path)
{
    struct str rest = path, segment;

    while (str_split(&rest, '/', &segment))
        if (str_eq_c(segment, ".") || str_eq_c(segment, ".."))
            return true;
    return false;
}

/* Extracts the path and query from the request target. Also accepts the absolute form that is
 * normally sent to proxies, as RFC 9112 §3.2.2 requires. */
static bool path_and_query(struct str target, struct str *ret)
{
    size_t scheme = str_eq_nocase(str_sub(target, 0, 7), STR("http://"))    ? 7
                    : str_eq_nocase(str_sub(target, 0, 8), STR("https://")) ? 8
                                                                            : 0;
    size_t at = scheme;

    while (scheme > 0 && at < target.n && target.p[at] != '/' && target.p[at] != '?')
        at++;
    *ret = str_sub(target, at, target.n);
    return scheme > 0 ? at > scheme : target.n > 0 && target.p[0] == '/';
}

static bool target_parse(struct http_reader *r)
{
    struct str rest;
    size_t question;

    if (!path_and_query(r->target, &rest))
        return reject(r, 400, "the request target must be an absolute path or a URL");
    for (size_t i = 0; i < r->target.n; i++) {
        unsigned char c = (unsigned char)r->target.p[i];

        if (c <= 0x20 || c == 0x7f || c == '#')
            return reject(r, 400, "invalid character in the request target");
    }
    question = str_find_char(rest, '?');
    if (question < rest.n)
        r->query = str_sub(rest, question + 1, rest.n);
    if (!path_decode(r, question > 0 ? str_sub(rest, 0, question) : STR("/")) ||
        has_dot_segment(r->path))
        return reject(r, 400, "invalid request path");
    return true;
}

static bool request_line_parse(struct http_reader *r)
{
    struct str line = str_sub(buf_str(&r->head), 0, r->line_end);
    size_t first = str_find_char(line, ' '), last = line.n;

    while (last > first && line.p[last - 1] != ' ')
        last--;
    if (first == line.n || last <= first + 1)
        return reject(r, 400, "malformed request line");
    r->method = str_sub(line, 0, first);
    r->target = str_sub(line, first + 1, last - 1);
    return method_parse(r) && version_parse(r, str_sub(line, last, line.n)) && target_parse(r);
}

/* ---- Headers ---- */

static bool header_parse(struct http_reader *r, struct str line)
{
    size_t colon = str_find_char(line, ':');
    struct str name = str_sub(line, 0, colon), value;

    /* This also rejects obsolete line folding and whitespace before the colon. */
    if (colon == line.n || !ascii_is_token(name))
        return reject(r, 400, "invalid header name");
    if (r->headers_n == r->limits.headers_max)
        return reject(r, 431, "too many request headers");
    value = str_sub(line, colon + 1, line.n);
    while (value.n > 0 && (value.p[0] == ' ' || value.p[0] == '\t'))
        value = str_sub(value, 1, value.n);
    while (value.n > 0 && (value.p[value.n - 1] == ' ' || value.p[value.n - 1] == '\t'))
        value.n--;
    for (size_t i = 0; i < value.n; i++) {
        unsigned char c = (unsigned char)value.p[i];

        if ((c < 0x20 && c != '\t') || c == 0x7f)
            return reject(r, 400, "a header value contains a control character");
    }
    r->header_table[r->headers_n++] = (struct http_header){name, value};
    return true;
}

/* Returns the number of headers with that name, and sets *ret to the value of the first one. */
static size_t header_count(const struct http_reader *r, const char *name, struct str *ret)
{
    struct str want = str_from(name);
    size_t count = 0;

    for (size_t i = 0; i < r->headers_n; i++) {
        if (!str_eq_nocase(r->header_table[i].name, want))
            continue;
        if (count++ == 0)
            *ret = r->header_table[i].value;
    }
    return count;
}

static bool host_valid(struct str host)
{
    for (size_t i = 0; i < host.n; i++) {
        unsigned char c = (unsigned char)host.p[i];

        if (c <= 0x20 || c >= 0x7f || strchr("/\\@?#,\"<>", c) != NULL)
            return false;
    }
    return host.n <= 255;
}

static bool host_check(struct http_reader *r)
{
    struct str host = STR_EMPTY;
    size_t count = header_count(r, "Host", &host);

    if (count > 1 || (count == 0 && r->minor == 1) || !host_valid(host))
        return reject(r, 400, "the request must have exactly one valid Host header");
    return true;
}

static bool length_parse(struct http_reader *r, struct str text)
{
    if (text.n == 0)
        return reject(r, 400, "invalid Content-Length header");
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] < '0' || text.p[i] > '9')
            return reject(r, 400, "invalid Content-Length header");
    }
    if (!str_to_u64(text, &r->content_length))
        return reject(r, 413, "the request body is too large");
    return true;
}

/* Determines the body length according to RFC 9112 §6.3, but rejects every case where the RFC
 * allows the recipient to guess. */
static bool framing_parse(struct http_reader *r)
{
    struct str length = STR_EMPTY, coding = STR_EMPTY;
    size_t lengths = header_count(r, "Content-Length", &length);
    size_t codings = header_count(r, "Transfer-Encoding", &coding);

    if (lengths > 1 || codings > 1 || (lengths > 0 && codings > 0))
        return reject(r, 400,
                      "conflicting or repeated Content-Length and Transfer-Encoding headers");
    if (codings > 0) {
        if (r->minor == 0 || !str_eq_nocase(coding, STR("chunked")))
            return reject(
                r, 400,
                "unsupported Transfer-Encoding; only \"chunked\" over HTTP/1.1 is supported");
        r->chunked = true;
    } else if (lengths > 0 && !length_parse(r, length)) {
        return false;
    }
    if ((r->chunked || r->content_length > 0) &&
        (str_eq_c(r->method, "GET") || str_eq_c(r->method, "HEAD")))
        return reject(r, 400, "GET and HEAD requests must not have a body");
    if (r->content_length > r->body_bytes_max)
        return reject(r, 413, "the request body is too large");
    return true;
}

static bool list_has(struct str list, const char *token)
{
    struct str item;

    while (str_split(&list, ',', &item))
        if (str_eq_nocase(str_trim(item), str_from(token)))
            return true;
    return false;
}

static bool expect_parse(struct http_reader *r)
{
    struct str expect = {0};

    if (header_count(r, "Expect", &expect) == 0 || r->minor == 0)
        return true;
    if (!str_eq_nocase(expect, STR("100-continue")))
        return reject(r, 417, "unsupported Expect header; only \"100-continue\" is supported");
    r->expect_continue = r->chunked || r->content_length > 0;
    return true;
}

static void connection_parse(struct http_reader *r)
{
    bool close = false, keep = false;

    for (size_t i = 0; i < r->headers_n; i++) {
        if (!str_eq_nocase(r->header_table[i].name, STR("Connection")))
            continue;
        close = close || list_has(r->header_table[i].value, "close");
        keep = keep || list_has(r->header_table[i].value, "keep-alive");
    }
    r->keep_alive = !close && (r->minor == 1 || keep);
}

static size_t body_limit(const struct http_reader *r)
{
    struct str value = STR_EMPTY;

    if (r->limits.body_limit == NULL || (header_count(r, "Content-Length", &value) == 0 &&
                                         header_count(r, "Transfer-Encoding", &value) == 0))
        return r->limits.body_bytes_max;
    return r->limits.body_limit(r->method, r->path, r->limits.arg);
}

static void head_complete(struct http_reader *r)
{
    r->headers = r->header_table;
    r->body_bytes_max = body_limit(r);
    if (!host_check(r) || !framing_parse(r) || !expect_parse(r))
        return;
    connection_parse(r);
    /* Add 1, because a buffer limit of zero means unlimited. */
    r->body.max = r->body_bytes_max + 1;
    r->body_left = r->chunked ? 0 : r->content_length;
    r->state = r->chunked || r->body_left > 0 ? HTTP_READER_BODY : HTTP_READER_DONE;
}

static size_t head_capacity_max(const struct http_reader *r)
{
    return r->limits.line_bytes_max + r->limits.head_bytes_max + 4;
}

static void view_move(struct str *view, const char *from, const char *to)
{
    if (view->p != NULL)
        view->p = to + (view->p - from);
}

/* Makes room for `more` bytes in `head`. If the buffer is reallocated, updates the already parsed
 * strings that point into it. */
static void head_reserve(struct http_reader *r, size_t more)
{
    size_t want = r->head.n + more, doubled = 2 * r->head.cap, limit = head_capacity_max(r);
    struct buf old = r->head;

    if (r->header_table == NULL)
        r->header_table = xcalloc(r->limits.headers_max, sizeof(r->header_table[0]));
    if (want < old.cap)
        return;
    buf_init(&r->head, old.max);
    buf_reserve(&r->head, want > doubled ? want : doubled < limit ? doubled : limit);
    buf_add_str(&r->head, buf_str(&old));
    view_move(&r->method, old.p, r->head.p);
    view_move(&r->target, old.p, r->head.p);
    view_move(&r->query, old.p, r->head.p);
    for (size_t i = 0; i < r->headers_n; i++) {
        view_move(&r->header_table[i].name, old.p, r->head.p);
        view_move(&r->header_table[i].value, old.p, r->head.p);
    }
    buf_clear(&old);
}

static void check_head_size(struct http_reader *r)
{
    if (r->line_end == 0 && r->head.n - r->line_start > r->limits.line_bytes_max + 2)
        reject(r, 414, "the request line is too long");
    else if (r->line_end != 0 && r->head.n - (r->line_end + 2) > r->limits.head_bytes_max + 2)
        reject(r, 431, "the request headers are too large");
}

static void head_line(struct http_reader *r, size_t end)
{
    struct str line = str_sub(buf_str(&r->head), r->line_start, end);

    if (r->line_end == 0 && line.n > r->limits.line_bytes_max) {
        reject(r, 414, "the request line is too long");
        return;
    }
    if (r->line_end != 0 && line.n > 0 && end - r->line_end > r->limits.head_bytes_max) {
        reject(r, 431, "the request headers are too large");
        return;
    }
    if (r->line_end == 0) {
        r->line_end = end;
        if (!request_line_parse(r))
            return;
    } else if (line.n == 0) {
        head_complete(r);
    } else if (!header_parse(r, line)) {
        return;
    }
    r->line_start = end + 2;
}

/* Parses the lines added since the last call. Returns how many bytes of `head` belong to this
 * request's head. That is less than head.n if the buffer also contains the start of the body or of
 * the next request. */
static size_t head_scan(struct http_reader *r)
{
    while (r->state == HTTP_READER_HEAD && r->scanned < r->head.n) {
        const char *p = r->head.p;
        const char *lf = memchr(p + r->scanned, '\n', r->head.n - r->scanned);
        size_t end = lf != NULL ? (size_t)(lf - p) : r->head.n;

        if (memchr(p + r->scanned, '\0', end - r->scanned) != NULL) {
            reject(r, 400, "the request line or a header contains a NUL byte");
            break;
        }
        r->scanned = end;
        if (lf == NULL)
            break;
        if (end == r->line_start || p[end - 1] != '\r') {
            reject(r, 400, "the request line and headers must end with CRLF");
            break;
        }
        if (r->line_end == 0 && end - 1 == 0) {
            reject(r, 400, "empty request line");
            break;
        }
        r->scanned = end + 1;
        head_line(r, end - 1);
    }
    return r->scanned;
}

static size_t head_feed(struct http_reader *r, const char *p, size_t n)
{
    size_t before = r->head.n, room = head_capacity_max(r) - before, used;

    if (n > room)
        n = room;
    head_reserve(r, n);
    buf_add(&r->head, p, n);
    used = head_scan(r);
    if (r->state == HTTP_READER_HEAD) {
        used = r->head.n;
        check_head_size(r);
        if (room == 0 && r->state == HTTP_READER_HEAD)
            reject(r, 431, "the request headers are too large");
        return used - before;
    }
    if (r->state == HTTP_READER_ERROR)
        return used > before ? used - before : n;
    r->head.n = used;
    r->head.p[used] = '\0';
    return used - before;
}

/* ---- Body ---- */

static void body_grow(struct http_reader *r, size_t more)
{
    size_t want = r->body.n + more, doubled = 2 * r->body.cap;
    size_t limit = r->chunked ? r->body_bytes_max : (size_t)r->content_length;

    if (want < r->body.cap)
        return;
    if (want < doubled)
        want = doubled;
    if (want < BODY_STEP)
        want = BODY_STEP;
    if (want > limit && limit >= r->body.n + more)
        want = limit;
    buf_reserve(&r->body, want - r->body.n);
}

static void body_consumed(struct http_reader *r, size_t n)
{
    r->body_left -= n;
    if (r->body_left == 0 && !r->chunked)
        r->state = HTTP_READER_DONE;
}

static size_t data_feed(struct http_reader *r, const char *p, size_t n)
{
    if (n > r->body_left)
        n = (size_t)r->body_left;
    body_grow(r, n);
    buf_add(&r->body, p, n);
    body_consumed(r, n);
    return n;
}

char *http_reader_space(struct http_reader *r, size_t *ret_n)
{
    size_t room;

    *ret_n = 0;
    if (r->state != HTTP_READER_BODY || r->chunked)
        return NULL;
    if (r->body.cap <= r->body.n + 1)
        body_grow(r, r->body_left < BODY_STEP ? (size_t)r->body_left : BODY_STEP);
    room = r->body.cap - r->body.n - 1; /* Leave room for the buffer's terminating NUL. */
    *ret_n = room < r->body_left ? room : (size_t)r->body_left;
    return r->body.p + r->body.n;
}

void http_reader_filled(struct http_reader *r, size_t n)
{
    assert(n <= r->body_left && r->body.n + n < r->body.cap);
    r->body.n += n;
    r->body.p[r->body.n] = '\0';
    body_consumed(r, n);
}

static void chunk_size_end(struct http_reader *r)
{
    r->chunk_digits = 0;
    if (r->body_left == 0)
        r->chunk_state = CHUNK_END_CR;
    else if (r->body_left > r->body_bytes_max - r->body.n)
        reject(r, 413, "the request body is too large");
    else
        r->chunk_state = CHUNK_DATA;
}

/* Parses one character of the chunk size line. Chunk extensions are rejected, because real clients
 * do not use them and they enable request smuggling. */
static void chunk_size_digit(struct http_reader *r, char c)
{
    int digit = hex_digit(c);

    if (c == '\r' && r->chunk_digits > 0)
        r->chunk_state = CHUNK_SIZE_LF;
    else if (digit < 0 || ++r->chunk_digits > CHUNK_DIGITS_MAX)
        reject(r, 400, "invalid chunk size");
    else
        r->body_left = r->body_left << 4 | (unsigned)digit;
}

static void expect_char(struct http_reader *r, char c, char want, enum chunk_state next)
{
    if (c != want)
        reject(r, 400, "malformed chunked encoding");
    else
        r->chunk_state = (int)next;
}

static size_t chunked_feed(struct http_reader *r, const char *p, size_t n)
{
    size_t i = 0;

    while (i < n && r->state == HTTP_READER_BODY) {
        switch ((enum chunk_state)r->chunk_state) {
        case CHUNK_SIZE:
            chunk_size_digit(r, p[i++]);
            break;
        case CHUNK_SIZE_LF:
            if (p[i++] == '\n')
                chunk_size_end(r);
            else
                reject(r, 400, "invalid chunk size");
            break;
        case CHUNK_DATA:
            i += data_feed(r, p + i, n - i);
            if (r->body_left == 0)
                r->chunk_state = CHUNK_DATA_CR;
            break;
        case CHUNK_DATA_CR:
            expect_char(r, p[i++], '\r', CHUNK_DATA_LF);
            break;
        case CHUNK_DATA_LF:
            expect_char(r, p[i++], '\n', CHUNK_SIZE);
            break;
        case CHUNK_END_CR:
            expect_char(r, p[i++], '\r', CHUNK_END_LF);
            break;
        case CHUNK_END_LF:
            if (p[i++] == '\n')
                r->state = HTTP_READER_DONE;
            else
                reject(r, 400, "malformed chunked encoding");
            break;
        }
    }
    return i;
}

size_t http_reader_feed(struct http_reader *r, const char *p, size_t n)
{
    if (n == 0)
        return 0;
    switch (r->state) {
    case HTTP_READER_HEAD:
        return head_feed(r, p, n);
    case HTTP_READER_BODY:
        return r->chunked ? chunked_feed(r, p, n) : data_feed(r, p, n);
    case HTTP_READER_DONE:
    case HTTP_READER_ERROR:
        break;
    }
    return 0;
}
