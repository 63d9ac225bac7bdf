/* Changes to the CoreDNS that kubeadm installs. */
import { CONTROL_PLANE } from "../../../harness/kubernetes/settings.ts";

// A cached answer would hide for its lifetime that a pod has moved. Names of the world outside do not exist: a refusal
// instead would make resolvers try again and again. They have a block of their own, because the order of plugins is not
// the same in every build of CoreDNS, and `template` would answer for the cluster's names as well.
const corefile = `cluster.local in-addr.arpa ip6.arpa {
  errors
  health
  ready
  cache 1
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    pods insecure
    ttl 1
  }
}
. {
  template ANY ANY {
    rcode NXDOMAIN
  }
}
`;

/** One replica on the control-plane node, which no scenario stops. */
const deployment = {
  spec: {
    replicas: 1,
    template: {
      spec: {
        nodeSelector: { "kubernetes.io/hostname": CONTROL_PLANE },
        containers: [{ name: "coredns", readinessProbe: { periodSeconds: 2 } }],
      },
    },
  },
};

export async function configureDns(kubectl: (args: readonly string[]) => Promise<string>): Promise<void> {
  const patch = (object: string, body: object): Promise<string> =>
    kubectl(["--namespace=kube-system", "patch", object, `--patch=${JSON.stringify(body)}`]);
  await patch("configmap/coredns", { data: { Corefile: corefile } });
  await patch("deployment/coredns", deployment);
  await kubectl(["--namespace=kube-system", "rollout", "status", "deployment/coredns", "--timeout=100s"]);
}
