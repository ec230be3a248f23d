/* Tests the status notifications sent to systemd. */
#include "common/io/sys/systemd.h"

#include "common/base/buf.h"
#include "tests/lib/temp_dir.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* If systemd is busy and its socket queue is full, notifications must be delivered later. Losing
 * READY=1 would make systemd stop the service. */
static void notifications_are_delivered_after_a_full_queue_drains(void **state UNUSED)
{
    static const char *const messages[] = {"READY=1", "RELOADING=1", "READY=1"};
    int manager = socket(AF_UNIX, SOCK_DGRAM, 0), other = socket(AF_UNIX, SOCK_DGRAM, 0);
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    char *dir = temp_dir_new(), *path = temp_dir_file(dir, "notify"), text[64];
    size_t filled = 0;

    (void)snprintf(at.sun_path, sizeof(at.sun_path), "%s", path);
    assert_int_equal(bind(manager, (struct sockaddr *)&at, sizeof(at)), 0);
    assert_int_equal(setenv("NOTIFY_SOCKET", path, 1), 0);
    while (sendto(other, "x", 1, MSG_DONTWAIT, (struct sockaddr *)&at, sizeof(at)) == 1)
        filled++;
    assert_int_equal(errno, EAGAIN);
    for (size_t i = 0; i < ARRAY_SIZE(messages); i++)
        service_notify(messages[i]);
    for (size_t i = 0; i < filled + ARRAY_SIZE(messages); i++) {
        ssize_t n = recv(manager, text, sizeof(text), 0);

        assert_true(n > 0);
        assert_str_eq(((struct str){.p = text, .n = (size_t)n}),
                      i < filled ? "x" : messages[i - filled]);
    }
    (void)unsetenv("NOTIFY_SOCKET");
    close(manager);
    close(other);
    free(path);
    temp_dir_remove(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notifications_are_delivered_after_a_full_queue_drains)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
