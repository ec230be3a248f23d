/* Defines the backup and restore commands. Also implements "backup make", including the naming and
 * rotation of backups in a directory. */
#include "common/cli/admin/backup.h"

#include "common/base/arrays.h"
#include "common/cli/lib/temp_directory.h"
#include "common/io/store/store.h"
#include "common/io/sys/clock_and_entropy.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define KEEP_MAX 100000
#define BACKUP_SUFFIX ".tar"

/* Default data directories of the packaged daemons. */
static const char *const default_data_dirs[] = {"/var/lib/tocsin-edge", "/var/lib/tocsin-global"};

bool backup_file_exists(const char *directory, const char *name)
{
    return access(cli_text("%s/%s", directory, name), F_OK) == 0;
}

/* Returns --data, or else the only default data directory that contains a database. Prints an error
 * and returns NULL if none or both of them do. */
static const char *find_data(const struct cli_args *a)
{
    const char *given = cli_get(a, "data"), *found = NULL;

    if (given != NULL)
        return given;
    for (size_t i = 0; i < ARRAY_SIZE(default_data_dirs); i++) {
        if (!backup_file_exists(default_data_dirs[i], BACKUP_STORE))
            continue;
        if (found != NULL) {
            (void)cli_fail("found two data directories on this machine; choose one with --data %s "
                           "or --data %s",
                           found, default_data_dirs[i]);
            return NULL;
        }
        found = default_data_dirs[i];
    }
    if (found == NULL)
        (void)cli_fail("no data directory found in the default locations; set --data to the "
                       "daemon's --storage.path");
    return found;
}

/* ---- Multiple backups in one directory ---- */

/* Appends the file name prefix of this daemon's backups, such as "HOST_tocsin-edge_". The prefix
 * lets several daemons share one backup directory. */
static const char *series_of(const char *data)
{
    struct str directory = str_from(data), last;
    char host[256] = "";

    while (directory.n > 1 && directory.p[directory.n - 1] == '/')
        directory.n--;
    for (last = directory; str_find_char(last, '/') < last.n;)
        last = str_sub(last, str_find_char(last, '/') + 1, last.n);
    (void)gethostname(host, sizeof(host) - 1);
    return cli_text("%s_" STR_FMT "_", host, STR_ARG(last));
}

/* Appends a file name with the current UTC time, so that names sort chronologically. */
static const char *new_name(const char *series)
{
    time_t now = (time_t)(clock_wall_ms() / MS_PER_S);
    char text[32];
    struct tm tm;

    (void)gmtime_r(&now, &tm);
    (void)strftime(text, sizeof(text), "%Y%m%dT%H%M%SZ", &tm);
    return cli_text("%s%s" BACKUP_SUFFIX, series, text);
}

struct names {
    struct str *v;
    size_t n, cap;
};

static bool is_in_series(const char *name, const char *series, const char *suffix)
{
    struct str s = str_from(name);

    return s.n == strlen(series) + strlen("20260131T130000Z") + strlen(suffix) &&
           str_starts(s, str_from(series)) && str_ends(s, str_from(suffix));
}

/* Lists the names of a series that end with `suffix`, sorted from oldest to newest. */
static int list_series(const char *directory, const char *series, const char *suffix,
                       struct names *ret, struct err *err)
{
    const struct dirent *e;
    DIR *dir = opendir(directory);

    if (dir == NULL)
        return err_set(err, -errno, "%s: %s", directory, strerror(errno));
    while ((e = readdir(dir)) != NULL) {
        if (is_in_series(e->d_name, series, suffix))
            *ARENA_PUSH(cli_arena(), ret) = arena_str(cli_arena(), str_from(e->d_name));
    }
    (void)closedir(dir);
    if (ret->n > 0)
        qsort(ret->v, ret->n, sizeof(*ret->v), order_by_str);
    return 0;
}

static void remove_old(const char *directory, const char *series, size_t keep)
{
    struct names names = {0};
    struct err err;

    if (list_series(directory, series, BACKUP_SUFFIX, &names, &err) < 0)
        cli_warn("cannot delete old backups: %s", err.text);
    for (size_t i = 0; i + keep < names.n; i++) {
        const char *path = cli_text("%s/%s", directory, names.v[i].p);

        if (unlink(path) < 0)
            cli_warn("cannot delete the old backup %s: %s", path, strerror(errno));
    }
}

/* Removes the work directories of killed backups. A running backup has locked its own. */
static void remove_unfinished(const char *directory, const char *series)
{
    struct names names = {0};
    struct temp_directory work;
    struct err err;

    if (list_series(directory, series, BACKUP_SUFFIX BACKUP_WORK_SUFFIX, &names, &err) < 0)
        return;
    for (size_t i = 0; i < names.n; i++) {
        if (temp_directory_open(&work, cli_text("%s/%s", directory, names.v[i].p), &err) == 0)
            temp_directory_close(&work);
    }
}

static bool is_directory(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

int backup_find(const char *path, const char *data, const char **ret, struct err *err)
{
    const char *series = series_of(data);
    struct names names = {0};

    *ret = path;
    if (!is_directory(path))
        return access(path, R_OK) < 0 ? err_set(err, -errno, "%s: %s", path, strerror(errno)) : 0;
    if (list_series(path, series, BACKUP_SUFFIX, &names, err) < 0)
        return err->code;
    if (names.n == 0)
        return err_set(err, -ENOENT,
                       "%s contains no backup named %s*" BACKUP_SUFFIX
                       "; specify the backup file instead of the directory",
                       path, series);
    *ret = cli_text("%s/%s", path, names.v[names.n - 1].p);
    return 0;
}

/* Touches the marker file from which the daemon reports the time of its last backup. */
static void note_backup(const char *data)
{
    const char *path = cli_text("%s/" STORE_BACKUP_FILE, data);
    struct stat st;
    int fd;

    fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0 || futimens(fd, NULL) < 0)
        cli_warn("cannot update %s: %s; the daemon will not report this backup as its latest", path,
                 strerror(errno));
    else if (geteuid() == 0 && stat(data, &st) == 0 && fchown(fd, st.st_uid, st.st_gid) < 0)
        cli_warn("%s: %s", path, strerror(errno));
    if (fd >= 0)
        close(fd);
}

/* ---- Commands ---- */

static int run_make(const struct cli_args *a)
{
    const char *to = a->args[0], *keep_text = cli_get(a, "keep"), *data, *path;
    struct backup_manifest manifest;
    uint64_t keep = 0;
    struct err err;

    if (keep_text != NULL &&
        (!str_to_u64(str_from(keep_text), &keep) || keep == 0 || keep > KEEP_MAX))
        return cli_fail("invalid --keep \"%s\": expected a number from 1 to %d", keep_text,
                        KEEP_MAX);
    if (keep > 0 && !is_directory(to))
        return cli_fail("--keep requires a directory as the destination, but %s is not a directory",
                        to);
    data = find_data(a);
    if (data == NULL)
        return 1;
    if (is_directory(to))
        remove_unfinished(to, series_of(data));
    path = is_directory(to) ? cli_text("%s/%s", to, new_name(series_of(data))) : to;
    if (backup_make(data, path, cli_on(a, "history"), &manifest, &err) < 0)
        return cli_fail("%s", err.text);
    printf("%s: created a backup of %s (%llu database records)\n", path, manifest.program,
           (unsigned long long)manifest.rows);
    if (cli_on(a, "verify") && backup_verify(path, true) != 0)
        return 1; /* Keep the older backups if verification fails. */
    note_backup(data);
    if (keep > 0)
        remove_old(to, series_of(data), (size_t)keep);
    return 0;
}

static const struct cli_option make_options[] = {
    {.name = "data", .value = "DIR", .help = "Data directory of the daemon (its --storage.path)"},
    {.name = "keep",
     .value = "N",
     .help = "Keep only the N newest backups in the destination directory"},
    {.name = "verify", .help = "Verify the new backup, as \"backup verify\" does"},
    {.name = "history", .help = "Include the history database", .fallback = "true"},
};

static const struct cli_option restore_options[] = {
    {.name = "data",
     .value = "DIR",
     .help = "Data directory of the daemon (its --storage.path)",
     .required = true},
    {.name = "force", .help = "Replace an existing database and keep it in DIR/replaced-TIME"},
};

static const struct cli_option verify_options[] = {
    {.name = "start", .help = "Test the backup by starting an isolated daemon", .fallback = "true"},
};

static const struct cli_command commands[] = {
    {
        .name = "backup make",
        .args = "FILE",
        .summary = "Back up a daemon's data directory",
        .text = "Backs up the data directory of an edge or a global node. The daemon can be\n"
                "running or stopped. Run the command on the daemon's machine, as the daemon's\n"
                "user or as root. You can omit the word \"make\", unless FILE is a new file\n"
                "whose name looks like a command, such as \"list\".\n\n"
                "Without --data, the command uses /var/lib/tocsin-edge or\n"
                "/var/lib/tocsin-global, provided that only one of them contains a database.\n\n"
                "An existing FILE is replaced only after the new backup is complete. If FILE\n"
                "is a directory, the backup is created there with a timestamp in its name,\n"
                "and --keep deletes older backups of the same daemon. With --verify, older\n"
                "backups are deleted only if the new backup passes verification.\n\n"
                "A backup contains secret keys, so protect it like the data directory. Use\n"
                "--no-history to make the backup smaller.\n\n"
                "Example:\n"
                "  tocsinctl backup /var/backups/tocsin-edge --keep 48 --verify",
        .is_group_default = true,
        .creates_file = true,
        .sets = {CLI_SET(make_options)},
        .run = run_make,
    },
    {
        .name = "backup verify",
        .args = "FILE",
        .summary = "Verify that a backup is intact and usable",
        .text = "Checks the integrity of the backup file and of every database record in it.\n"
                "The command then starts a test daemon on a copy of the data and checks that\n"
                "the daemon loads all of it. The test daemon has no network access and sends\n"
                "no notifications.\n\n"
                "The backup is unpacked in TMPDIR if that variable is set, and otherwise next\n"
                "to FILE. Use --no-start on a machine where tocsin-edge or tocsin-global is\n"
                "not installed.\n\n"
                "Example:\n"
                "  tocsinctl backup verify edge-backup.tar",
        .sets = {CLI_SET(verify_options)},
        .run = cli_backup_verify,
    },
    {
        .name = "restore",
        .args = "FILE",
        .summary = "Restore a daemon's data directory from a backup",
        .text = "Restores a backup into a data directory. Stop the daemon first, and run the\n"
                "command as the daemon's user or as root. If FILE is a directory, the command\n"
                "uses the newest backup in it that was made of this host and data directory.\n\n"
                "When you start the daemon, it catches up on later changes from the other\n"
                "nodes, so pages are not repeated and acknowledgements are preserved. Changes\n"
                "that were made after the backup and never reached another node are lost.\n"
                "A readable history keeps its entries, including those of the audit log.\n\n"
                "Example:\n"
                "  tocsinctl restore /var/backups/tocsin-edge --data /var/lib/tocsin-edge --force",
        .sets = {CLI_SET(restore_options)},
        .run = cli_backup_restore,
    },
};

const struct cli_table cli_backup = {.commands = commands, .n = ARRAY_SIZE(commands)};
