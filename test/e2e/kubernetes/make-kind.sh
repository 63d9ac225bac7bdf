#!/bin/sh
# Runs `make kind` on a cluster of its own, and deletes that cluster.
set -eu
clusters=$(kind get clusters)
if echo "$clusters" | grep -qx tidemark; then
  echo "test-kind: the kind cluster tidemark exists already; delete it with: kind delete cluster --name tidemark" >&2
  exit 1
fi
# With KUBECONFIG, `make kind` would install Tidemark into the user's current context, and kill its pods.
unset KUBECONFIG
trap 'kind delete cluster --name tidemark --kubeconfig .cache/kind.kubeconfig' EXIT
trap 'exit 130' INT TERM
make kind
