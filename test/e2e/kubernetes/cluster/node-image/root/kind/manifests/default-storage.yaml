# A default StorageClass with the name and binding mode of the one in kind's official image.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: tidemark.dev/local-volumes
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: local-volumes, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: local-volumes }
rules:
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, watch] }
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [get, create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: local-volumes }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: local-volumes }
subjects: [{ kind: ServiceAccount, name: local-volumes, namespace: kube-system }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: local-volumes, namespace: kube-system }
spec:
  selector: { matchLabels: { app: local-volumes } }
  template:
    metadata: { labels: { app: local-volumes } }
    spec:
      serviceAccountName: local-volumes
      terminationGracePeriodSeconds: 0
      containers:
        - name: provisioner
          image: localhost/base:1
          command: [provision-volumes]
          env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          volumeMounts:
            - { name: programs, mountPath: /usr/local/bin, readOnly: true }
            - { name: volumes, mountPath: /var/local-volumes }
      volumes:
        - { name: programs, hostPath: { path: /usr/local/bin } }
        - { name: volumes, hostPath: { path: /var/local-volumes, type: DirectoryOrCreate } }
