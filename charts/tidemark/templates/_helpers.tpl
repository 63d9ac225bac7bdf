{{- define "tidemark.selectorLabels" -}}
app.kubernetes.io/name: tidemark-operator
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: operator
{{- end }}

{{- define "tidemark.labels" -}}
{{ include "tidemark.selectorLabels" . }}
app.kubernetes.io/part-of: tidemark
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "tidemark.image" -}}
{{- with .Values.image -}}
{{- if .digest -}}
{{ .repository }}@{{ .digest }}
{{- else -}}
{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Name of cluster-scoped objects. It includes the namespace, so that two releases do not collide. */}}
{{- define "tidemark.clusterName" -}}
tidemark-operator-{{ .Release.Namespace }}
{{- end }}

{{/* The watched namespaces as a JSON list; empty means all. */}}
{{- define "tidemark.watchNamespaces" -}}
{{ .Values.watchNamespaces | uniq | sortAlpha | toJson }}
{{- end }}

{{/* Takes the name of a value and its quantity of memory. */}}
{{- define "tidemark.mebibytes" -}}
{{- $quantity := last . | toString -}}
{{- if hasSuffix "Gi" $quantity -}}
{{- mulf (trimSuffix "Gi" $quantity | float64) 1024 | int -}}
{{- else if hasSuffix "Mi" $quantity -}}
{{- trimSuffix "Mi" $quantity | int -}}
{{- else -}}
{{- fail (printf "%s is %q: must be in Mi or Gi" (first .) $quantity) -}}
{{- end -}}
{{- end }}

{{/* Memory that the operator needs for its capacity (docs/how-to/sizing.md); 0 if no capacity is set. */}}
{{- define "tidemark.neededMebibytes" -}}
{{- /* Absent where an upgrade reuses the values of an earlier chart. */ -}}
{{- $capacity := .Values.capacity | default dict -}}
{{- if or $capacity.clusters $capacity.partitions $capacity.topics -}}
{{- $clusters := max 1 $capacity.clusters -}}
{{- $threads := min $clusters (div $capacity.partitions 2000) -}}
{{- add 160 (mul $threads 40) (div (add (mul $clusters 1500) (mul $capacity.partitions 3) (mul $capacity.topics 10)) 1000) -}}
{{- else -}}
0
{{- end -}}
{{- end }}

{{/* The operator's resources, with as much memory as its capacity needs. */}}
{{- define "tidemark.resources" -}}
{{- $resources := deepCopy (.Values.resources | default dict) -}}
{{- $needed := include "tidemark.neededMebibytes" . | int -}}
{{- range $kind := ternary (list "requests" "limits") list (gt $needed 0) -}}
{{- $given := get $resources $kind | default dict -}}
{{- $name := printf "resources.%s.memory" $kind -}}
{{- if lt (include "tidemark.mebibytes" (list $name ($given.memory | default "0Mi")) | int) $needed -}}
{{- $_ := set $resources $kind (set $given "memory" (printf "%dMi" $needed)) -}}
{{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end }}

{{/* The main thread's heap in megabytes: the memory limit less what Node needs beside it. */}}
{{- define "tidemark.heapMegabytes" -}}
{{- $limit := include "tidemark.resources" . | fromYaml | dig "limits" "memory" "4Gi" | toString -}}
{{- $megabytes := include "tidemark.mebibytes" (list "resources.limits.memory" $limit) | int -}}
{{- if lt $megabytes 144 -}}
{{- fail (printf "resources.limits.memory is %q: must be at least 144Mi" $limit) -}}
{{- end -}}
{{- sub $megabytes 112 -}}
{{- end }}

{{/* User of the pods: "fixed", or "platform" on OpenShift, which assigns user ids per namespace. */}}
{{- define "tidemark.user" -}}
{{- /* Absent where an upgrade reuses the values of an earlier chart. */ -}}
{{- $user := .Values.podUser | default "auto" -}}
{{- if ne $user "auto" -}}
{{ $user }}
{{- else -}}
{{ ternary "platform" "fixed" (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- end -}}
{{- end }}

{{/* The restricted profile. */}}
{{- define "tidemark.podSecurity" -}}
runAsNonRoot: true
{{- if eq (include "tidemark.user" .) "fixed" }}
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
{{- end }}
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "tidemark.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}
