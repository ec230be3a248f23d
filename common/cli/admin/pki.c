/* Implements "tocsinctl pki", a private CA for installations that do not have one. The certificate
 * handling itself is in common/io/tls/pki.h. */
#include "common/io/tls/pki.h"
#include "common/cli/admin/pki_renew.h"
#include "common/cli/lib/command_framework.h"
#include "common/cli/lib/table.h"
#include "common/cli/lib/time_args.h"
#include "common/io/sys/clock_and_entropy.h"

#include <errno.h>
#include <stdio.h>

#define USER_DAYS 365
#define DAYS_MAX 36500
#define SANS_MAX 64

static int get_days(const struct cli_args *a, const char *option, int64_t fallback, int64_t *ret_ms,
                    struct err *err)
{
    const char *text = cli_get(a, option);
    uint64_t days = (uint64_t)fallback;

    if (text != NULL && (!str_to_u64(str_from(text), &days) || days == 0 || days > DAYS_MAX))
        return err_set(err, -EINVAL, "invalid --%s \"%s\": expected a number of days from 1 to %d",
                       option, text, DAYS_MAX);
    *ret_ms = (int64_t)days * MS_PER_DAY;
    return 0;
}

static int get_time(const struct cli_args *a, const char *option, int64_t *ret, struct err *err)
{
    const char *text = cli_get(a, option);

    if (text == NULL)
        return 0;
    return time_arg_utc(str_from(text), ret, err) < 0 ? err_wrap(err, "--%s", option) : 0;
}

/* Computes the validity period from --not-before and --not-after. By default it starts slightly in
 * the past and ends in --days days. */
static int get_validity(const struct cli_args *a, int64_t days, struct pki_validity *ret,
                        struct err *err)
{
    int64_t length_ms = 0;

    if (get_days(a, "days", days, &length_ms, err) < 0)
        return err->code;
    *ret = (struct pki_validity){clock_wall_ms() - PKI_BACKDATE_MS, clock_wall_ms() + length_ms};
    if (get_time(a, "not-before", &ret->from_wall_ms, err) < 0)
        return err->code;
    return get_time(a, "not-after", &ret->until_wall_ms, err);
}

static const char *get_dir(const struct cli_args *a)
{
    const char *dir = cli_get(a, "dir");

    return dir != NULL ? dir : "pki";
}

static int get_crl_until(const struct cli_args *a, int64_t *ret, struct err *err)
{
    int64_t length_ms = 0;
    int rc = get_days(a, "crl-days", PKI_CRL_DAYS, &length_ms, err);

    if (rc == 0)
        *ret = clock_wall_ms() + length_ms;
    return rc;
}

static int run_init(const struct cli_args *a)
{
    const char *domain = cli_get(a, "trust-domain");
    struct pki_validity term;
    int64_t crl_until = 0;
    struct err err;

    if (domain == NULL)
        domain = "example.org";
    if (get_validity(a, PKI_CA_DAYS, &term, &err) < 0 || get_crl_until(a, &crl_until, &err) < 0 ||
        pki_init(get_dir(a), str_from(domain), &term, crl_until, clock_wall_ms(),
                 cli_on(a, "force"), &err) < 0)
        return cli_fail("%s", err.text);
    printf(
        "%s/ca.pem  CA certificate for %s; copy it to every edge and global node\n"
        "%s/ca.crl  revocation list; copy it to every node now and after each revocation\n"
        "%s/ca.key  CA private key; do not copy it to any node, and keep it offline if possible\n",
        get_dir(a), domain, get_dir(a), get_dir(a));
    return 0;
}

static int set_name(char *to, struct str name, const char *what, struct err *err)
{
    if (!identity_name_valid(name))
        return err_set(err, -EINVAL,
                       "invalid %s \"" STR_FMT
                       "\": must be 1 to %d lowercase letters, digits or hyphens",
                       what, STR_ARG(name), IDENTITY_NAME_MAX);
    memcpy(to, name.p, name.n);
    to[name.n] = '\0';
    return 0;
}

static int issue(const struct cli_args *a, struct pki_request *r, int64_t days)
{
    struct pki_entry entry;
    struct err err;

    r->out_prefix = cli_get(a, "out");
    if (get_validity(a, days, &r->term, &err) < 0 || pki_issue(get_dir(a), r, &entry, &err) < 0)
        return cli_fail("%s", err.text);
    printf("%s  certificate %s, expires %s\n", entry.file, entry.serial,
           cli_timestamp(entry.term.until_wall_ms));
    printf("%.*s.key  private key\n", (int)(strlen(entry.file) - strlen(".pem")), entry.file);
    free(entry.file);
    return 0;
}

static int run_issue_site(const struct cli_args *a)
{
    struct pki_request r = {.identity = {.kind = IDENTITY_EDGE}};
    struct str node = str_from(a->args[0]), site;
    const char *group = cli_get(a, "group");
    struct err err;

    if (!str_split(&node, '/', &site) || node.p == NULL)
        return cli_fail("invalid argument \"%s\": expected SITE/NODE, such as fra1/edge-1",
                        a->args[0]);
    if (set_name(r.identity.site, site, "site", &err) < 0 ||
        set_name(r.identity.node, node, "node", &err) < 0 ||
        set_name(r.identity.group, str_from(group != NULL ? group : IDENTITY_GROUP_DEFAULT),
                 "group", &err) < 0)
        return cli_fail("%s", err.text);
    return issue(a, &r, PKI_NODE_DAYS);
}

static int run_issue_global(const struct cli_args *a)
{
    struct pki_request r = {.identity = {.kind = IDENTITY_GLOBAL}};
    struct err err;

    if (set_name(r.identity.node, str_from(a->args[0]), "node", &err) < 0)
        return cli_fail("%s", err.text);
    r.dns = cli_get_all(a, "dns", &r.dns_n);
    r.ip = cli_get_all(a, "ip", &r.ip_n);
    if (r.dns_n > SANS_MAX || r.ip_n > SANS_MAX)
        return cli_fail("too many values (maximum %d) for --%s", SANS_MAX,
                        r.dns_n > SANS_MAX ? "dns" : "ip");
    return issue(a, &r, PKI_NODE_DAYS);
}

static int run_issue_user(const struct cli_args *a)
{
    struct pki_request r = {.identity = {.kind = IDENTITY_USER}};
    struct err err;

    if (set_name(r.identity.node, str_from(a->args[0]), "name", &err) < 0)
        return cli_fail("%s", err.text);
    return issue(a, &r, USER_DAYS);
}

static int run_revoke(const struct cli_args *a)
{
    int64_t crl_until = 0;
    struct err err;
    size_t n;

    if (get_crl_until(a, &crl_until, &err) < 0 ||
        pki_revoke(get_dir(a), str_from(a->args[0]), clock_wall_ms(), crl_until, &n, &err) < 0)
        return cli_fail("%s", err.text);
    printf("revoked %zu certificate%s; copy %s/ca.crl to every edge and global node\n", n,
           n == 1 ? "" : "s", get_dir(a));
    return 0;
}

static int run_crl(const struct cli_args *a)
{
    int64_t crl_until = 0;
    struct err err;

    if (get_crl_until(a, &crl_until, &err) < 0 ||
        pki_crl(get_dir(a), clock_wall_ms(), crl_until, &err) < 0)
        return cli_fail("%s", err.text);
    printf("%s/ca.crl  revocation list renewed; copy it to every edge and global node\n",
           get_dir(a));
    return 0;
}

static const char *state_of(const struct pki_entry *e, int64_t now)
{
    if (e->revoked)
        return "revoked";
    if (e->term.until_wall_ms < now)
        return "expired";
    return e->term.from_wall_ms > now ? "not yet valid" : "valid";
}

static int run_list(const struct cli_args *a)
{
    static const char *const columns[] = {"SERIAL", "STATE", "NAME", "EXPIRES", "FILE"};
    int64_t now = clock_wall_ms();
    struct pki_index x;
    struct table t;
    struct err err;

    if (pki_index_read(get_dir(a), &x, &err) < 0)
        return cli_fail("%s", err.text);
    table_init(&t, columns, ARRAY_SIZE(columns));
    for (size_t i = 0; i < x.n; i++) {
        const struct pki_entry *e = &x.v[i];
        struct buf name CLEARED = BUF_EMPTY;

        identity_format(&e->identity, str_from(x.trust_domain), &name);
        table_add(&t, str_from(e->serial));
        table_add(&t, str_from(state_of(e, now)));
        table_add(&t, buf_str(&name));
        table_add(&t, str_from(cli_timestamp(e->term.until_wall_ms)));
        table_add(&t, str_from(e->file));
    }
    table_print(&t, stdout);
    table_clear(&t);
    pki_index_clear(&x);
    return 0;
}

#define HELP_VALIDITY \
    "TIME must include a date, and is in UTC unless it specifies a time zone. By\n" \
    "default, the validity period starts one hour ago to allow for clock skew."

#define OPTION_DIR \
    { \
        .name = "dir", .value = "DIR", .help = "CA directory (default: pki)" \
    }
#define OPTION_CRL_DAYS \
    { \
        .name = "crl-days", .value = "N", \
        .help = "Validity of the revocation list, in days (default: 90)" \
    }
#define OPTION_TIMES(days_default) \
    {.name = "days", \
     .value = "N", \
     .help = "Days until the certificate expires (default: " days_default ")"}, \
        {.name = "not-before", \
         .value = "TIME", \
         .help = "Start of the validity period, such as 2026-01-31T13:00:00Z (default: one hour " \
                 "ago)"}, \
    { \
        .name = "not-after", .value = "TIME", \
        .help = "Expiry time, such as 2026-01-31T13:00:00Z; overrides --days" \
    }
#define OPTION_OUT \
    { \
        .name = "out", .value = "PREFIX", \
        .help = "Write PREFIX.pem and PREFIX.key (default: files in the CA directory)" \
    }

static const struct cli_option init_options[] = {
    OPTION_DIR,
    {.name = "trust-domain",
     .value = "NAME",
     .help = "Trust domain for all certificates of this CA (default: example.org)"},
    OPTION_TIMES("3650"),
    OPTION_CRL_DAYS,
    {.name = "force", .help = "Replace an existing CA, which invalidates all of its certificates"},
};

static const struct cli_option site_options[] = {
    OPTION_DIR,
    {.name = "group",
     .value = "TEAM",
     .help = "Edge group, for a team that runs its own edges in the site (default: main)"},
    OPTION_TIMES("90"),
    OPTION_OUT,
};

static const struct cli_option global_options[] = {
    OPTION_DIR,
    {.name = "dns",
     .value = "NAME",
     .help = "DNS name to add as a subject alternative name",
     .repeat = true},
    {.name = "ip",
     .value = "ADDRESS",
     .help = "IP address to add as a subject alternative name",
     .repeat = true},
    OPTION_TIMES("90"),
    OPTION_OUT,
};

static const struct cli_option user_options[] = {OPTION_DIR, OPTION_TIMES("365"), OPTION_OUT};
static const struct cli_option crl_options[] = {OPTION_DIR, OPTION_CRL_DAYS};
static const struct cli_option list_options[] = {OPTION_DIR};
static const struct cli_option renew_options[] = {
    {.name = "dir", .value = "DIR", .help = "CA directory", .fallback = "pki"},
    {.name = "all",
     .help = "Renew all node certificates and the revocation list if they expire soon"},
    {.name = "within",
     .value = "N",
     .help = "With --all, renew only files that expire within N days (default: 40, or 30 if "
             "--days is at most 40)"},
    {.name = "days",
     .value = "N",
     .help = "Validity of the new certificates, in days",
     .fallback = "90"},
    {.name = "push-command",
     .value = "COMMAND",
     .help = "Shell command that copies the renewed files to a node"},
};

static const struct cli_command commands[] = {
    {
        .name = "pki init",
        .summary = "Create a private certificate authority (CA)",
        .text = "Creates a CA that issues the certificates with which edges and global nodes\n"
                "authenticate each other. Use it if you do not already have a CA.\n\n"
                "The CA directory contains the certificate (ca.pem), the private key\n"
                "(ca.key), the revocation list (ca.crl) and an index of issued certificates\n"
                "(index.tsv). Keep this directory on a separate machine, and copy only ca.pem\n"
                "and ca.crl to the edges and global nodes.\n\n" HELP_VALIDITY "\n\n"
                "Example:\n"
                "  tocsinctl pki init --dir pki --trust-domain example.org",
        .sets = {CLI_SET(init_options)},
        .run = run_init,
    },
    {
        .name = "pki issue site",
        .args = "SITE/NODE",
        .summary = "Issue a certificate for an edge",
        .text = "Issues a certificate and private key for the edge NODE in SITE. The\n"
                "certificate is authorized only for that site.\n\n"
                "Before the certificate expires, replace it with \"pki renew\". A running edge\n"
                "loads the new files within 5 seconds.\n\n" HELP_VALIDITY "\n\n"
                "Example:\n"
                "  tocsinctl pki issue site fra1/edge-1 --dir pki --out edge-1",
        .sets = {CLI_SET(site_options)},
        .run = run_issue_site,
    },
    {
        .name = "pki issue global",
        .args = "NODE",
        .summary = "Issue a certificate for a global node",
        .text = "Issues a certificate and private key for a global node. NODE must match the\n"
                "node's name under uplink.globals in the federation file of each edge.\n\n"
                "Edges verify only the node name. Add --dns or --ip so that browsers and\n"
                "tools such as tocsinctl can verify the certificate too.\n\n"
                "Before the certificate expires, replace it with \"pki renew\". A running node\n"
                "loads the new files within 5 seconds.\n\n" HELP_VALIDITY "\n\n"
                "Example:\n"
                "  tocsinctl pki issue global g1 --dns g1.example.org",
        .sets = {CLI_SET(global_options)},
        .run = run_issue_global,
    },
    {
        .name = "pki issue user",
        .args = "NAME",
        .summary = "Issue a client certificate for a user of the global API",
        .text = "Issues a client certificate and private key for a person or a script. To\n"
                "authenticate with them, pass the files to --cert and --key. Acknowledgements\n"
                "made with the certificate are recorded under NAME.\n\n" HELP_VALIDITY "\n\n"
                "Example:\n"
                "  tocsinctl pki issue user ann",
        .sets = {CLI_SET(user_options)},
        .run = run_issue_user,
    },
    {
        .name = "pki revoke",
        .args = "NAME|SERIAL",
        .summary = "Revoke certificates and update the revocation list",
        .text = "Revokes the certificate with the given serial number, or all certificates\n"
                "that were issued for NAME. NAME can be SITE/NODE, NODE, global/NODE,\n"
                "user/NAME or the full URI in the certificate.\n\n"
                "The revocation takes effect when you copy the updated ca.crl to every edge\n"
                "and global node.\n\n"
                "Example:\n"
                "  tocsinctl pki revoke fra1/edge-1",
        .sets = {CLI_SET(crl_options)},
        .run = run_revoke,
    },
    {
        .name = "pki crl",
        .summary = "Renew the certificate revocation list (CRL)",
        .text = "Signs the revocation list again with a later expiry date (nextUpdate). Run\n"
                "this command on a schedule, and copy ca.crl to every edge and global node\n"
                "afterward.\n\n"
                "A node continues to use an expired revocation list for 7 days. After that,\n"
                "it rejects all certificates.\n\n"
                "Example:\n"
                "  tocsinctl pki crl --dir pki",
        .sets = {CLI_SET(crl_options)},
        .run = run_crl,
    },
    {
        .name = "pki renew",
        .args = "[NAME...]",
        .summary = "Renew certificates",
        .text = "Issues new certificates for the same names and overwrites the existing\n"
                "files. Specify certificates by name, as for \"pki revoke\", or use --all to\n"
                "renew the node certificates and the revocation list when they are about to\n"
                "expire. The --all option is meant for a scheduled job, and it skips user\n"
                "certificates.\n\n"
                "The push command is run with /bin/sh once for each node that has new files.\n"
                "If it fails, the next run of \"pki renew\" tries again. It receives these\n"
                "environment variables:\n\n"
                "  TOCSIN_SITE   Site of the edge, or empty for a global node\n"
                "  TOCSIN_NODE   Name of the node\n"
                "  TOCSIN_CERT   Path of the node's certificate\n"
                "  TOCSIN_KEY    Path of the node's private key\n"
                "  TOCSIN_CA     Path of the CA certificate\n"
                "  TOCSIN_CRL    Path of the revocation list\n\n"
                "The exit status is 1 if any renewal or push fails.\n\n"
                "Example:\n"
                "  tocsinctl pki renew --all --push-command ./push",
        .sets = {CLI_SET(renew_options)},
        .run = cli_pki_renew,
    },
    {
        .name = "pki list",
        .summary = "List issued certificates",
        .text = "Lists every certificate that the CA has issued, with its serial number,\n"
                "state, name, expiry time and file.\n\n"
                "Example:\n"
                "  tocsinctl pki list --dir pki",
        .sets = {CLI_SET(list_options)},
        .run = run_list,
    },
};

const struct cli_table cli_pki = {.commands = commands, .n = ARRAY_SIZE(commands)};
