/* Fuzzes the standby record. A global node must accept every record that an edge accepts, and an
 * edge must be able to read the step back from a record that it has written. */
#include "tests/fuzz/fuzz.h"

#include "common/base/json/json_fields.h"
#include "common/core/escalation/standby_record.h"

static const struct now now = {.wall_ms = INT64_C(1800000000000)};

static void check_round_trip(const struct standby_record *r, struct str title)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct standby_record again;
    const struct json_view *o = NULL;
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    standby_record_write(&w, r, title);
    assert(json_view_parse_object(json_end(&w), scratch, &o, NULL) == 0);
    if (r->steps > 0) { /* Otherwise the record may need its notes to be valid. */
        assert(standby_record_read(o, STANDBY_READER_EDGE, now, &again, NULL, NULL) == 0);
        assert(strcmp(again.id, r->id) == 0 && again.next_ms == r->next_ms);
        assert(standby_step_cmp(&again, again.step_wall_ms, r, r->step_wall_ms) == 0);
    }
    buf_clear(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *pages = NULL;
    struct standby_record r;
    struct err err = {0};
    struct str title;
    bool global_accepts;

    if (json_view_parse_object(fuzz_text(data, size), scratch, &o, NULL) < 0)
        return 0;
    global_accepts = standby_record_read(o, STANDBY_READER_GLOBAL, now, &r, NULL, &err) == 0;
    assert(global_accepts || err.text[0] != '\0');
    if (standby_record_read(o, STANDBY_READER_EDGE, now, &r, &title, NULL) == 0) {
        assert(global_accepts);
        check_round_trip(&r, title);
    }
    if (JSON_GET(o, NULL, INTO_ARRAY("pages", &pages)) == 0) {
        JSON_VIEW_EACH (pages, it) {
            struct standby_sent_page p;

            assert(!standby_sent_page_read(it, &p) || p.id[0] != '\0');
        }
    }
    return 0;
}
