apiVersion: v2
name: mailraft
description: Outbound mail relay that runs as a cluster, with a replicated queue
type: application
kubeVersion: ">=1.28.0-0"
# packaging/build replaces both by the version of pom.xml.
version: 0.0.0
appVersion: latest
