# kind applies this file, which must contain an object. The pod network itself needs none: see start-node.
apiVersion: v1
kind: ConfigMap
metadata: { name: pod-network, namespace: kube-system }
