#include "common/cli/admin/isolated_daemon.h"

#include "common/base/text/search.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "common/io/tls/pki.h"

#include <crypt.h>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define USER "verify"
#define DOMAIN "aside.invalid"
#define NODE "aside"
#define START_MS (10 * MS_PER_MIN) /* Long because a large database takes a while to load. */
#define POLL_US 20000
#define LOG_BYTES_MAX MIB(16)
#define ARGS_MAX 20

/* Minimal configurations that notify no one. A global node requires a receiver with an integration,
 * but never uses it, because the node has no paging duty and all receiver networks are denied. */
static const char edge_config[] = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n";
static const char global_config[] =
    "retention: 87600h\n"
    "receivers: [{name: nobody, webhook_configs: [{url: 'http://127.0.0.1:9/'}]}]\n"
    "teams: [{name: root, escalation_policy: none, roles: {primary: nobody}}]\n"
    "escalation_policies: [{name: none, steps: [{notify: [{role: primary}], delay: 24h}]}]\n";

/* ---- Network isolation ---- */

static int enable_loopback(void)
{
    struct ifreq lo = {.ifr_name = "lo", .ifr_flags = IFF_UP | IFF_RUNNING};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), rc;

    if (fd < 0)
        return -errno;
    rc = ioctl(fd, SIOCSIFFLAGS, &lo) < 0 ? -errno : 0;
    close(fd);
    return rc;
}

/* Moves this process and its future children into a network namespace with only a loopback
 * interface. If the system does not allow that, isolation relies on the configuration alone. */
static int isolate_network(struct err *err)
{
    int rc;

    if (unshare(geteuid() == 0 ? CLONE_NEWNET : CLONE_NEWUSER | CLONE_NEWNET) < 0)
        return 0;
    rc = enable_loopback();
    return rc < 0 ? err_set(err, rc, "cannot enable the loopback interface for the test daemon: %s",
                            strerror(-rc))
                  : 0;
}

/* ---- Generated files and arguments ---- */

static int make_certificate(const char *directory, struct err *err)
{
    int64_t now_ms = clock_wall_ms();
    struct pki_validity term = {now_ms - PKI_BACKDATE_MS, now_ms + MS_PER_DAY};
    struct pki_request r = {.identity = {.kind = IDENTITY_GLOBAL, .node = NODE},
                            .term = {term.from_wall_ms, now_ms + MS_PER_H},
                            .out_prefix = cli_text("%s/node", directory)};
    struct pki_entry entry;
    int rc = pki_init(cli_text("%s/pki", directory), STR(DOMAIN), &term, term.until_wall_ms, now_ms,
                      false, err);

    if (rc == 0)
        rc = pki_issue(cli_text("%s/pki", directory), &r, &entry, err);
    if (rc == 0)
        free(entry.file);
    return rc;
}

/* Creates a user with a random password, because the API of a global node requires
 * authentication. */
static int make_login(const char *directory, struct cli_http *http, struct err *err)
{
    struct crypt_data data = {0};
    char salt[CRYPT_GENSALT_OUTPUT_SIZE];
    const char *hash = NULL;

    http->user = USER;
    http->password = cli_text("%016lx", entropy_seed());
    if (crypt_gensalt_rn("$2b$", 4, NULL, 0, salt, sizeof(salt)) != NULL)
        hash = crypt_r(http->password, salt, &data);
    if (hash == NULL || hash[0] == '*')
        return err_set(err, -EINVAL, "cannot create a bcrypt password hash for the test daemon");
    return file_write_atomic(cli_text("%s/web.yml", directory),
                             arena_fmt(cli_arena(), "basic_auth_users: {" USER ": \"%s\"}\n", hash),
                             0600, err);
}

static int make_files(const char *directory, bool global, struct cli_http *http, struct err *err)
{
    int rc = file_write_atomic(cli_text("%s/config.yml", directory),
                               str_from(global ? global_config : edge_config), 0600, err);

    if (rc == 0 && global)
        rc = make_certificate(directory, err);
    return rc == 0 && global ? make_login(directory, http, err) : rc;
}

static void make_args(const char *directory, const char *program, bool global,
                      const char *args[ARGS_MAX])
{
    size_t n = 0;

    args[n++] = program;
    args[n++] = cli_text("--config.file=%s/config.yml", directory);
    args[n++] = cli_text("--storage.path=%s/data", directory);
    args[n++] = "--web.listen-address=127.0.0.1:0";
    args[n++] = "--cluster.listen-address=";
    args[n++] = "--receivers.deny-networks=0.0.0.0/0,::/0";
    if (global) {
        args[n++] = "--federation.listen-address=127.0.0.1:0";
        args[n++] = "--federation.trust-domain=" DOMAIN;
        args[n++] = cli_text("--federation.cert-file=%s/node.pem", directory);
        args[n++] = cli_text("--federation.key-file=%s/node.key", directory);
        args[n++] = cli_text("--federation.ca-file=%s/pki/ca.pem", directory);
        args[n++] = cli_text("--web.config.file=%s/web.yml", directory);
    }
    args[n] = NULL;
}

/* ---- The daemon process ---- */

static _Noreturn void run(const char *log, const char *sibling_path, const char *const *args)
{
    int fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (fd >= 0 && dup2(fd, STDERR_FILENO) >= 0 && dup2(fd, STDOUT_FILENO) >= 0) {
        (void)execv(sibling_path, unconst(args));
        (void)execvp(args[0], unconst(args));
    }
    _exit(127);
}

/* Returns the path that `program` would have in the directory of the running executable. */
static const char *sibling_binary_path(const char *program)
{
    char self[1024];
    ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
    char *slash;

    self[n > 0 ? n : 0] = '\0';
    slash = strrchr(self, '/');
    if (slash == NULL)
        return program;
    *slash = '\0';
    return cli_text("%s/%s", self, program);
}

/* Returns the listen address from the daemon's log, or "" if it has not been logged yet. */
static struct str find_address(struct str log)
{
    static const struct str mark = STR_INIT("msg=\"Listening on\" address=");
    struct str rest = str_sub(log, str_find(log, mark) + mark.n, log.n);

    if (str_find_char(rest, '\n') == rest.n)
        return STR_EMPTY;
    return str_sub(rest, 0, str_find_char(str_sub(rest, 0, str_find_char(rest, '\n')), ' '));
}

/* Returns the log line that best explains why the daemon exited, which is the last error or else
 * the last line. */
static struct str last_error_line(struct str log)
{
    struct str rest = str_trim(log), line = STR_EMPTY, found = STR_EMPTY;

    while (str_split(&rest, '\n', &line)) {
        if (found.n == 0 || str_contains(line, STR("level=error")) ||
            !str_contains(found, STR("level=error")))
            found = line;
    }
    return found;
}

static int check_exited(struct sandbox *a, const char *program, struct str log, struct err *err)
{
    int status = 0;

    if (waitpid(a->pid, &status, WNOHANG) != a->pid)
        return 0;
    a->pid = 0;
    if (WIFEXITED(status) && WEXITSTATUS(status) == 127 && log.n == 0)
        return err_set(err, -ENOENT, "cannot find %s in the directory of tocsinctl or in PATH",
                       program);
    return err_set(err, -EIO, "%s failed to start with the data from the backup: " STR_FMT, program,
                   STR_ARG(last_error_line(log)));
}

static int wait_until_listening(struct sandbox *a, const char *program, const char *log,
                                struct err *err)
{
    int64_t deadline_ms = clock_mono_ms() + START_MS;
    struct buf text CLEARED = BUF_UP_TO(LOG_BYTES_MAX + 1);

    for (;;) {
        struct str address;
        int rc;

        buf_reset(&text);
        (void)!file_read(log, LOG_BYTES_MAX, &text, NULL); /* The log file may not exist yet. */
        address = find_address(buf_str(&text));
        if (address.n > 0) {
            a->http.url = arena_fmt(a->http.arena, "http://" STR_FMT, STR_ARG(address)).p;
            return 0;
        }
        rc = check_exited(a, program, buf_str(&text), err);
        if (rc < 0)
            return rc;
        if (clock_mono_ms() > deadline_ms)
            return err_set(err, -ETIMEDOUT, "timed out waiting for %s to start", program);
        (void)usleep(POLL_US);
    }
}

int sandbox_start(struct sandbox *ret, const char *program, const char *directory, struct err *err)
{
    bool global = strcmp(program, "tocsin-global") == 0;
    struct sandbox a = {
        .http = {.arena = cli_arena(), .proxy = "", .no_proxy = "*", .timeout_ms = MS_PER_MIN}};
    const char *args[ARGS_MAX], *log = cli_text("%s/log", directory),
                                *sibling_path = sibling_binary_path(program);
    int rc = make_files(directory, global, &a.http, err);

    if (rc == 0)
        rc = isolate_network(err);
    if (rc == 0) {
        make_args(directory, program, global, args);
        (void)fflush(NULL);
        a.pid = fork();
        if (a.pid == 0)
            run(log, sibling_path, args);
        rc = a.pid < 0
                 ? err_set(err, -errno, "cannot start the test daemon: fork: %s", strerror(errno))
                 : wait_until_listening(&a, program, log, err);
    }
    *ret = a;
    if (rc < 0)
        sandbox_stop(ret);
    return rc;
}

void sandbox_stop(struct sandbox *a)
{
    if (a->pid > 0) {
        (void)kill(a->pid, SIGKILL); /* No clean shutdown is needed because the data is a copy. */
        while (waitpid(a->pid, NULL, 0) < 0 && errno == EINTR)
            ;
    }
    a->pid = 0;
}

int sandbox_metric(const struct sandbox *a, const char *name, uint64_t *ret, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct str rest, line;
    size_t n = strlen(name);
    int rc = cli_http_call(&a->http, "GET", "/metrics", NULL, &response, err);

    if (rc == 0 && response.status != 200)
        rc = err_set(err, -EIO, "cannot read the test daemon's metrics: %s (status %ld)",
                     cli_response_error(&response), response.status);
    *ret = 0;
    rest = buf_str(&response.body);
    while (rc == 0 && str_split(&rest, '\n', &line)) {
        if (str_starts(line, str_from(name)) && line.n > n &&
            (line.p[n] == ' ' || line.p[n] == '{')) {
            /* The value follows the last space, as labels may contain spaces. */
            while (str_find_char(line, ' ') < line.n)
                line = str_sub(line, str_find_char(line, ' ') + 1, line.n);
            *ret += strtoull(line.p, NULL, 10); /* Parsing stops at the newline after the value. */
        }
    }
    return rc;
}
