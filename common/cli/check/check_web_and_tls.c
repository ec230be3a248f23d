#include "common/cli/check/check_web_and_tls.h"

#include "common/cli/check/check_access.h"
#include "common/cli/lib/command_framework.h"
#include "common/io/cluster/transport_tls.h"
#include "common/io/server/web_config.h"
#include "common/io/server/web_config_parse.h"

static struct str directory_of(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL ? STR(".") : (struct str){.p = path, .n = (size_t)(slash - path)};
}

static void check_certificates(const struct tls_server_options *o, struct config_report *report)
{
    struct tls_server *tls = NULL;
    struct err err;

    if (tls_server_new(NULL, o, &tls, &err) < 0)
        error_list_add_note(&report->warnings, 1,
                            "cannot load the certificates on this machine: %s", err.text);
    tls_server_free(tls);
}

bool check_web(const char *path, struct str text, struct config_report *report)
{
    struct web_file file;
    bool logins = false;

    if (web_config_check(text, &logins, &report->errors) == 0 &&
        web_file_parse(text, directory_of(path), cli_arena(), &file, &report->errors) == 0) {
        if (file.has_tls)
            check_certificates(&file.tls, report);
        check_edge_access(&file, &report->warnings);
    }
    return logins;
}

void check_cluster_tls(const char *path, struct str text, struct config_report *report)
{
    struct tls_server_options server = {0};

    if (transport_tls_parse(text, directory_of(path), cli_arena(), &server, &report->errors) == 0)
        check_certificates(&server, report);
}
