#include "common/cli/alerts/silence_common.h"

#include "common/base/text/time_text.h"
#include "common/cli/lib/amtool_list_helpers.h"
#include "common/cli/lib/human_output.h"
#include "common/cli/lib/local_zone.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/time_args.h"

static void add_matcher(struct buf *b, struct json_object *o)
{
    bool equal = am_flag_of(o, "isEqual", true), regex = am_flag_of(o, "isRegex", false);
    struct matcher m = {.op =
                            regex ? (equal ? MATCH_RE : MATCH_NRE) : (equal ? MATCH_EQ : MATCH_NE),
                        .name = am_text_of(o, "name"),
                        .value = am_text_of(o, "value")};

    matcher_add_text(b, &m);
}

/* Adds a cell with the matchers, formatted as a="b" c="d", or as {a="b",c="d"} in extended
 * output. */
static void add_matchers(struct tabbed *t, struct json_object *matchers, bool extended)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (extended)
        buf_add_char(&b, '{');
    for (size_t i = 0; i < am_length(matchers); i++) {
        if (i > 0)
            buf_add_char(&b, extended ? ',' : ' ');
        add_matcher(&b, json_object_array_get_idx(matchers, i));
    }
    if (extended)
        buf_add_char(&b, '}');
    tabbed_add(t, buf_str(&b), CLI_PLAIN);
}

static void add_row(const struct am *am, struct tabbed *t, struct json_object *s)
{
    bool extended = am->output == AM_EXTENDED;

    tabbed_add(t, am_text_of(s, "id"), CLI_PLAIN);
    add_matchers(t, json_find_nocase(s, "matchers"), extended);
    if (extended)
        list_add_date(am, t, s, "startsAt");
    list_add_date(am, t, s, "endsAt");
    if (extended)
        list_add_date(am, t, s, "updatedAt");
    tabbed_add(t, am_text_of(s, "createdBy"), CLI_PLAIN);
    tabbed_add(t, am_text_of(s, "comment"), CLI_PLAIN);
    tabbed_end(t, STR_EMPTY);
}

void silences_print(const struct am *am, struct json_object *silences)
{
    if (am->output == AM_JSON)
        list_print_json(silences);
    else
        list_print_table(am, silences, "endsAt",
                         am->output == AM_SIMPLE
                             ? "ID,Matchers,Ends At,Created By,Comment"
                             : "ID,Matchers,Starts At,Ends At,Updated At,Created By,Comment",
                         add_row);
}

void silences_print_scope(const struct am *am)
{
    struct cli_response node CLEARED_RESPONSE = {0};

    (void)fflush(stdout);
    /* amtool prints only the ID. */
    if (strcmp(cli_program(), "amtool") != 0 &&
        cli_http_get(&am->http, "/api/tocsin/v1/node", &node, NULL) == 0) {
        if (str_eq_c(am_text_of(node.json, "tier"), "global"))
            table_print_line(stderr, "Silenced on the global tier, which covers all sites.");
        else if (am_text_of(node.json, "other_sites").n > 0)
            table_print_line(stderr,
                             "Silenced at site " STR_FMT " and also at " STR_FMT
                             ", because their edges share one cluster.",
                             STR_ARG(am_text_of(node.json, "site")),
                             STR_ARG(am_text_of(node.json, "other_sites")));
        else if (am_text_of(node.json, "site").n > 0)
            table_print_line(stderr,
                             "Silenced only at site " STR_FMT ", so other sites can still page. "
                             "To silence at every site, add --all-sites.",
                             STR_ARG(am_text_of(node.json, "site")));
    }
}

/* A start time is local unless it names UTC or another zone's offset. */
static bool starts_in_local_zone(struct str text, struct go_time start)
{
    int64_t ms;

    return text.n == 0 || duration_parse(text, &ms, NULL) == 0 ||
           (!str_eq_c(start.zone, "UTC") &&
            start.offset_s == local_zone_offset_s(time_wall_ms(start)));
}

int silences_add_repeat_zone(const struct cli_args *a, struct go_time start,
                             struct labels *annotations, struct err *err)
{
    const char *zone;
    int64_t every_ms;

    if (labels_get(*annotations, STR("repeat_zone")).n > 0 ||
        duration_parse(labels_get(*annotations, STR("repeat_every")), &every_ms, NULL) < 0 ||
        every_ms % MS_PER_DAY != 0 || !starts_in_local_zone(str_from(cli_get(a, "start")), start))
        return 0;
    zone = local_zone_name();
    if (zone != NULL)
        *annotations = labels_with(cli_arena(), *annotations, STR("repeat_zone"), str_from(zone));
    else if (local_zone_has_clock_changes())
        return err_set(err, -EINVAL,
                       "cannot repeat the window in local time, because the name of this "
                       "machine's time zone is unknown; set TZ to a name such as Europe/Berlin");
    return 0;
}

const char *silences_postable(struct json_object *silence, const char *id)
{
    static const char *const keys[] = {"annotations", "comment",  "createdBy",
                                       "endsAt",      "matchers", "startsAt"};
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    if (id != NULL)
        json_put_str(&w, "id", str_from(id));
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        struct json_object *v = json_find_nocase(silence, keys[i]);

        if (v == NULL)
            continue;
        json_key(&w, keys[i]);
        am_put_json(&w, v);
    }
    json_close_object(&w);
    return buf_take(&b, cli_arena()).p;
}

int silences_post(const struct am *am, const char *body, struct arena *arena, struct str *ret_id,
                  struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};

    if (am_call(am, "POST", "/silences", body, &response, err) < 0)
        return response.status == 404 ? -ENOENT : -EIO;
    objects_warn(response.json, "warning");
    *ret_id = arena_str(arena, am_text_of(response.json, "silenceID"));
    if (ret_id->n == 0)
        return err_set(err, -EIO, "POST /silences: the response has no \"silenceID\" field");
    return 0;
}
