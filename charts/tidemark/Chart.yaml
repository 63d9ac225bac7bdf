apiVersion: v2
name: tidemark
description: Kubernetes operator for Tidemark, a replicated log that speaks the Kafka protocol
type: application
# `make chart` copies both versions from package.json.
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.31.0-0"
keywords: [kafka, log, streaming, operator]
annotations:
  artifacthub.io/license: Apache-2.0
