/* Fuzzes what a node receives in Slack's Socket Mode. The input is used as one message, as the
 * response to the handshake, and as the frames after a valid handshake. */
#include "tests/fuzz/fuzz.h"

#include "common/base/json/json.h"
#include "common/io/websocket/websocket_codec.h"
#include "global/core/api/webhooks/chat_payloads.h"

/* The example in RFC 6455 §1.3. */
#define NONCE "the sample nonce"
#define HANDSHAKE \
    "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: " \
    "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n"

static void check_message(struct str text)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct slack_message m;

    if (slack_message_parse(text, a, &m) && m.press.data.n > 0) {
        assert(m.type == SLACK_INTERACTIVE && m.envelope_id.n > 0 && m.press.user_id.n > 0);
        assert(json_check_text(slack_answer_body(m.press.message, m.press.data, a), NULL) == 0);
    }
    assert(m.envelope_id.n <= SLACK_ENVELOPE_ID_MAX);
}

static void on_text(struct str text, void *arg)
{
    assert(text.n <= WEBSOCKET_MESSAGE_BYTES_MAX);
    check_message(text);
    websocket_codec_send(*(struct websocket_codec **)arg, STR("{}"));
}

static void feed(struct str handshake, struct str bytes, size_t chunk)
{
    struct websocket_codec *c = NULL;
    struct websocket_codec_options o = {.authority = STR("example.org"),
                                        .target = STR("/"),
                                        .user_agent = "test",
                                        .on_text = on_text,
                                        .arg = &c};
    struct err err;
    int r;

    memcpy(o.nonce, NONCE, sizeof(o.nonce));
    c = websocket_codec_new(&o);
    r = websocket_codec_receive(c, handshake, &err);
    assert(r == 0 && websocket_codec_is_open(c) == (handshake.n > 0));
    for (size_t at = 0; at < bytes.n && r == 0; at += chunk) {
        r = websocket_codec_receive(c, str_sub(bytes, at, at + chunk), &err);
        assert(r < 0 || websocket_codec_output(c).n <= WEBSOCKET_UNSENT_BYTES_MAX);
    }
    websocket_codec_close(c);
    websocket_codec_free(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str input = {(const char *)data, size};

    check_message(input);
    feed(STR_EMPTY, input, 7);
    feed(STR(HANDSHAKE), input, 1);
    feed(STR(HANDSHAKE), input, KIB(1));
    return 0;
}
