#include "common/cli/history/period_args.h"

#include "common/cli/lib/http_client.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"

int period_add_params(const struct cli_args *a, struct buf *path, struct err *err)
{
    static const char *const times[] = {"since", "until"};

    for (size_t n = 0; n < ARRAY_SIZE(times); n++) {
        struct time_context context = {.flag = times[n],
                                       .zone = cli_get_given(a, "time-zone"),
                                       .past = true,
                                       .now_wall_ms = clock_wall_ms()};
        struct go_time t;

        if (cli_get_given(a, times[n]) == NULL)
            continue;
        if (time_arg(&context, str_from(cli_get_given(a, times[n])), &t, err) < 0)
            return err_wrap(err, "--%s", times[n]);
        buf_add_fmt(path, "&%s=%s", times[n], cli_timestamp(time_wall_ms(t)));
    }
    cli_path_add_param(path, "time_zone", cli_get_given(a, "time-zone"));
    return 0;
}
