"""Validates Kubernetes manifests against the schemas in packages from PyPI. Unknown fields are errors, as with
`kubectl apply --validate=strict`.

Usage: validate.py KUBERNETES_VERSION <manifests.yaml. Prints one line for each invalid object."""
import importlib
import sys

import kubernetes_validate
import pydantic
import yaml

CUSTOM_RESOURCES = {"monitoring.coreos.com/v1": "cloudcoil.models.prometheus_operator.v1",
                    "cert-manager.io/v1": "cloudcoil.models.cert_manager.v1"}


def error_in(manifest, version):
    try:
        if module := CUSTOM_RESOURCES.get(manifest["apiVersion"]):
            getattr(importlib.import_module(module), manifest["kind"]).model_validate(manifest, extra="forbid", by_name=False)
        else:
            kubernetes_validate.validate(manifest, version, strict=True)
    except pydantic.ValidationError as e:
        return "; ".join(f"{'.'.join(map(str, error['loc']))}: {error['msg']}" for error in e.errors())
    except kubernetes_validate.ValidationError as e:
        return f"{'.'.join(map(str, e.path))}: {e.message}"
    return None


if __name__ == "__main__":
    for document in filter(None, yaml.safe_load_all(sys.stdin)):
        if found := error_in(document, sys.argv[1]):
            print(f"{document['kind']} {document['metadata']['name']}: {found}")
