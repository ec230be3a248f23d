#include "common/cli/check/check_access.h"

#include "common/base/id_map.h"
#include "common/cli/lib/time_args.h"
#include "common/core/integrations/secret_file_table.h"
#include "common/io/server/web_config_parse.h"
#include "common/io/sys/clock_and_entropy.h"
#include "common/io/sys/files.h"
#include "global/core/config/logins.h"
#include "global/core/config/permissions.h"

#define EXPIRES_SOON_MS (14 * MS_PER_DAY) /* The same as in the alerting rule. */
#define USERS_NAMED_MAX 5

static void check_expiry(const struct api_tokens *tokens, struct error_list *ret)
{
    int64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < tokens->n; i++) {
        const struct api_token *t = &tokens->v[i];

        if (t->expires_wall_ms < now_ms + EXPIRES_SOON_MS)
            error_list_add_note(ret, t->line,
                                "token \"" STR_FMT "\" %s on %.10s; replace it with \"tocsinctl "
                                "token create\", or remove it",
                                STR_ARG(t->name),
                                t->expires_wall_ms <= now_ms ? "expired" : "expires",
                                cli_timestamp(t->expires_wall_ms));
    }
}

/* ---- global.yml ---- */

static bool has_root_admin(const struct global_config *c)
{
    for (size_t i = 0; i < c->access->grants_n; i++) {
        const struct grant *g = &c->access->grants[i];

        if (g->role != ROLE_ADMIN || !str_eq(g->team, c->root->name))
            continue;
        if (g->groups.n > 0 && c->access->oidc != NULL)
            return true;
        for (size_t k = 0; k < g->users.n; k++) {
            if (login_owner(c, g->users.v[k], cli_arena()).n > 0)
                return true;
        }
    }
    return false;
}

static void check_monitor(const struct global_config *c, const struct api_token *t, struct str name,
                          struct error_list *ret)
{
    for (size_t i = 0; i < c->heartbeats.n; i++) {
        if (str_eq(c->heartbeats.v[i].name, name))
            return;
    }
    error_list_add_note(ret, t->line,
                        "token \"" STR_FMT "\" lists the heartbeat monitor \"" STR_FMT
                        "\", which is not defined",
                        STR_ARG(t->name), STR_ARG(str_sub(name, 0, 70)));
}

static void check_client_secret(const struct oidc_client *client, const char *path, int line,
                                struct error_list *ret)
{
    struct str directory = config_report_directory(&(struct config_report){.name = str_from(path)});
    struct buf text CLEARED = BUF_EMPTY;
    struct err err;

    if (client->secret_file.n == 0)
        return;
    if (client->secret_file.p[0] == '/')
        directory = STR_EMPTY;
    if (file_read_regular(
            cli_text(STR_FMT STR_FMT, STR_ARG(directory), STR_ARG(client->secret_file)),
            SECRET_FILE_BYTES_MAX, &text, &err) < 0)
        error_list_add_note(ret, line,
                            "cannot read the client secret on this machine, and a global node "
                            "cannot start without it: %s",
                            err.text);
}

void check_global_access(const struct global_config *c, const char *path, struct error_list *ret)
{
    const struct access_config *access = c->access;

    if (access == NULL) {
        error_list_add_note(
            ret, 0,
            "there is no \"access\" section, so every login can resolve any team's "
            "incidents; add the section to use roles, API tokens and single sign-on");
        return;
    }
    if (!has_root_admin(c))
        error_list_add_note(ret, access->line,
                            "no user is an admin of the root team, so no one can retire a site or "
                            "read the audit log; add a grant with role: admin and team: root");
    check_expiry(&access->tokens, ret);
    for (size_t i = 0; i < access->tokens.n; i++) {
        for (size_t k = 0; k < access->tokens.v[i].heartbeats.n; k++)
            check_monitor(c, &access->tokens.v[i], access->tokens.v[i].heartbeats.v[k], ret);
    }
    if (access->oidc == NULL)
        return;
    check_client_secret(&access->oidc->client, path, access->line, ret);
    check_client_secret(&access->oidc->device_client, path, access->line, ret);
}

/* ---- on-call users without a role ---- */

struct missing { /* The users on a team's schedules who are not its responders. */
    struct id_map seen;
    struct buf names;
    size_t n;
};

static void add_missing(const struct global_config *c, const struct team *t,
                        const struct schedule *s, struct missing *m)
{
    for (size_t i = 0; s != NULL && i < s->layers_n; i++) {
        for (size_t k = 0; k < s->layers[i].people_n; k++) {
            struct str name = s->layers[i].people[k]->user.name;
            uint64_t id = xxh64(name.p, name.n, 0);

            if (id_map_find(&m->seen, id) != 0 ||
                login_is_authorized(c, (struct subject){name, STR_EMPTY}, t))
                continue;
            id_map_add(&m->seen, id, 1);
            if (m->n++ < USERS_NAMED_MAX)
                buf_add_fmt(&m->names, "%s" STR_FMT, m->n > 1 ? ", " : "", STR_ARG(name));
        }
    }
}

/* The members of a group are known only to the identity provider. */
static bool has_responder_group(const struct global_config *c, const struct team *t)
{
    for (; t != NULL; t = t->parent) {
        for (size_t i = 0; i < c->group_roles_n; i++) {
            if (c->group_roles[i].team == t && c->group_roles[i].role >= ROLE_RESPONDER)
                return true;
        }
    }
    return false;
}

static void check_team(const struct global_config *c, const struct team *t, int line,
                       struct error_list *ret)
{
    struct missing m = {.names = BUF_EMPTY};

    for (size_t i = 0; i < t->policy->steps_n; i++) {
        for (size_t k = 0; k < t->policy->steps[i].targets_n; k++) {
            const struct policy_target *to = &t->policy->steps[i].targets[k];
            const struct team_role *role = to->kind == TARGET_ROLE ? team_role(t, to->role) : NULL;

            add_missing(c, t, role != NULL ? role->schedule : to->schedule, &m);
        }
    }
    if (m.n > 0)
        error_list_add_note(ret, line,
                            "team \"" STR_FMT "\" has on-call users who are not its responders "
                            "(%s%s), so they cannot resolve its incidents or add overrides; add "
                            "them to \"members\"",
                            STR_ARG(t->name), m.names.p,
                            m.n > USERS_NAMED_MAX ? " and others" : "");
    id_map_clear(&m.seen);
    buf_clear(&m.names);
}

void check_responders(const struct global_config *c, const struct config_file *file,
                      struct error_list *ret)
{
    for (size_t i = 0; c->access != NULL && i < c->teams_n; i++) {
        const struct team *t = &c->teams[i];

        if (t->file == file && !has_responder_group(c, t))
            check_team(c, t, t->declared_in == file ? t->line : 1, ret);
    }
}

/* ---- web.yml ---- */

void check_edge_access(const struct web_file *file, struct error_list *ret)
{
    const struct edge_access *access = file->access;
    bool accepts_alerts = false;

    if (access == NULL)
        return;
    check_expiry(&access->tokens, ret);
    for (size_t i = 0; i < file->users_n; i++)
        accepts_alerts |= edge_access_role(access, file->users[i].name) >= ROLE_RESPONDER;
    for (size_t i = 0; i < access->roles_n; i++)
        accepts_alerts |= access->roles[i].role >= ROLE_RESPONDER;
    for (size_t i = 0; i < access->tokens.n; i++)
        accepts_alerts |= access->tokens.v[i].purpose == PURPOSE_ALERTS ||
                          access->tokens.v[i].role >= ROLE_RESPONDER;
    if (!accepts_alerts)
        error_list_add_note(ret, 1,
                            "no token or account in this file can send alerts; unless Prometheus "
                            "uses a client certificate or a proxy, create a token with \"tocsinctl "
                            "token create prometheus --purpose alerts\"");
}
