/* Fuzzes the readers of time zone files. The input is used in turn as a TZif file, as a POSIX TZ
 * rule, and as a zip archive with the member "Test/Zone". */
#include "tests/fuzz/fuzz.h"

#include "common/base/big_endian.h"
#include "common/base/text/tzif.h"
#include "common/io/sys/zoneinfo_zip.h"

#include <stdlib.h>

#define OFFSET_S_MAX (26 * 3600)

/* The extremes, the epoch, a leap day, and both sides of a new year and of the 32-bit limit. */
static const int64_t times_s[] = {INT64_MIN,  -1,         0,          1709208000, 1719792000,
                                  1735689599, 1735689600, 2147483647, 2147483648, INT64_MAX};

static void check_time(const struct tzif *z, int64_t epoch_s, struct arena *a)
{
    struct str abbreviation;
    int offset_s = tzif_at(z, epoch_s, &abbreviation);

    assert(abs(offset_s) <= OFFSET_S_MAX);
    assert(offset_s == tzif_offset_s(z, epoch_s));
    (void)arena_str(a, abbreviation); /* Reads every byte. */
}

static void check_zone(const struct tzif *z, struct str source, struct arena *a)
{
    for (size_t i = 0; i < ARRAY_SIZE(times_s); i++)
        check_time(z, times_s[i], a);
    /* Among these times are the file's own transitions. */
    for (size_t i = 0; i + 8 <= source.n && i < 256; i++)
        check_time(z, (int64_t)get_be(source.p + i, 8), a);
}

static void check_file(struct str file, struct arena *a)
{
    char *copy = xmalloc(file.n);
    struct tzif *z;
    int rc;

    /* The copy is freed before the zone is used, because a zone must not point into its file. */
    memcpy(copy, file.p, file.n);
    rc = tzif_parse((struct str){.p = copy, .n = file.n}, a, &z, NULL);
    free(copy);
    assert(rc == 0 || rc == -EBADMSG);
    if (rc == 0)
        check_zone(z, file, a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str text = fuzz_text(data, size), member;
    struct tzif *z;

    check_file(text, a);
    if (tzif_from_rule(text, a, &z, NULL) == 0)
        check_zone(z, text, a);
    if (zoneinfo_zip_find(text, STR("Test/Zone"), &member)) {
        assert(member.p >= text.p && member.p + member.n <= text.p + text.n);
        check_file(member, a);
    }
    return 0;
}
