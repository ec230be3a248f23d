#include "common/core/api/bulk_params.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/search.h"
#include "common/core/api/misnamed_fields.h"
#include "common/core/model/incident_actions.h"

#include <errno.h>

static const struct restricting_field restricting[] = {
    {"dry_run", JSON_BOOL, "dry preview simulate no_op check_only validate_only"},
    {"matchers", JSON_ARRAY,
     "matcher match matches filter filters labels selector query alertname severity"},
    {"team", JSON_STRING, "teams team_name"},
    {"site", JSON_STRING, "sites site_name dc datacenter"},
    {"only", JSON_ARRAY, "ids incidents incident_ids"},
    {"most", JSON_NUMBER, "max maximum limit at_most"},
};

static int reject_action(struct err *err)
{
    struct buf names CLEARED = BUF_EMPTY;

    for (const struct incident_verb *v = incident_verbs; v->name != NULL; v++)
        buf_add_fmt(&names, "%s%s", names.n == 0 ? "" : v[1].name != NULL ? ", " : " or ", v->name);
    return err_set(err, -EINVAL, "\"act\" must be one of %s", names.p);
}

static int read_matchers(const struct json_view *list, struct arena *a, struct matchers *ret,
                         struct err *err)
{
    if (json_view_count(list) > FILTER_MATCHERS_MAX)
        return err_set(err, -EINVAL, "too many matchers (maximum %d)", FILTER_MATCHERS_MAX);
    JSON_VIEW_EACH (list, it) {
        if (!json_view_is(it, JSON_STRING))
            return err_set(err, -EINVAL,
                           "each matcher must be a string, such as alertname=\"DiskFull\"");
        if (matchers_parse_filter(it->text, MATCHER_FALLBACK, a, ret, err) < 0)
            return err->code;
    }
    return 0;
}

/* Fails if the body has an unknown field that is not null. This check is used for bulk resolves,
 * because they cannot be undone and an unknown field may have been meant to narrow the
 * selection. */
static int reject_unknown_fields(const struct json_view *o, struct err *err)
{
    JSON_VIEW_EACH (o, it) {
        if (it->kind != JSON_NULL && !STR_IS_ONE_OF(it->key, "v", "act", "team", "site", "matchers",
                                                    "with", "only", "most", "dry_run"))
            return err_set(err, -EINVAL,
                           "unknown field \"%.40s\"; select incidents with \"matchers\", \"team\", "
                           "\"site\" or \"only\"",
                           it->key.p);
    }
    return 0;
}

static int parse_params(const struct json_view *o, struct bulk_params *ret, struct arena *a,
                        struct err *err)
{
    const struct json_view *matchers = NULL, *with = NULL;
    int rc = JSON_GET(o, err, INTO("act", &ret->act), INTO("team", &ret->team),
                      INTO("site", &ret->site), INTO_ARRAY("matchers", &matchers),
                      INTO_OBJECT("with", &with), INTO_ARRAY("only", &ret->only),
                      INTO("most", &ret->most), INTO("dry_run", &ret->dry_run));

    if (rc == 0)
        rc = misnamed_check(o, restricting, ARRAY_SIZE(restricting), err);
    if (rc == 0 && str_eq_c(ret->act, "resolve"))
        rc = reject_unknown_fields(o, err);
    if (rc < 0)
        return rc;
    if (!ret->dry_run && json_view_find_nocase(with, "dry_run") != NULL)
        return err_set(err, -EINVAL,
                       "\"dry_run\" has no effect inside \"with\"; move it to the top level");
    if (incident_verb_find(ret->act) == NULL)
        return reject_action(err);
    if (ret->most == 0 || ret->most > BULK_INCIDENTS_MAX)
        return err_set(err, -EINVAL, "\"most\" must be a number from 1 to %d", BULK_INCIDENTS_MAX);
    if (json_view_count(ret->only) > BULK_ONLY_MAX)
        return err_set(err, -EINVAL, "\"only\" lists too many incidents (maximum %d)",
                       BULK_ONLY_MAX);
    ret->state = incident_verb_find(ret->act)->bulk_state;
    ret->skips_suppressed = STR_IS_ONE_OF(ret->act, "ack", "snooze", "resolve");
    if (with != NULL)
        ret->with = json_view_format_escaped(with, a);
    if (ret->with.n > BULK_WITH_BYTES_MAX)
        return err_set(err, -EINVAL, "\"with\" is too large (maximum %zu bytes)",
                       (size_t)BULK_WITH_BYTES_MAX);
    rc = read_matchers(matchers, a, &ret->matchers, err);
    if (rc == 0 && ret->matchers.n == 0 && ret->team.n == 0 && ret->site.n == 0)
        return err_set(err, -EINVAL,
                       "no incidents were selected; specify \"matchers\", \"team\" or \"site\"");
    return rc;
}

int bulk_params_parse(struct str query, struct str body, struct bulk_params *ret, struct arena *a,
                      struct err *err)
{
    struct http_params q = http_query_parse(query, a);
    const struct json_view *o = NULL;

    *ret = (struct bulk_params){.act = STR_EMPTY,
                                .team = STR_EMPTY,
                                .site = STR_EMPTY,
                                .with = STR_EMPTY,
                                .most = BULK_INCIDENTS_DEFAULT};
    if (misnamed_check_query(&q, restricting, ARRAY_SIZE(restricting), err) < 0 ||
        json_view_parse_unique(body, a, &o, err) < 0)
        return -EINVAL;
    return parse_params(o, ret, a, err);
}

void bulk_params_clear(struct bulk_params *p)
{
    for (size_t n = 0; n < p->matchers.n; n++)
        regex_free(p->matchers.v[n].regex);
}

bool bulk_params_allow(const struct bulk_params *p, struct str id, const char *state)
{
    if (p->state != NULL && strcmp(p->state, state) != 0)
        return false;
    JSON_VIEW_EACH (p->only, it) {
        if (json_view_is(it, JSON_STRING) && str_eq(it->text, id))
            return true;
    }
    return p->only == NULL;
}
