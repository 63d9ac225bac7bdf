apiVersion: apps/v1
kind: Deployment
metadata:
  name: tidemark-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "tidemark.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  revisionHistoryLimit: 3
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  selector:
    matchLabels:
      {{- include "tidemark.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "tidemark.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- /* Without this annotation, the emptyDir keeps the cluster autoscaler from removing the node. */}}
        {{- $defaults := dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp" }}
        {{- mergeOverwrite $defaults (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ .Values.serviceAccount.name }}
      terminationGracePeriodSeconds: 15
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- include "tidemark.podSecurity" . | nindent 8 }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "tidemark.selectorLabels" . | nindent 20 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: operator
          image: {{ include "tidemark.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - /usr/local/bin/node
            # operator/adapters/v8-settings.ts says why.
            - --single-threaded-gc
            - --max-semi-space-size=4
            - --no-allocation-site-pretenuring
            - --heap-growing-percent=50
            - --memory-pool-timeout=1
            - --no-large-page-pool
            - --external-memory-accounted-in-global-limit
            - --external-memory-max-growing-factor=1.5
            - --disable-warning=ExperimentalWarning
            - --max-old-space-size={{ include "tidemark.heapMegabytes" . }}
            - operator/main.ts
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: MEMORY_LIMIT_BYTES
              valueFrom:
                resourceFieldRef:
                  resource: limits.memory
                  divisor: "1"
            - name: WATCH_NAMESPACES
              value: {{ include "tidemark.watchNamespaces" . | fromJsonArray | join "," | quote }}
            - name: OPERATOR_IMAGE
              value: {{ include "tidemark.image" . | quote }}
            - name: BROKER_IMAGE
              value: {{ .Values.brokerImage | default (include "tidemark.image" .) | quote }}
            {{- if eq (include "tidemark.user" .) "platform" }}
            - name: BROKER_USER
              value: platform
            {{- end }}
            - name: CLUSTER_SECURITY
              value: {{ .Values.clusterSecurity | default "Secure" }}
            {{- /* `helm upgrade --reuse-values` from a chart without these values leaves them unset. */}}
            {{- $lease := merge (dict) (.Values.lease | default dict) (dict "durationSeconds" 15 "failoverSeconds" 5) }}
            {{- if gt (int $lease.failoverSeconds) (int $lease.durationSeconds) }}
            {{- fail "lease.failoverSeconds must not exceed lease.durationSeconds" }}
            {{- end }}
            - name: LEASE_DURATION_SECONDS
              value: {{ $lease.durationSeconds | quote }}
            - name: LEASE_FAILOVER_SECONDS
              value: {{ $lease.failoverSeconds | quote }}
            {{- if hasKey .Values "clientDnsCacheSeconds" }}
            - name: CLIENT_DNS_CACHE_SECONDS
              value: {{ .Values.clientDnsCacheSeconds | quote }}
            {{- end }}
            - name: LOG_LEVEL
              value: {{ .Values.logLevel | quote }}
          ports:
            - name: http
              containerPort: 8080
          # The Lease replaces a stalled operator. A restart on a starved node only adds load, so it comes late.
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 12
          # Restarted brokers find the controller through the Service, so a slow operator must stay in it.
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            {{- include "tidemark.resources" . | nindent 12 }}
          securityContext:
            {{- include "tidemark.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        # Node keeps compiled code there: a restarted container starts faster.
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
