#include "common/cli/init/scripts.h"

#include "common/base/ascii_and_encodings.h"

#define EDGE_CLUSTER_PORT 9094
#define GLOBAL_CLUSTER_PORT 9194
#define NEXT_FLAG " \\\n            "

/* Returns the text as one shell word, quoted only if necessary. */
static const char *shell_word(const struct plan *p, const char *text)
{
    struct buf b = BUF_EMPTY;
    bool plain = true;

    buf_add_char(&b, '\'');
    for (const char *c = text; *c != '\0'; c++) {
        plain &= ascii_is_alnum(*c) || strchr("/._-", *c) != NULL;
        buf_add_str(&b, *c == '\'' ? STR("'\\''") : (struct str){.p = c, .n = 1});
    }
    buf_add_char(&b, '\'');
    if (!plain)
        return buf_take(&b, p->arena).p;
    buf_clear(&b);
    return text;
}

static bool is_same_cluster(const struct plan_node *a, const struct plan_node *b)
{
    return a->site == NULL || b->site == NULL ? a->site == b->site : strcmp(a->site, b->site) == 0;
}

static void add_cluster_flags(struct buf *b, const struct plan *p, const struct plan_node *n,
                              const char *separator)
{
    const struct plan_node *peer;

    if ((n->site != NULL ? plan_site_size(p, n->site) : p->globals_n) == 1) {
        buf_add_fmt(b, "%s--cluster.listen-address=", separator);
        return;
    }
    if (n->site != NULL)
        buf_add_fmt(b, "%s--cluster.peer-name=%s", separator, n->name);
    for (size_t i = 0; (peer = plan_node_at(p, i)) != NULL; i++) {
        if (is_same_cluster(n, peer))
            buf_add_fmt(b, "%s--cluster.peer=%s:%d", separator, peer->host,
                        n->site != NULL ? EDGE_CLUSTER_PORT : GLOBAL_CLUSTER_PORT);
    }
}

/* Appends the node's flags, apart from its main configuration file and its data directory. */
static void add_flags(struct buf *b, const struct plan *p, const struct plan_node *n,
                      const char *separator)
{
    const char *etc = p->local ? "" : "/etc/tocsin/", *pki = p->local ? "../pki/" : etc;

    buf_add_fmt(b, "--web.external-url=%s", plan_web_url(p, n));
    if (p->local)
        buf_add_fmt(b, " --web.listen-address=%s:%u%s--config.auto-reload", n->host, n->web_port,
                    separator);
    if (n->site != NULL) {
        buf_add_fmt(b, "%s--federation.config=%sfederation.yml", separator, etc);
    } else {
        buf_add_fmt(b, "%s--web.config.file=%sweb.yml", separator, etc);
        if (p->local)
            buf_add_fmt(b, " --web.cors.origin=%s--federation.listen-address=%s:%u", separator,
                        n->host, p->federation_port);
        buf_add_fmt(b, "%s--federation.trust-domain=%s", separator, p->trust_domain);
        buf_add_fmt(b, "%s--federation.cert-file=%s%s.pem --federation.key-file=%s%s.key",
                    separator, pki, n->certificate, pki, n->certificate);
        buf_add_fmt(b, "%s--federation.ca-file=%sca.pem --federation.crl-file=%sca.crl", separator,
                    pki, pki);
    }
    add_cluster_flags(b, p, n, separator);
}

/* Appends the part that the start and stop scripts share. */
static void add_preamble(struct buf *b, const struct plan *p, const char *description)
{
    const struct plan_node *n;

    buf_add_fmt(b, "#!/bin/sh\n%sset -eu\ncd \"$(dirname \"$0\")\"\nall=\"%s", description,
                p->contact == CONTACT_LOG ? "page-log " : "");
    for (size_t i = 0; (n = plan_node_at(p, i)) != NULL; i++)
        buf_add_fmt(b, "%s%s", i > 0 ? " " : "", n->directory);
    buf_add_str(
        b, STR("\"\n"
               "[ $# -gt 0 ] || set -- $all\n"
               "for name in \"$@\"; do\n"
               "    case \" $all \" in\n"
               "    *\" $name \"*) ;;\n"
               "    *) echo \"Unknown process \\\"$name\\\". Choose from: $all\" >&2; exit 1 ;;\n"
               "    esac\n"
               "done\n"
               "\n"
               "# Also compares the working directory, because process IDs are reused.\n"
               "running() {\n"
               "    [ -s \"$1/pid\" ] && [ \"/proc/$(cat \"$1/pid\")/cwd\" -ef \"$1\" ]\n"
               "}\n"
               "\n"));
}

void init_start_script(struct buf *b, const struct plan *p, const char *binaries)
{
    const struct plan_node *n;

    add_preamble(
        b, p,
        "# Starts this setup in the background. To start only one process, give its name.\n"
        "# Each process writes to NAME/log, and each node keeps its database in "
        "NAME/data.\n");
    buf_add_fmt(
        b,
        "PATH=%s:$PATH\n"
        "\n"
        "failed() {\n"
        "    echo \"$1 failed to start. The last lines of its log are:\" >&2\n"
        "    tail -n 5 \"$1/log\" >&2\n"
        "    exit 1\n"
        "}\n"
        "\n"
        "start() { # start NAME URL COMMAND...\n"
        "    name=$1 url=$2\n"
        "    shift 2\n"
        "    if running \"$name\"; then\n"
        "        echo \"$name is already running at $url\"\n"
        "        return\n"
        "    fi\n"
        "    [ ! -e \"$name/log\" ] || mv \"$name/log\" \"$name/log.old\"\n"
        "    (cd \"$name\" && exec setsid \"$@\") </dev/null >>pages.log 2>\"$name/log\" &\n"
        "    echo $! >\"$name/pid\"\n"
        "    until grep -qs 'Listening on' \"$name/log\"; do\n"
        "        kill -0 $! 2>/dev/null || failed \"$name\"\n"
        "        sleep 0.1\n"
        "    done\n"
        "    echo \"Started $name at $url\"\n"
        "}\n"
        "\n"
        "for process in \"$@\"; do\n"
        "    case $process in\n",
        shell_word(p, binaries));
    if (p->contact == CONTACT_LOG)
        buf_add_fmt(b,
                    "    page-log)\n"
                    "        start page-log http://127.0.0.1:%u tocsinctl receivers listen "
                    "127.0.0.1:%u\n"
                    "        ;;\n",
                    p->log_port, p->log_port);
    for (size_t i = 0; (n = plan_node_at(p, i)) != NULL; i++) {
        buf_add_fmt(
            b, "    %s)\n        start %s %s %s --config.file=%s --storage.path=data" NEXT_FLAG,
            n->directory, n->directory, plan_web_url(p, n), plan_binary(n),
            n->site != NULL ? "alertmanager.yml" : "global.yml");
        add_flags(b, p, n, NEXT_FLAG);
        buf_add_str(b, STR("\n        ;;\n"));
    }
    buf_add_str(b, STR("    esac\n"
                       "done\n"
                       "for process in \"$@\"; do\n"
                       "    running \"$process\" || failed \"$process\"\n"
                       "done\n"));
}

void init_stop_script(struct buf *b, const struct plan *p)
{
    add_preamble(b, p, "# Stops this setup. To stop only one process, give its name.\n");
    buf_add_str(b, STR("for name in $(printf '%s\\n' \"$@\" | tac); do\n"
                       "    running \"$name\" || continue\n"
                       "    kill \"$(cat \"$name/pid\")\"\n"
                       "    while running \"$name\"; do sleep 0.1; done\n"
                       "    rm \"$name/pid\"\n"
                       "    echo \"Stopped $name\"\n"
                       "done\n"));
}

void init_install_script(struct buf *b, const struct plan *p, const struct plan_node *n)
{
    buf_add_fmt(
        b,
        "#!/bin/sh\n"
        "# Run this as root on %s. It copies the node's files to /etc/tocsin and sets its flags.\n"
        "# It changes nothing if that would replace an existing configuration.\n"
        "set -eu\n"
        "cd \"$(dirname \"$0\")\"\n"
        "binary=%s\n"
        "files=\"%s ca.pem ca.crl %s.pem %s.key\"\n"
        "args='ARGS=\"",
        n->host, plan_binary(n),
        n->site != NULL ? "alertmanager.yml federation.yml" : "global.yml web.yml cluster.key",
        n->certificate, n->certificate);
    add_flags(b, p, n, " \\\n    ");
    buf_add_str(
        b,
        STR("\"'\n"
            "etc=${DESTDIR:-}/etc/tocsin defaults=${DESTDIR:-}/etc/default/$binary\n"
            "\n"
            "fail() {\n"
            "    echo \"$1\" >&2\n"
            "    exit 1\n"
            "}\n"
            "\n"
            "[ -e \"$defaults\" ] || fail \"Install the $binary package first.\"\n"
            "grep -qx 'ARGS=\"\"' \"$defaults\" || fail \"$defaults already has flags in ARGS. "
            "Nothing was changed.\"\n"
            "for file in $files; do\n"
            "    [ ! -e \"$etc/$file\" ] || cmp -s \"$file\" \"$etc/$file\" || fail \"$etc/$file "
            "already exists. Nothing was changed.\"\n"
            "done\n"
            "# The files inherit the group tocsin from the directory.\n"
            "install -m 0640 -t \"$etc\" $files\n"
            "sed -i '/^ARGS=\"\"$/d' \"$defaults\"\n"
            "printf '%s\\n' \"$args\" >>\"$defaults\"\n"
            "echo \"Installed the configuration of $binary.\"\n"));
}

void init_push_script(struct buf *b, const struct plan *p)
{
    const struct plan_node *n;

    buf_add_str(b, STR("#!/bin/sh\n"
                       "# \"tocsinctl pki renew\" runs this script to copy a node's renewed files "
                       "to its host.\n"
                       "set -eu\n"
                       "node=${TOCSIN_SITE:+$TOCSIN_SITE/}$TOCSIN_NODE\n"
                       "case $node in\n"));
    for (size_t i = 0; (n = plan_node_at(p, i)) != NULL; i++)
        buf_add_fmt(b, "(%s%s%s) host=root@%s ;;\n", n->site != NULL ? n->site : "",
                    n->site != NULL ? "/" : "", n->name, n->host);
    buf_add_str(
        b, STR("(*) echo \"The host of $node is unknown. Add it to $0.\" >&2; exit 1 ;;\n"
               "esac\n"
               "# The files inherit the group tocsin from the directory.\n"
               "ssh -oBatchMode=yes \"$host\" 'mkdir -p /etc/tocsin/new'\n"
               "scp -Bq \"$TOCSIN_CERT\" \"$TOCSIN_KEY\" \"$TOCSIN_CA\" \"$TOCSIN_CRL\" "
               "\"$host:/etc/tocsin/new/\"\n"
               "ssh -oBatchMode=yes \"$host\" 'cd /etc/tocsin/new && chmod 0640 * && mv * ..'\n"));
}

void init_renewal_script(struct buf *b, const struct plan *p)
{
    buf_add_fmt(b,
                "#!/bin/sh\n"
                "# Run this as root to renew the nodes' certificates from this directory with a "
                "daily timer.\n"
                "set -eu\n"
                "cd \"$(dirname \"$0\")\"\n"
                "# The timer has no SSH agent, so first try one renewal without it.\n"
                "unset SSH_AUTH_SOCK\n"
                "./tocsinctl pki renew %s --push-command ./push\n"
                "settings=${DESTDIR:-}/etc/systemd/system/tocsin-pki-renew.service.d\n"
                "mkdir -p \"$settings\"\n"
                "cat >\"$settings/setup.conf\" <<END\n"
                "[Service]\n"
                "User=root\n"
                "WorkingDirectory=$PWD\n"
                "ReadWritePaths=\n"
                "ReadWritePaths=\"$PWD\"\n"
                "END\n"
                "systemctl daemon-reload\n"
                "systemctl start tocsin-pki-renew.service\n"
                "systemctl enable --now tocsin-pki-renew.timer\n",
                p->globals[0].name);
}

void init_wrapper_script(struct buf *b, const struct plan *p, const char *binaries)
{
    buf_add_fmt(
        b,
        "#!/bin/sh\n"
        "# Runs tocsinctl with the addresses and the login in config/tocsin/tocsinctl.yml.\n"
        "unset TOCSIN_GLOBAL_URL\n"
        "XDG_CONFIG_HOME=$(dirname \"$0\")/config exec %s/tocsinctl \"$@\"\n",
        shell_word(p, binaries));
}

static void add_install_steps(struct buf *b, const struct plan *p, const char *directory)
{
    const struct plan_node *n;

    buf_add_fmt(b,
                "Keep %s/pki on this machine, because it contains the key of your certificate "
                "authority.\n"
                "\n"
                "Install the packages on each host. Then copy, install and start each node:\n",
                directory);
    for (size_t i = 0; (n = plan_node_at(p, i)) != NULL; i++)
        buf_add_fmt(b,
                    "  scp -rp %s/%s root@%s: &&\n"
                    "    ssh root@%s '%s/install && rm -r %s && systemctl enable --now %s &&\n"
                    "      systemctl enable --now tocsin-backup@%s.timer && systemctl start "
                    "tocsin-backup@%s'\n",
                    directory, n->directory, n->host, n->host, n->directory, n->directory,
                    plan_binary(n), plan_binary(n), plan_binary(n));
    buf_add_fmt(b, "Schedule the renewal of the certificates, as root:\n  %s/schedule-renewal\n",
                directory);
}

void init_next_steps(struct buf *b, const struct plan *p, const char *directory)
{
    const char *dir = shell_word(p, directory);

    buf_add_fmt(b,
                "Created a setup with %zu global node%s and %zu edge%s in %s.\n"
                "Log in at %s as %s, with the password in %s/config/password.\n"
                "The certificates expire in 90 days; see \"tocsinctl pki renew --help\".\n",
                p->globals_n, p->globals_n == 1 ? "" : "s", p->edges_n, p->edges_n == 1 ? "" : "s",
                dir, plan_web_url(p, &p->globals[0]), p->user, dir);
    if (p->local)
        buf_add_fmt(b, "\nStart everything:\n  %s/start\n", dir);
    else
        add_install_steps(b, p, dir);
    buf_add_fmt(b,
                "Send a test page:\n"
                "  %s/tocsinctl alert add alertname=TestPage severity=critical\n",
                dir);
    if (p->contact == CONTACT_LOG)
        buf_add_fmt(b, "Read the page:\n  cat %s/pages.log\n", dir);
    if (p->contact == CONTACT_NTFY && p->local)
        buf_add_str(b, STR("The page's button and link do not work on a phone, because this setup "
                           "listens only on 127.0.0.1.\n"));
    buf_add_fmt(b,
                "Acknowledge it:\n"
                "  %s/tocsinctl incidents ack --yes alertname=TestPage\n"
                "\n"
                "To send real alerts, add the block in %s/prometheus.%s.yml to your Prometheus "
                "configuration,\nand copy %s/watchdog.rules.yml to the same directory.\n",
                dir, dir,
                p->hub == NULL && p->edges_n == plan_site_size(p, p->edges[0].site)
                    ? p->edges[0].site
                    : "SITE",
                dir);
}
