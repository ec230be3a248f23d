#include "edge/core/config/senders_load.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/access/tokens.h"
#include "common/core/template/template.h"

#include <errno.h>

#define KEYS_MAX 2
#define LABELS_MAX 16
#define LABEL_NAME_MAX 128
#define LABEL_VALUE_MAX 1024

bool sender_name_valid(struct str name)
{
    for (size_t i = 0; i < name.n; i++) {
        if (!ascii_is_alnum(name.p[i]) && name.p[i] != '.' && name.p[i] != '_' && name.p[i] != '-')
            return false;
    }
    return name.n > 0 && name.n <= SENDER_NAME_MAX;
}

/* The error never quotes a value, because it may be the key itself. */
static void parse_hashes(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct str_list *hashes = ret;
    struct str prefix = STR(TOKEN_HASH_PREFIX);
    bool valid = n->kind == YAML_LIST && n->n > 0 && n->n <= KEYS_MAX;

    if (valid)
        *hashes = config_str_list(l, n, "key_hashes");
    for (size_t i = 0; i < hashes->n && valid; i++) {
        struct str text = hashes->v[i];

        valid = str_starts(text, prefix) &&
                hex_read(str_sub(text, prefix.n, text.n), l->arena, &hashes->v[i], NULL) == 0 &&
                hashes->v[i].n == SHA256_BYTES;
    }
    if (!valid)
        config_error(l, n->line,
                     "\"key_hashes\" must be a list of one or two hashes, as printed by "
                     "\"tocsinctl sender create\"");
}

static int check_templates(struct labels templates, struct err *err)
{
    LABELS_EACH (&templates, it) {
        if (template_check(it->value, TEMPLATE_ALL, err) < 0)
            return err_wrap(err, "mapping of \"" STR_FMT "\"", STR_ARG(it->name));
    }
    return 0;
}

static int check_mapping(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct sender_mapping *m = config;
    const struct label fields[] = {{STR("action"), m->action},
                                   {STR("dedup_key"), m->dedup_key},
                                   {STR("summary"), m->summary},
                                   {STR("severity"), m->severity},
                                   {STR("url"), m->url}};

    if (check_templates((struct labels){fields, ARRAY_SIZE(fields)}, err) < 0 ||
        check_templates(m->labels, err) < 0)
        return -EINVAL;
    return check_templates(m->annotations, err);
}

#define KEYS_OF struct sender_mapping
static const struct config_field mapping_fields[] = {
    KEY(events, STR,
        "Path to a list of events in the request, such as `data.alerts`. By default, the request "
        "is one event or a list of events."),
    KEY(action, TEMPLATE,
        "Action of the event. The result must be `trigger`, `resolve`, `acknowledge` or `ignore`.",
        .fallback = "trigger"),
    KEY(dedup_key, TEMPLATE,
        "Key that identifies the alert. Without a key, each trigger opens a new alert."),
    KEY(summary, TEMPLATE, "One-line description of the problem.", .required = true),
    KEY(severity, TEMPLATE, "Severity in the sender's terms, which `severities` translates."),
    KEY(url, TEMPLATE, "Link to the problem in the sending tool."),
    KEY(labels, MAP, "Labels of the alert. Each value is a template."),
    KEY(annotations, MAP, "Annotations of the alert. Each value is a template."),
};
static const struct config_section mapping_section = {"mapping", KEYS(mapping_fields),
                                                      .check = check_mapping};

static bool is_label_value(struct str value)
{
    return value.n > 0 && value.n <= LABEL_VALUE_MAX;
}

static int check_sender(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct sender_config *s = config;
    bool severities_valid = is_label_value(s->default_severity);

    if (!sender_name_valid(s->name))
        return err_set(
            err, -EINVAL,
            "invalid sender name; use 1 to %d letters, digits, periods, underscores or hyphens",
            SENDER_NAME_MAX);
    if (s->key_hashes.n == 0)
        return err_set(err, -EINVAL, "a sender needs a hash in \"key_hashes\"");
    if (s->labels.n > LABELS_MAX)
        return err_set(err, -EINVAL, "a sender can set at most %d labels", LABELS_MAX);
    LABELS_EACH (&s->labels, it) {
        if (!label_name_valid_classic(it->name) || it->name.n > LABEL_NAME_MAX ||
            !is_label_value(it->value))
            return err_set(
                err, -EINVAL,
                "invalid label \"" STR_FMT
                "\"; use letters, digits and underscores in the name, and a value of 1 to %d bytes",
                STR_ARG(str_sub(it->name, 0, 70)), LABEL_VALUE_MAX);
        if (str_eq_c(it->name, "sender") || str_eq_c(it->name, "dedup_key"))
            return err_set(err, -EINVAL,
                           "remove the label \"" STR_FMT "\", because the edge sets it",
                           STR_ARG(it->name));
    }
    LABELS_EACH (&s->severities, it)
        severities_valid = severities_valid && is_label_value(it->value);
    return severities_valid
               ? 0
               : err_set(err, -EINVAL, "a severity must have 1 to %d bytes", LABEL_VALUE_MAX);
}

#undef KEYS_OF
#define KEYS_OF struct sender_config
static const struct config_field fields[] = {
    KEY(name, STR, "Unique name of the sender, which its alerts have in the label `sender`.",
        .required = true),
    KEY(key_hashes, CUSTOM,
        "Hash of the sender's key, as printed by `tocsinctl sender create`. List two hashes while "
        "you rotate the key.",
        .type = "list of strings", .required = true, .parse = parse_hashes),
    KEY(labels, MAP,
        "Labels for all alerts of this sender, such as `team` (maximum 16). Events cannot override "
        "them."),
    KEY(severities, MAP,
        "The `severity` label for each of the sender's severities or priorities, such as `{P5: "
        "info}`. The comparison ignores case."),
    KEY(default_severity, STR, "The `severity` label for events that `severities` does not list.",
        .fallback = "critical"),
    KEY(on_acknowledge, WORD,
        "Effect of the sender's acknowledge events. With `acknowledge`, they stop the escalation "
        "until the next trigger. With `resolve`, they resolve the alert.",
        .fallback = "ignore", .words = {"ignore", "acknowledge", "resolve"}),
    KEY_AT(resolve_after, resolve_after_ms, DURATION,
           "How long an alert stays open after its last event. If `0`, it stays open until it is "
           "resolved.",
           .fallback = "0", .max = 365 * MS_PER_DAY),
    KEY(mapping, SECTION_REF, "Templates that turn requests to `/webhooks/json` into events.",
        .section = &mapping_section),
    KEY(max_events_per_minute, INT,
        "Rate limit at each edge. Events that resolve an open alert are exempt.",
        .fallback = "6000", .min = 1, .max = 6000000),
    KEY(max_open_alerts, INT, "Maximum number of open alerts.", .fallback = "5000", .min = 1,
        .max = 500000),
    KEY(max_bytes, SIZE, "Maximum total size of the open alerts.", .fallback = "16MiB",
        .min = KIB(1), .max = MIB(512)),
    KEY(max_resolved_alerts, INT,
        "Maximum number of resolved alerts that the edge remembers for peers that were offline.",
        .fallback = "50000", .min = 10, .max = 500000),
};
const struct config_section sender_section = {
    "sender", KEYS(fields), .line = offsetof(struct sender_config, line), .check = check_sender};

/* The comparison need not take constant time, because a client cannot choose the hash. */
static const struct sender_config *find_by_hash(const struct sender_configs *all, struct str hash)
{
    for (size_t i = 0; i < all->n; i++) {
        for (size_t k = 0; k < all->v[i].key_hashes.n; k++) {
            if (str_eq(all->v[i].key_hashes.v[k], hash))
                return &all->v[i];
        }
    }
    return NULL;
}

const struct sender_config *sender_find_by_key(const struct sender_configs *all, struct str key)
{
    uint8_t hash[SHA256_BYTES];

    if (key.n == 0)
        return NULL;
    sha256(key.p, key.n, hash);
    return find_by_hash(all, (struct str){(const char *)hash, sizeof(hash)});
}

const struct sender_config *sender_find(const struct sender_configs *all, struct str name)
{
    for (size_t i = 0; i < all->n; i++) {
        if (str_eq(all->v[i].name, name))
            return &all->v[i];
    }
    return NULL;
}

void sender_configs_parse(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct sender_configs *all = ret;

    if (!config_is_list(l, n, "senders"))
        return;
    if (n->n > SENDER_CONFIGS_MAX) {
        config_error(l, n->line, "too many senders (maximum %d)", SENDER_CONFIGS_MAX);
        return;
    }
    all->v = ARENA_ARRAY(l->arena, struct sender_config, n->n);
    for (all->n = 0; all->n < n->n; all->n++) {
        struct sender_config *s = &all->v[all->n];
        const struct sender_config *other;

        config_load(l, n->items[all->n], &sender_section, s);
        other = sender_find(all, s->name);
        for (size_t k = 0; k < s->key_hashes.n && other == NULL; k++)
            other = find_by_hash(all, s->key_hashes.v[k]);
        if (other != NULL)
            config_error(l, s->line,
                         "this sender has the same name or key as the sender on line %d",
                         other->line);
    }
}

void sender_configs_note_unforwarded(struct config_loader *l, const struct sender_configs *all,
                                     const struct matchers *forward)
{
    for (size_t i = 0; i < all->n; i++) {
        const struct sender_config *s = &all->v[i];
        struct labels labels = labels_with(l->arena, s->labels, STR("sender"), s->name);

        if (labels_get(labels, STR("severity")).n == 0)
            labels = labels_with(l->arena, labels, STR("severity"), s->default_severity);
        if (!matchers_match(forward, labels))
            config_note(l, s->line,
                        "sender \"" STR_FMT "\" does not page by default, because its labels and "
                        "default_severity do not match forward.matchers",
                        STR_ARG(s->name));
    }
}
