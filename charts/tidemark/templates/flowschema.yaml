{{- /* Absent where an upgrade reuses the values of an earlier chart. */ -}}
{{- $flowSchema := .Values.flowSchema | default dict }}
{{- if $flowSchema.enabled }}
{{- $name := include "tidemark.clusterName" . }}
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ $name }}-lease
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration:
    name: leader-election
  # Behind Kubernetes' own components, and before the schema for all service accounts (9000).
  matchingPrecedence: 1000
  distinguisherMethod:
    type: ByUser
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: {{ .Values.serviceAccount.name }}
            namespace: {{ .Release.Namespace }}
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: [get, create, update]
          namespaces: [{{ .Release.Namespace | quote }}]
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ $name }}-metadata
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration:
    name: {{ $name }}-metadata
  matchingPrecedence: 1000
  distinguisherMethod:
    type: ByNamespace
  rules:
    - subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: {{ .Values.serviceAccount.name }}
            namespace: {{ .Release.Namespace }}
      resourceRules:
        - apiGroups: [tidemark.dev]
          resources: [metadatashards]
          verbs: ["*"]
          namespaces: ["*"]
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: {{ $name }}-metadata
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: {{ $flowSchema.shares | default 20 }}
    # Lent seats come back only after seconds, and an election cannot wait for that.
    lendablePercent: 0
    limitResponse:
      type: Queue
      queuing:
        queues: 64
        handSize: 6
        queueLengthLimit: 50
{{- end }}
