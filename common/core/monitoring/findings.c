#include "common/core/monitoring/findings.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/short_list.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/gossip/blocked_udp.h"
#include "common/core/monitoring/expiry_bands.h"
#include "common/core/notify/outbox.h"

#define EXPORT_LAG_WARNING_MS (5 * MS_PER_MIN)

static const char *const check_names[CHECKS] = {
    "nodes",         "edges",   "senders",      "versions",  "duty",   "standby",
    "configuration", "secrets", "certificates", "storage",   "clocks", "silences",
    "oncall",        "paths",   "users",        "receivers", "probe"};
static const char *const state_names[CHECK_STATES] = {"ok", "unknown", "warning", "critical"};

const char *check_name(enum check c)
{
    return check_names[c];
}

const char *check_state_name(enum check_state s)
{
    return state_names[s];
}

static bool is_known(const struct findings *f, enum check check, struct str problem)
{
    VEC_EACH (f, const struct finding, it) {
        if (it->check == check && str_eq(it->problem, problem))
            return true;
    }
    return false;
}

void findings_add(struct findings *f, enum check check, enum check_state state, const char *action,
                  const char *fmt, ...)
{
    struct buf problem CLEARED = BUF_EMPTY;
    size_t earlier;
    va_list ap;

    va_start(ap, fmt);
    buf_add_vfmt(&problem, fmt, ap);
    va_end(ap);
    if (is_known(f, check, buf_str(&problem)))
        return;
    earlier = f->counts[check][state]++;
    if (earlier < FINDINGS_PER_CHECK_MAX)
        *VEC_PUSH(f) = (struct finding){check, state, arena_str(f->arena, buf_str(&problem)),
                                        arena_str(f->arena, str_from(action))};
    else if (earlier == FINDINGS_PER_CHECK_MAX)
        *VEC_PUSH(f) = (struct finding){
            check, state,
            arena_fmt(f->arena, "The %s check has found more problems.", check_names[check]),
            STR("Fix the listed problems, and check again.")};
}

enum check_state findings_state(const struct findings *f, enum check check)
{
    enum check_state state = CHECK_CRITICAL;

    while (state > CHECK_OK && f->counts[check][state] == 0)
        state--;
    return state;
}

void findings_write(struct json_writer *w, const struct findings *f)
{
    json_key_array(w, "problems");
    for (enum check_state state = CHECK_CRITICAL; state > CHECK_OK; state--) {
        VEC_EACH (f, const struct finding, it) {
            if (it->state == state)
                JSON_OBJECT(w, KV("check", check_names[it->check]), KV("state", state_names[state]),
                            KV("problem", it->problem), KV("action", it->action));
        }
    }
    json_close_array(w);
    json_key_array(w, "notes");
    VEC_EACH (f, const struct finding, it) {
        if (it->state == CHECK_OK)
            JSON_OBJECT(w, KV("check", check_names[it->check]), KV("note", it->problem),
                        KV("action", it->action));
    }
    json_close_array(w);
}

static unsigned find_name(const char *const *names, size_t n, struct str name, unsigned fallback)
{
    for (unsigned i = 0; i < n; i++) {
        if (str_eq_c(name, names[i]))
            return i;
    }
    return fallback;
}

/* A later release may have other checks and states, whose problems must still be shown. */
void findings_read(struct findings *f, const struct json_view *o)
{
    const struct json_view *list = json_view_find(o, STR("problems"));

    JSON_VIEW_EACH (list, it) {
        struct str check = STR_EMPTY, state = STR_EMPTY, problem = STR_EMPTY, action = STR_EMPTY;

        if (JSON_GET(it, NULL, INTO("check", &check), INTO("state", &state),
                     INTO("problem", &problem), INTO("action", &action)) == 0)
            findings_add(f, find_name(check_names, CHECKS, check, CHECK_NODES),
                         find_name(state_names, CHECK_STATES, state, CHECK_UNKNOWN), action.p, "%s",
                         problem.p);
    }
    JSON_VIEW_EACH (json_view_find(o, STR("notes")), it) {
        struct str check = STR_EMPTY, note = STR_EMPTY, action = STR_EMPTY;

        if (JSON_GET(it, NULL, INTO("check", &check), INTO("note", &note),
                     INTO("action", &action)) == 0)
            findings_add(f, find_name(check_names, CHECKS, check, CHECK_NODES), CHECK_OK, action.p,
                         "%s", note.p);
    }
}

const char *findings_shell_word(struct arena *a, struct str text)
{
    struct buf b = BUF_EMPTY;
    bool is_plain = text.n > 0;

    for (size_t i = 0; i < text.n; i++)
        is_plain &= ascii_is_alnum(text.p[i]) || strchr("._-:/", text.p[i]) != NULL;
    if (is_plain)
        return arena_str(a, text).p;
    buf_add_char(&b, '\'');
    for (size_t i = 0; i < text.n; i++)
        buf_add_str(&b, text.p[i] == '\'' ? STR("'\\''") : str_sub(text, i, i + 1));
    buf_add_char(&b, '\'');
    return buf_take(&b, a).p;
}

const char *findings_duration(struct arena *a, int64_t ms)
{
    static const int64_t units[] = {MS_PER_DAY, MS_PER_H, MS_PER_MIN, MS_PER_S};
    size_t i = 0;

    while (i + 1 < ARRAY_SIZE(units) && ms < 2 * units[i])
        i++;
    return arena_fmt(a, "%ld%c", ms / units[i], "dhms"[i]).p;
}

/* ---- checks that both tiers run ---- */

static void add_storage(struct findings *f, const char *node, const struct engine_health *h)
{
    if (h->store_failing)
        findings_add(f, CHECK_STORAGE, CHECK_CRITICAL,
                     "Free disk space or repair the disk, and see the node's log.",
                     "The disk of %s is full or failing, so its database cannot be written.", node);
    if (h->disk_is_low)
        findings_add(f, CHECK_STORAGE, CHECK_WARNING,
                     "Free space on the file system of --storage.path. The node needs 256 MiB "
                     "plus the size of its database.",
                     "The disk of %s has only %lu MiB of free space.", node,
                     h->free_bytes / MIB(1));
    if (h->export_failing || h->export_lag_ms >= EXPORT_LAG_WARNING_MS)
        findings_add(f, CHECK_STORAGE, CHECK_WARNING,
                     "Repair PostgreSQL or the connection to it, and see the node's log for the "
                     "error. The node catches up by itself.",
                     "The history export from %s to PostgreSQL is %s%s behind.", node,
                     h->export_failing ? "failing, and is " : "",
                     findings_duration(f->arena, h->export_lag_ms));
}

void findings_add_health(struct findings *f, const char *node, const struct engine_health *h,
                         int64_t wall_ms, struct json_writer *w)
{
    const struct {
        const char *what, *action;
        int64_t ends_ms;
        enum expiry_kind kind;
    } files[] = {{"certificate", "Renew it with a rollout or with \"tocsinctl pki renew\".",
                  h->cert_ends_wall_ms},
                 {"CA certificate", "Rotate the CA, as the TLS guide describes.",
                  h->ca_ends_wall_ms, EXPIRY_CA},
                 {"revocation list", "Renew it with a rollout or with \"tocsinctl pki renew\".",
                  h->crl_ends_wall_ms},
                 {"web certificate", "Replace the cert_file of the node's web configuration.",
                  h->web_cert_ends_wall_ms, EXPIRY_WEB}};
    int64_t first_ms = TIME_NEVER;

    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        int64_t left_ms = files[i].ends_ms - wall_ms;
        const struct expiry_band *band = expiry_band_of(left_ms, files[i].kind);

        if (files[i].ends_ms == 0) /* The daemon has not reported it. */
            continue;
        first_ms = min_i64(first_ms, files[i].ends_ms);
        if (band != NULL)
            findings_add(f, CHECK_CERTIFICATES,
                         str_eq_c(band->severity, "critical") ? CHECK_CRITICAL : CHECK_WARNING,
                         files[i].action, "The %s of %s %s%s.", files[i].what, node,
                         left_ms > 0 ? "expires in " : "has expired",
                         left_ms > 0 ? findings_duration(f->arena, left_ms) : "");
    }
    JSON_PUT(w, KV("version", h->version), KV("expires_ms", first_ms));
    if (h->load_error[0] != '\0')
        findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING,
                     "Correct the file and reload the node, which still uses the previous version.",
                     "A file failed to load on %s: %s", node, h->load_error);
    add_storage(f, node, h);
    if (h->alerts_rejected[0] != '\0')
        findings_add(f, CHECK_EDGES, CHECK_CRITICAL, "Correct the sender's URL or credentials.",
                     "A sender cannot post to %s. %s", node, h->alerts_rejected);
}

void findings_add_blocked_udp(struct findings *f, enum check check, const char *node,
                              const struct gossip *gossip)
{
    const struct gossip_peer *peer;

    for (size_t at = 0; gossip != NULL && (peer = gossip_next_without_udp(gossip, &at)) != NULL;)
        findings_add(f, check, CHECK_WARNING,
                     arena_fmt(f->arena, "Allow UDP on port %u in both directions.",
                               (unsigned)peer->address.port)
                         .p,
                     "UDP is blocked between %s and its peer at %s, which can cause duplicate "
                     "pages.",
                     node, gossip_address_text(&peer->address, f->arena).p);
}

void findings_add_outage(struct findings *f, const char *node, const char *option,
                         const struct outage *o, size_t others, bool pages, int64_t mono_ms)
{
    if (mono_ms - o->last_mono_ms < MS_PER_DAY)
        findings_add(f, CHECK_RECEIVERS,
                     pages && mono_ms - o->last_mono_ms < MS_PER_H ? CHECK_CRITICAL : CHECK_WARNING,
                     arena_fmt(f->arena,
                               "Fix the receiver, and then send it a test notification: tocsinctl "
                               "receivers retest %s %s",
                               findings_shell_word(f->arena, o->entry), option)
                         .p,
                     "The last delivery from %s to " STR_FMT "%s%s failed %s ago: %s", node,
                     STR_ARG(o->entry), short_list_suffix(f->arena, others + 1, 1),
                     others > 0 ? " with the same credentials" : "",
                     findings_duration(f->arena, mono_ms - o->last_mono_ms), o->error);
}

void findings_try_page(struct findings *f, enum check check, const char *node,
                       const struct outbox *o, const struct receiver *r, const struct user *user,
                       struct str site, struct now now)
{
    const struct label labels[] = {{STR_INIT("alertname"), STR_INIT("TocsinProbe")},
                                   {STR_INIT("severity"), STR_INIT("critical")},
                                   {STR_INIT("site"), site}};
    const struct notice_alert alert = {.labels = {labels, ARRAY_SIZE(labels)},
                                       .starts_wall_ms = now.wall_ms,
                                       .ends_wall_ms = WALL_ABSENT};
    const struct notice_page page = {.incident = STR("probe"),
                                     .title = labels[0].value,
                                     .severity = labels[1].value,
                                     .opened_wall_ms = now.wall_ms,
                                     .affected_sites = &site,
                                     .affected_sites_n = 1,
                                     .target = r->name,
                                     .reason = STR("step"),
                                     .dedup_key = STR("probe")};
    const struct notice notice = {.receiver = r->name,
                                  .group_key = page.dedup_key,
                                  .group_labels = {labels, 1},
                                  .common_labels = alert.labels,
                                  .alerts = &alert,
                                  .alerts_n = 1,
                                  .page = &page,
                                  .user = user};

    for (size_t i = 0; i < r->n; i++) {
        struct err err;

        if (outbox_try_build(o, &r->v[i], &notice, now, &err) < 0)
            findings_add(f, check, CHECK_CRITICAL,
                         "Correct the receiver or the user's contact details, and reload the node.",
                         "A page to " STR_FMT "%s" STR_FMT " cannot be built on %s: %s",
                         STR_ARG(user != NULL ? user->name : STR_EMPTY), user != NULL ? "/" : "",
                         STR_ARG(r->name), node, err.text);
    }
}
