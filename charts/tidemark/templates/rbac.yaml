{{- if .Values.rbac.create }}
{{- $subject := dict "kind" "ServiceAccount" "name" .Values.serviceAccount.name "namespace" .Release.Namespace }}
{{- $namespaces := include "tidemark.watchNamespaces" . | fromJsonArray }}
# The Lease names the active operator and its address.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tidemark-operator-leader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [tidemark-operator]
    verbs: [get, update, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tidemark-operator-leader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tidemark-operator-leader
subjects:
  - {{- toYaml $subject | nindent 4 }}
{{- range $namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tidemark-operator
  namespace: {{ . }}
  labels:
    {{- include "tidemark.labels" $ | nindent 4 }}
rules:
  {{- include "tidemark.rules" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tidemark-operator
  namespace: {{ . }}
  labels:
    {{- include "tidemark.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tidemark-operator
subjects:
  - {{- toYaml $subject | nindent 4 }}
{{- end }}
{{- if or (not $namespaces) .Values.rbac.nodes .Values.rbac.lostVolumes .Values.rbac.namespaces .Values.rbac.serviceAccountKeys }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "tidemark.clusterName" . }}
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
rules:
  {{- if not $namespaces }}
  {{- include "tidemark.rules" . | nindent 2 }}
  {{- end }}
  {{- if .Values.rbac.nodes }}
  # The zone of a broker's node, for spec.rack.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  {{- end }}
  {{- if .Values.rbac.lostVolumes }}
  # Whether a broker's local volume matches any node, for spec.storage.replaceLostVolumes.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  {{- end }}
  {{- if .Values.rbac.namespaces }}
  # The labels of namespaces, for spec.allowedNamespaces.selector.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  {{- end }}
  {{- if .Values.rbac.serviceAccountKeys }}
  - nonResourceURLs: [/.well-known/openid-configuration, /openid/v1/jwks]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "tidemark.clusterName" . }}
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "tidemark.clusterName" . }}
subjects:
  - {{- toYaml $subject | nindent 4 }}
{{- end }}
{{- if or .Values.rbac.aggregate .Values.rbac.aggregateWithoutClusters }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "tidemark.clusterName" . }}-view
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [tidemark.dev]
    resources: [topics, users, schemas, topics/status, users/status, schemas/status]
    verbs: [get, list, watch]
  {{- if .Values.rbac.aggregate }}
  - apiGroups: [tidemark.dev]
    resources: [clusters, clusters/status]
    verbs: [get, list, watch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "tidemark.clusterName" . }}-edit
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [tidemark.dev]
    resources: [topics, users, schemas]
    verbs: [create, update, patch, delete, deletecollection]
  {{- if .Values.rbac.aggregate }}
  - apiGroups: [tidemark.dev]
    resources: [clusters]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [tidemark.dev]
    resources: [clusters/scale]
    verbs: [get, update, patch]
  {{- end }}
{{- end }}
{{- end }}
