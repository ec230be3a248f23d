/* Fuzzes the parsers for button presses from Slack and Telegram, and for Pushover's receipts. The
 * answer to any accepted press must be valid JSON. */
#include "tests/fuzz/fuzz.h"

#include "common/base/json/json.h"
#include "common/core/integrations/buttons.h"
#include "common/core/integrations/services/pushover.h"
#include "global/core/api/webhooks/chat_payloads.h"

static void check_press(const struct chat_press *press, struct str answer)
{
    enum button_action action;
    struct str token;

    assert(json_check_text(answer, NULL) == 0);
    if (button_data_parse(press->data, &action, &token))
        assert(action < BUTTON_ACTIONS && token.n < BUTTON_DATA_MAX && press->user_id.n > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str body = {(const char *)data, size};
    struct pushover_receipt receipt;
    struct chat_press press;

    if (slack_press_parse(body, a, &press))
        check_press(&press, slack_answer_body(press.message, press.data, a));
    if (telegram_press_parse(body, a, &press))
        check_press(&press, telegram_answer_body(press.reply_to, press.data, true, a));
    if (pushover_receipt_parse(body, a, &receipt))
        assert(receipt.acknowledged_wall_ms >= 0);
    return 0;
}
