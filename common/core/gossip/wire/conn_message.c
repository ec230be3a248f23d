#include "common/core/gossip/wire/conn_message.h"

#include "common/core/gossip/wire/lzw.h"

#include <assert.h>
#include <errno.h>

/* Each parsing step returns one of these values or -EINVAL. */
enum { NEED_MORE = 0, STEP_DONE = 1 };

void conn_reader_init(struct conn_reader *r, bool from_dialer, struct str label)
{
    *r = (struct conn_reader){.label = label};
    buf_init(&r->in, CONN_BYTES_MAX);
    buf_init(&r->expanded, CONN_EXPANDED_MAX);
    if (!from_dialer)
        r->stage = CONN_AT_TYPE;
}

void conn_reader_clear(struct conn_reader *r)
{
    buf_clear(&r->in);
    buf_clear(&r->expanded);
}

static int reject(const char **why, const char *text)
{
    *why = text;
    return -EINVAL;
}

static struct str bytes_of(const struct conn_reader *r)
{
    return buf_str(r->is_expanded ? &r->expanded : &r->in);
}

/* Handles running out of input. The reader normally waits for more, but a decompressed message
 * cannot grow, so that case is an error. */
static int need_more_input(const struct conn_reader *r, const char **why)
{
    return r->is_expanded ? reject(why, "truncated message") : NEED_MORE;
}

/* Advances past the map that `m` read at r->at. If reading failed, either waits for more input or
 * returns an error. */
static int advance_past_map(struct conn_reader *r, const struct msgpack *m, const char **why)
{
    if (m->why == NULL) {
        r->at += m->at;
        return STEP_DONE;
    }
    if (!m->more)
        return reject(why, m->why);
    if (m->bytes.n > CONN_PIECE_MAX)
        return reject(why, "MessagePack map is too large");
    return need_more_input(r, why);
}

static struct msgpack reader_at(const struct conn_reader *r)
{
    struct str all = bytes_of(r);

    return msgpack_reader(str_sub(all, r->at, all.n));
}

static int read_label(struct conn_reader *r, const char **why)
{
    struct str found = STR_EMPTY;
    size_t n;

    if (r->in.n < 1)
        return NEED_MORE;
    if ((uint8_t)r->in.p[0] == WIRE_LABEL) {
        if (r->in.n < 2)
            return NEED_MORE;
        n = (uint8_t)r->in.p[1];
        if (r->in.n < 2 + n)
            return NEED_MORE;
        found = (struct str){.p = r->in.p + 2, .n = n};
        r->at = 2 + n;
    }
    if (!str_eq(found, r->label)) {
        r->foreign = true;
        return reject(why, "the cluster label does not match; check --cluster.label");
    }
    r->stage = CONN_AT_TYPE;
    return STEP_DONE;
}

static int expand(struct conn_reader *r, const char **why)
{
    struct msgpack m = reader_at(r), whole = m;
    struct wire_compress c;

    if (m.bytes.n > CONN_COMPRESSED_MAX + CONN_PIECE_MAX)
        return reject(why, "compressed message is too large");
    if (!msgpack_skip(&m) && m.more)
        return NEED_MORE;
    wire_read_compress(&whole, &c);
    if (whole.why != NULL)
        return reject(why, whole.why);
    if (c.algorithm != 0)
        return reject(why, "unknown compression algorithm");
    if (lzw_expand(c.bytes, &r->expanded, why) < 0)
        return -EINVAL;
    if (r->expanded.n == 0)
        return reject(why, "compressed message is empty");
    buf_clear(&r->in);
    r->is_expanded = true;
    r->at = 0;
    return STEP_DONE;
}

static int read_type(struct conn_reader *r, const char **why)
{
    struct str all = bytes_of(r);

    if (all.n <= r->at)
        return need_more_input(r, why);
    r->begin = r->at;
    switch ((uint8_t)all.p[r->at]) {
    case WIRE_COMPRESS:
        if (r->is_expanded)
            return reject(why, "nested compression is not allowed");
        r->at++;
        if (expand(r, why) == STEP_DONE)
            return STEP_DONE;
        r->at--;
        return *why == NULL ? NEED_MORE : -EINVAL;
    case WIRE_PUSH_PULL:
    case WIRE_USER:
    case WIRE_PING:
    case WIRE_ACK:
    case WIRE_ERR:
        r->at++;
        r->stage = CONN_AT_HEAD;
        r->head_read = true;
        return STEP_DONE;
    case WIRE_ENCRYPT:
        return reject(why, "the peer uses memberlist encryption, which is not supported");
    default:
        return reject(why, "unknown or unexpected message type");
    }
}

static int read_head(struct conn_reader *r, const char **why)
{
    uint8_t type = (uint8_t)bytes_of(r).p[r->begin];
    struct msgpack m = reader_at(r);
    struct wire_push_pull state = {0};
    struct wire_user_head user = {0};
    int step;

    if (type == WIRE_PUSH_PULL)
        wire_read_push_pull(&m, &state);
    else if (type == WIRE_USER)
        wire_read_user_head(&m, &user);
    else
        (void)msgpack_skip(&m);
    step = advance_past_map(r, &m, why);
    if (step != STEP_DONE)
        return step;
    if (state.nodes > CONN_NODES_MAX)
        return reject(why, "too many node records");
    if (state.user_state > CONN_USER_STATE_MAX)
        return reject(why, "state payload is too large");
    if (user.size > CONN_USER_MESSAGE_MAX)
        return reject(why, "message payload is too large");
    r->records = state.nodes;
    r->rest = type == WIRE_USER ? user.size : state.user_state;
    r->stage = CONN_AT_RECORDS;
    return STEP_DONE;
}

static int read_records(struct conn_reader *r, const char **why)
{
    for (; r->records > 0; r->records--) {
        struct msgpack m = reader_at(r);
        int step;

        (void)msgpack_skip(&m);
        step = advance_past_map(r, &m, why);
        if (step != STEP_DONE)
            return step;
    }
    r->stage = CONN_AT_REST;
    return STEP_DONE;
}

static int read_rest(struct conn_reader *r, const char **why)
{
    if (bytes_of(r).n - r->at < r->rest)
        return need_more_input(r, why);
    r->stage = CONN_COMPLETE;
    return STEP_DONE;
}

int conn_reader_add(struct conn_reader *r, struct str bytes, const char **why)
{
    static int (*const steps[])(struct conn_reader *, const char **) = {
        [CONN_AT_LABEL] = read_label,     [CONN_AT_TYPE] = read_type, [CONN_AT_HEAD] = read_head,
        [CONN_AT_RECORDS] = read_records, [CONN_AT_REST] = read_rest,
    };

    *why = NULL;
    if (r->stage == CONN_COMPLETE)
        return 1;
    buf_add_str(&r->in, bytes);
    if (r->in.overflow)
        return reject(why, "message is too large");
    while (r->stage != CONN_COMPLETE) {
        int step = steps[r->stage](r, why);

        if (step != STEP_DONE)
            return step;
    }
    return 1;
}

int conn_reader_message(const struct conn_reader *r, struct arena *a, struct conn_message *ret,
                        const char **why)
{
    struct str all = bytes_of(r);
    struct msgpack m;

    assert(r->stage == CONN_COMPLETE);
    *ret = (struct conn_message){.type = (uint8_t)all.p[r->begin]};
    all = str_sub(all, r->begin, r->at + r->rest);
    if (ret->type != WIRE_PUSH_PULL && ret->type != WIRE_USER)
        return wire_read(all, &ret->small, why);
    ret->user = str_sub(all, all.n - r->rest, all.n);
    if (ret->type == WIRE_USER)
        return 0;
    m = msgpack_reader(str_sub(all, 1, all.n));
    wire_read_push_pull(&m, &ret->head);
    ret->records = ARENA_ARRAY(a, struct wire_record, ret->head.nodes);
    for (uint32_t i = 0; i < ret->head.nodes && m.why == NULL; i++) {
        m.skipped = 0; /* The limit on skipped elements applies to each record separately. */
        wire_read_record(&m, &ret->records[i]);
    }
    return m.why == NULL ? 0 : reject(why, m.why);
}

void conn_add_label(struct buf *b, struct str label)
{
    assert(label.n <= WIRE_LABEL_MAX);
    if (label.n == 0)
        return;
    buf_add_char(b, (char)WIRE_LABEL);
    buf_add_char(b, (char)label.n);
    buf_add_str(b, label);
}

void conn_add_push_pull(struct buf *b, const struct wire_push_pull *head,
                        const struct wire_record *records)
{
    buf_add_char(b, (char)WIRE_PUSH_PULL);
    wire_add_push_pull(b, head);
    for (uint32_t i = 0; i < head->nodes; i++)
        wire_add_record(b, &records[i]);
}

void conn_add_user(struct buf *b, struct str message)
{
    struct wire_user_head head = {.size = (uint32_t)message.n};

    assert(message.n <= UINT32_MAX);
    buf_add_char(b, (char)WIRE_USER);
    wire_add_user_head(b, &head);
    buf_add_str(b, message);
}
