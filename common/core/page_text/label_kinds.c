#include "common/core/page_text/label_kinds.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"

#define STATE_METRICS STR("kube-state-metrics")

struct str label_value_without_port(struct str value)
{
    size_t end = value.n;

    while (end > 0 && ascii_is_digit(value.p[end - 1]))
        end--;
    return end > 1 && end < value.n && value.p[end - 1] == ':' ? str_sub(value, 0, end - 1) : value;
}

static enum label_kind kind_of_name(struct str name)
{
    if (STR_IS_ONE_OF(name, "alertname", "severity", "site", "team"))
        return LABEL_HEADING;
    if (STR_IS_ONE_OF_NOCASE(name, "instance", "host", "hostname"))
        return LABEL_HOST;
    if (STR_IS_ONE_OF(name, "service", "job", "metrics_path", "prometheus", "prometheus_replica",
                      "uid", "helm_sh_chart", "pod_template_hash", "sender", "dedup_key",
                      "refired_at", "severity_rises") ||
        str_contains(name, STR("kubernetes_io_")) || str_starts(name, STR("__")))
        return LABEL_SCRAPE;
    if (STR_IS_ONE_OF(name, "pod", "node"))
        return LABEL_PLACEMENT;
    if (STR_IS_ONE_OF(name, "cluster", "env", "environment", "region"))
        return LABEL_SCOPE;
    return str_eq_c(name, "namespace") ? LABEL_NAMESPACE : LABEL_OBJECT;
}

/* Returns the value of the label `job` or `service` if it names an exporter, and otherwise "". */
static struct str exporter_in(struct labels labels, struct str name)
{
    struct str value = labels_get(labels, name);
    bool is_exporter = str_contains(value, STR("exporter")) || str_contains(value, STATE_METRICS) ||
                       str_ends(value, STR("kubelet")) || str_ends(value, STR("cadvisor"));

    return is_exporter ? value : STR_EMPTY;
}

/* Prometheus adds the exporter's own pod and container to a series that lacks these labels. */
static bool belongs_to(const struct label *l, struct str exporter)
{
    if (exporter.n == 0)
        return false;
    if (str_eq_c(l->name, "instance"))
        return str_contains(exporter, STATE_METRICS);
    if (str_eq_c(l->name, "container"))
        return str_ends(exporter, l->value);
    return STR_IS_ONE_OF(l->name, "job", "service", "pod") && str_contains(l->value, exporter);
}

bool label_value_is_ip_and_port(struct str value)
{
    struct str host = label_value_without_port(value);
    size_t at = 0;

    while (at < host.n && (ascii_is_digit(host.p[at]) || host.p[at] == '.'))
        at++;
    return host.n < value.n && (at == host.n || host.p[0] == '[');
}

void label_kinds_of(struct labels labels, enum label_kind *kinds)
{
    struct str job = exporter_in(labels, STR("job")), service = exporter_in(labels, STR("service"));
    bool has_namespace = false, has_placement = false;

    for (size_t i = 0; i < labels.n; i++) {
        const struct label *l = &labels.v[i];

        kinds[i] =
            belongs_to(l, job) || belongs_to(l, service) ? LABEL_EXPORTER : kind_of_name(l->name);
        has_namespace |= kinds[i] == LABEL_NAMESPACE;
        has_placement |= kinds[i] == LABEL_PLACEMENT;
    }
    /* On Kubernetes, `endpoint` is the name of the scraped port, and a pod or a node is a better
     * name for the scraped address. */
    for (size_t i = 0; has_namespace && i < labels.n; i++) {
        const struct label *l = &labels.v[i];

        if (str_eq_c(l->name, "endpoint") && !str_contains(l->value, STR("/")))
            kinds[i] = LABEL_SCRAPE;
        else if (has_placement && str_eq_c(l->name, "instance") &&
                 label_value_is_ip_and_port(l->value))
            kinds[i] = job.n + service.n > 0 ? LABEL_EXPORTER : LABEL_SCRAPE;
    }
}
