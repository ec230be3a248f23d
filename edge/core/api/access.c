#include "edge/core/api/access.h"

#include "common/base/json/json_output.h"
#include "common/core/access/cookies.h"
#include "edge/core/node/request_role.h"

static const struct edge_access *access_of(const struct engine_request *r)
{
    return r->local != NULL ? r->local->access : NULL;
}

static struct authenticator authenticator(const struct edge_sessions *s,
                                          const struct edge_access *access, struct now now)
{
    return (struct authenticator){.cookie = EDGE_SESSION_COOKIE,
                                  .secret = access->session_secret,
                                  .session_lifetime_ms = access->session_lifetime_ms,
                                  .tokens = access->tokens,
                                  .logouts = &s->logouts,
                                  .now = now};
}

/* A request with an unsupported method still reaches the handler of its path, so it needs the
 * highest permission. */
static enum permission permission_of(const struct endpoint_match *m)
{
    if (m->exact != NULL)
        return m->exact->permission;
    return m->same_path != NULL ? PERMISSION_ADMIN : PERMISSION_LOGIN;
}

static bool check(const struct edge_sessions *s, const struct endpoint_match *m,
                  struct engine_request *r, struct now now, struct out *out)
{
    struct authenticator auth = authenticator(s, access_of(r), now);
    enum permission p = permission_of(m);
    const char *why = authenticate(&auth, r, out_arena(out));

    /* Edges have no single sign-on, so such a session can only be forged. */
    if (r->who.kind != PRINCIPAL_USER || r->who.by == LOGIN_SSO) {
        reply_unauthenticated(r, why, out);
        return false;
    }
    if (r->who.token != NULL && r->who.token->purpose != PURPOSE_NONE) {
        if (api_token_serves(r->who.token, p, m->object))
            return true;
        reply_wrong_purpose(r, out);
        return false;
    }
    if (request_role(r) >= permission_role(p))
        return true;
    out_reply_error(out, r->id, 403, STR_FMT,
                    STR_ARG(request_role_error(r, permission_role(p), out_arena(out))));
    return false;
}

bool edge_authorize(const struct edge_sessions *s, const struct endpoint_match *m,
                    struct engine_request *r, struct now now, struct out *out)
{
    bool allowed =
        access_of(r) == NULL || permission_of(m) == PERMISSION_PUBLIC || check(s, m, r, now, out);

    endpoint_audit(m, r, out);
    return allowed;
}

/* ---- endpoints ---- */

static void reply_status(const struct engine_request *r, struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));

    login_status_write(w, r);
    if (access_of(r) != NULL) {
        json_key_array(w, "roles");
        if (request_role(r) != ROLE_NONE)
            JSON_OBJECT(w, KV("role", role_name(request_role(r))));
        json_close_array(w);
    }
    out_reply_json(out, r->id, 200, json_finish(w));
}

static void change_session(struct edge_sessions *s, const char *boot,
                           const struct engine_request *r, struct now now, struct out *out)
{
    struct authenticator auth = authenticator(s, access_of(r), now);
    struct engine_reply reply;

    if (str_eq_c(r->method, "POST")) {
        session_post(&auth, secret_sequence_next_id(&s->ids, auth.secret, boot), r, out);
        return;
    }
    (void)session_delete(&auth, &s->logouts, r, out_arena(out), &reply);
    out_reply(out, &reply);
}

void edge_login_request(struct edge_sessions *s, const char *boot, const struct engine_request *r,
                        struct now now, struct out *out)
{
    bool get = str_eq_c(r->method, "GET"), is_status = str_starts(r->path, STR(LOGIN_PATH));

    if (get && is_status)
        reply_status(r, out);
    else if (get)
        out_reply_json(out, r->id, 200,
                       access_of(r) != NULL && r->local->users_n > 0
                           ? STR("{\"v\":1,\"password\":true,\"sso\":false}")
                           : STR("{\"v\":1,\"password\":false,\"sso\":false}"));
    else if (is_status || !(str_eq_c(r->method, "POST") || str_eq_c(r->method, "DELETE")))
        out_reply_error(out, r->id, 405, "method_not_allowed");
    else if (access_of(r) == NULL)
        out_reply_error(out, r->id, 404,
                        "this edge has no sessions, because its web configuration file has no "
                        "\"access\" section");
    else
        change_session(s, boot, r, now, out);
}
