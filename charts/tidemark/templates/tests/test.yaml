{{- $namespace := include "tidemark.watchNamespaces" . | fromJsonArray | first | default .Release.Namespace }}
{{- $subject := dict "kind" "ServiceAccount" "name" "tidemark-test" "namespace" .Release.Namespace }}
# `helm test`: creates a one-broker cluster and a topic in {{ $namespace }}, produces, consumes, and deletes both.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: tidemark-test
  namespace: {{ .Release.Namespace }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tidemark-test
  namespace: {{ $namespace }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
rules:
  - apiGroups: [tidemark.dev]
    resources: [clusters, topics]
    verbs: [create]
  - apiGroups: [tidemark.dev]
    resources: [clusters, topics]
    resourceNames: [tidemark-test]
    verbs: [get, delete]
  # The client settings of the test's own cluster.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [tidemark-test-admin]
    verbs: [get]
  # To verify that everything was deleted.
  - apiGroups: ["", apps, tidemark.dev]
    resources: [pods, persistentvolumeclaims, statefulsets, metadatashards]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tidemark-test
  namespace: {{ $namespace }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tidemark-test
subjects:
  - {{- toYaml $subject | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: tidemark-test
  namespace: {{ .Release.Namespace }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ add .Values.test.timeoutSeconds 60 }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: tidemark-test
        app.kubernetes.io/instance: {{ .Release.Name }}
        app.kubernetes.io/part-of: tidemark
    spec:
      restartPolicy: Never
      serviceAccountName: tidemark-test
      automountServiceAccountToken: true
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "tidemark.podSecurity" . | nindent 8 }}
      containers:
        - name: test
          image: {{ include "tidemark.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/local/bin/node, --disable-warning=ExperimentalWarning, operator/chart-test.ts]
          env:
            - name: TEST_NAMESPACE
              value: {{ $namespace | quote }}
            - name: TEST_TIMEOUT_SECONDS
              value: {{ .Values.test.timeoutSeconds | quote }}
            - name: TEST_PULL_SECRETS
              value: {{ .Values.image.pullSecrets | default list | toJson | quote }}
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
            limits:
              memory: 256Mi
          securityContext:
            {{- include "tidemark.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
