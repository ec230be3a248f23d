/* Renders the labels of a group's route for the API. They are templates, which are evaluated with
 * all alerts of the group. A label that fails to render is omitted. */
#include "common/core/api/api_list_common.h"

#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/integrations/route_labels.h"

#include <stdlib.h>

static int compare(const void *x, const void *y)
{
    const struct notice_alert *a = x, *b = y;
    int c = labels_cmp_alert(a->labels, b->labels);

    return c != 0 ? c : a->fp < b->fp ? -1 : 1;
}

static struct notice notice_of(const struct api_v2 *api, const struct group *group, struct arena *a)
{
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, group_size(group));
    bool resolved = true;
    size_t n = 0;

    for (const struct group_alert *m = group_alerts(group); m != NULL; m = TAILQ_NEXT(m, link)) {
        const struct alert *alert = m->alert;

        v[n++] =
            (struct notice_alert){.labels = alert_labels(alert, a),
                                  .annotations = alert_annotations(alert, a),
                                  .starts_wall_ms = alert->starts_wall_ms,
                                  .ends_wall_ms = alert->firing ? WALL_ABSENT : alert->ends_wall_ms,
                                  .resolved = !alert->firing,
                                  .generator_url = alert_generator_url(alert, a),
                                  .fp = alert->fp};
        resolved = resolved && !alert->firing;
    }
    if (n > 1)
        qsort(v, n, sizeof(*v), compare);
    return (struct notice){.receiver = group_route(group)->receiver->name,
                           .group_key = group_key(group),
                           .group_labels = group_labels(group),
                           .common_labels = notice_common_labels(v, n, a),
                           .common_annotations = notice_common_annotations(v, n, a),
                           .alerts = v,
                           .alerts_n = n,
                           .resolved = resolved,
                           .external_url = api->external_url,
                           .reason = STR("unknown")};
}

void api_add_route_labels(const struct api_v2 *api, struct buf *b, const struct group *group,
                          struct arena *scratch, struct now now, size_t *cost)
{
    struct labels labels = group_route(group)->labels;
    struct integration_env env = {.templates = api->templates, .now = now, .zones = api->zones};
    struct notice notice;

    if (route_labels_are_templates(labels)) {
        notice = notice_of(api, group, scratch);
        *cost += labels.n * API_COST_TEMPLATE;
        labels = route_labels_render(labels, &notice, &env, scratch);
    }
    api_add_labels(b, labels);
}
