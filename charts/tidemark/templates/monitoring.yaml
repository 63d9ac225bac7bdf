{{- with .Values.monitoring }}
{{- if .podMonitor.enabled }}
{{- $namespaces := include "tidemark.watchNamespaces" $ | fromJsonArray }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tidemark-operator
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "tidemark.labels" $ | nindent 4 }}
    {{- with .podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "tidemark.selectorLabels" $ | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ .podMonitor.interval }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tidemark-brokers
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "tidemark.labels" $ | nindent 4 }}
    {{- with .podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  namespaceSelector:
    {{- if $namespaces }}
    matchNames: {{ $namespaces | toJson }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: tidemark
      app.kubernetes.io/component: broker
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ .podMonitor.interval }}
      relabelings:
        # The Cluster's name, under a name that nothing else uses: alerts and dashboards group by it.
        - sourceLabels: [__meta_kubernetes_pod_label_tidemark_dev_cluster]
          targetLabel: tidemark_cluster
{{- end }}
{{- if .prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: tidemark
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "tidemark.labels" $ | nindent 4 }}
    {{- with .prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $rules := $.Files.Get "rules/tidemark.yaml" | replace `namespace=~".+"` (printf "namespace=%q" $.Release.Namespace) }}
  {{- if .prometheusRule.runbooks }}
  {{- $rules | replace "RUNBOOKS" .prometheusRule.runbooks | nindent 2 }}
  {{- else }}
  {{- $rules | replace "runbook_url: RUNBOOKS" "runbook: docs/runbooks" | nindent 2 }}
  {{- end }}
{{- end }}
{{- if .dashboards.enabled }}
{{- range $path, $_ := $.Files.Glob "dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tidemark-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "tidemark.labels" $ | nindent 4 }}
    {{ $.Values.monitoring.dashboards.label }}: {{ $.Values.monitoring.dashboards.labelValue | quote }}
  {{- with $.Values.monitoring.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  tidemark-{{ base $path }}: |
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
