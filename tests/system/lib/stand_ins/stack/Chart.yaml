apiVersion: v2
name: stack
description: Stands in for kube-prometheus-stack. Renders extraManifests, and passes the merged values to the tests.
version: 88.5.3
