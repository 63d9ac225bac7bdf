import type { Suite } from "./step.ts";

/** The checks that a change must pass. Their seeds are fixed, so that a change cannot fail by chance. */
export const ci: Suite = {
  name: "ci",
  needs: ["chromium", "etcd", "gcc", "ip", "iptables", "java", "maven", "strace"],
  steps: [
    { target: "test" },
    { target: "check" },
    // With their share of each further mode, 60 ordinary seeds make 100 seeds.
    { target: "sim-ci", variables: { ARGS: "60 --no-plants" }, inBackground: true },
    { target: "test-integration" },
    { target: "compat" },
    { target: "compat-roll" },
    { target: "chart-lint" },
    { target: "workflows-check" },
    { target: "test-crds" },
    { target: "e2e" },
    { target: "demo" },
    { target: "conformance-ci" },
    { target: "bench-counts" },
    { target: "e2e-kubernetes", variables: { S: "core" }, cleanup: "kube-down" },
  ],
};
