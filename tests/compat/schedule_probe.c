/* Prints who is on call in each schedule during [FROM, TO), for test_schedules.py. All times are in
 * minutes since the Unix epoch.
 *
 *     schedule_probe GLOBAL.YML OVERRIDES FROM TO
 *
 * The output has one line "SCHEDULE FROM UNTIL USER" per shift, where USER is "-" if no user is on
 * call, and a list separated by commas if several are. In an intended gap, USER is "intended". Each
 * line of the OVERRIDES file has the form "FROM TO USER INSTEAD SWAP". INSTEAD is the user to
 * replace, or "-" for any user, and SWAP is 1 or 0. */
#include "common/io/sys/files.h"
#include "common/io/sys/zoneinfo.h"
#include "global/core/config/config.h"
#include "global/core/config/schedule.h"

#include <assert.h>
#include <stdlib.h>

#define OVERRIDES_MAX 1000

static struct global_config *read_config(const char *path, struct zoneinfo *zones)
{
    struct global_config *c = NULL;
    struct config_report report;
    struct buf text CLEARED = BUF_EMPTY;
    struct buf errors CLEARED = BUF_EMPTY;

    config_report_init(&report, str_from(path));
    if (file_read(path, YAML_BYTES_MAX, &text, NULL) < 0 ||
        global_config_parse(buf_str(&text), MATCHER_FALLBACK, &c, &report) < 0 ||
        global_config_check_zones(c, &report, zoneinfo_known, zones) < 0) {
        config_report_add_errors(&errors, &report);
        (void)fwrite(errors.p, 1, errors.n, stderr);
        exit(2);
    }
    config_report_clear(&report);
    return c;
}

static int64_t parse_integer(const char *text)
{
    int64_t n;

    if (!str_to_i64(str_from(text), &n))
        abort();
    return n;
}

static struct schedule_overrides read_overrides(const char *path, const struct global_config *c)
{
    static struct schedule_override v[OVERRIDES_MAX];
    struct schedule_overrides ret = {.v = v};
    FILE *f = fopen(path, "r");
    char from[32], to[32], user[64], instead[64], swap[32];

    assert(f != NULL);
    while (fscanf(f, "%31s %31s %63s %63s %31s", from, to, user, instead, swap) == 5) {
        assert(ret.n < OVERRIDES_MAX);
        v[ret.n++] = (struct schedule_override){
            .person = global_config_find_user(c, str_from(user)),
            .instead_of = global_config_find_user(c, str_from(instead)),
            .swap = parse_integer(swap) != 0,
            .starts_wall_ms = parse_integer(from) * MS_PER_MIN,
            .ends_wall_ms = parse_integer(to) * MS_PER_MIN,
        };
    }
    (void)fclose(f);
    return ret;
}

static void print_shifts(const struct schedule *s, struct schedule_overrides o, int64_t from,
                         int64_t to, struct interval_zones zones)
{
    while (from < to) {
        struct shift shift = schedule_at(s, o, from * MS_PER_MIN, zones);
        int64_t until = min_i64(shift.until_wall_ms / MS_PER_MIN, to);

        assert(shift.until_wall_ms % MS_PER_MIN == 0 || shift.until_wall_ms == INT64_MAX);
        assert(until > from);
        (void)printf(STR_FMT " %lld %lld ", STR_ARG(s->name), (long long)from, (long long)until);
        for (size_t i = 0; i < shift.people.n; i++)
            (void)printf("%s" STR_FMT, i > 0 ? "," : "", STR_ARG(shift.people.v[i]->user.name));
        (void)puts(shift.people.n > 0 ? "" : shift.intended_gap ? "intended" : "-");
        from = until;
    }
}

int main(int argc, char **argv)
{
    struct zoneinfo *zones = zoneinfo_new(NULL);
    struct global_config *c;
    struct schedule_overrides o;

    assert(argc == 5);
    c = read_config(argv[1], zones);
    o = read_overrides(argv[2], c);
    for (size_t i = 0; i < c->schedules_n; i++)
        print_shifts(&c->schedules[i], o, strtoll(argv[3], NULL, 10), strtoll(argv[4], NULL, 10),
                     (struct interval_zones){.offset_s = zoneinfo_offset_s, .arg = zones});
    global_config_unref(c);
    zoneinfo_free(zones);
    return 0;
}
