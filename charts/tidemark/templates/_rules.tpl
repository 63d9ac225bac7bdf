{{/* The operator's permissions in each watched namespace: only the verbs that its code uses. */}}
{{- define "tidemark.rules" -}}
# The operator reads the custom resources and writes only their status.
- apiGroups: [tidemark.dev]
  resources: [clusters, topics, users]
  verbs: [get, list, watch]
- apiGroups: [tidemark.dev]
  resources: [schemas]
  verbs: [list, watch]
- apiGroups: [tidemark.dev]
  resources: [clusters/status, topics/status, users/status, schemas/status]
  verbs: [patch]
# The controller's metadata, written by compare-and-swap. It is garbage-collected with the Cluster that owns it.
- apiGroups: [tidemark.dev]
  resources: [metadatashards]
  verbs: [get, list, create, update, patch]
# The objects of a Cluster, written by server-side apply, and the Secrets of Users.
- apiGroups: [""]
  resources: [configmaps, secrets, serviceaccounts]
  verbs: [get, list, watch, create, patch]
- apiGroups: [""]
  resources: [services]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
# A Cluster with spec.console or spec.mirror has Deployments. They are garbage-collected with their Service.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, create, patch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
# A Cluster with spec.monitoring has a PodMonitor of its own.
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors]
  verbs: [get, create, patch, delete]
# A listener with tls.issuerRef has a Certificate of cert-manager.
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, list, create, patch, delete]
# A tlsroute listener has TLSRoutes. The operator needs no access to Gateways.
- apiGroups: [gateway.networking.k8s.io]
  resources: [tlsroutes]
  verbs: [list, create, patch, delete]
# Broker pods are watched, labelled with their ids, and deleted one at a time in a roll.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, patch, delete]
# PVCs are created for new brokers, expanded, and deleted by uid.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
{{- end }}
