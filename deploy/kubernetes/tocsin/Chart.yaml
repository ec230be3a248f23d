apiVersion: v2
name: tocsin
description: An Alertmanager replacement with on-call paging across datacenters. Installs the edges of a site, the global nodes, or both.
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.28.0-0"
