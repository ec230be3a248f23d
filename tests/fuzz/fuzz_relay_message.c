/* Fuzzes the parsers of the relay between global nodes. An accepted message must also be accepted
 * after it has been written again. */
#include "tests/fuzz/fuzz.h"

#include "global/core/api/federation/relay_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct buf asked CLEARED = BUF_EMPTY, answered CLEARED = BUF_EMPTY;
    struct relay_request request;
    struct relay_response response;

    if (relay_request_read(fuzz_text(data, size), a, &request) == 0) {
        relay_request_write(&asked, &request);
        assert(relay_request_read(buf_str(&asked), a, &request) == 0);
    }
    if (relay_response_read(fuzz_text(data, size), a, &response) == 0) {
        relay_response_write(&answered, &response);
        assert(relay_response_read(buf_str(&answered), a, &response) == 0);
    }
    return 0;
}
