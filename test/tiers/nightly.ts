import { NEWEST_RELEASE, RELEASES } from "../harness/releases.ts";
import { WALK_COUNTS } from "../explorer/bounds.ts";
import { NIGHTLY_ONLY } from "../jest/integration.ts";
import type { Step, Suite } from "./step.ts";

/** No step runs more consecutive seeds than this, so no two dates share a seed. */
const SEEDS_PER_DATE = 1000;

/** 2026-12-31 gives 261231000. @throws Error unless `date` is a date in the form YYYY-MM-DD. */
export function firstSeedOf(date: string): number {
  const isValid = /^\d{4}-\d\d-\d\d$/.test(date) && new Date(date).toJSON()?.startsWith(date);
  if (!isValid) throw new Error(`DATE must be a date in the form YYYY-MM-DD, not "${date}"`);
  return Number(date.slice(2).replaceAll("-", "")) * SEEDS_PER_DATE;
}

const conformance = (name: string, ARGS: string): Suite => ({
  name,
  needs: ["g++", "java", "kcat", "maven", "zstd"],
  steps: [{ target: "conformance", variables: { ARGS } }],
});

const scenarioPrefix = (number: string): string => `test/e2e/kubernetes/scenarios/${number.padStart(2, "0")}-`;

const kubernetes = (name: string, scenarios: string, needs: Suite["needs"] = []): Suite => ({
  name,
  needs: ["ip", "iptables", "java", "maven", ...needs],
  steps: [
    {
      target: "e2e-kubernetes",
      variables: { S: scenarios },
      programs: scenarios.split(" ").map(scenarioPrefix),
      cleanup: "kube-down",
    },
  ],
});

const rollFrom = (release: string): Step => ({ target: "compat-roll", label: release, variables: { FROM: release } });

/** A date has more walks than other seeds. */
const firstWalkOf = (firstSeed: number): number => (firstSeed / SEEDS_PER_DATE) * WALK_COUNTS.large;

const seededParts = (SEED: number): readonly Suite[] => [
  {
    name: "simulation",
    needs: [],
    steps: [
      { target: "sim-ci", variables: { ARGS: `200 ${SEED} --no-plants` } },
      ...["flipped-epochs", "synced-damage"].map((label) => ({
        target: "sim",
        label,
        variables: { SEED, SEEDS: 10, ARGS: `--with ${label} --quiet` },
      })),
      { target: "sim-store", variables: { SEED, SEEDS: 100, ARGS: `--from ${NEWEST_RELEASE} --quiet` } },
      { target: "sim-mirror", variables: { SEED, SEEDS: 60, ARGS: "--quiet --keep-going --coverage" } },
      { target: "sim-restores", variables: { ARGS: `100 ${SEED + 500}` } },
      { target: "sim-backup-age", variables: { ARGS: `--seed ${SEED}` } },
    ],
  },
  { name: "convergence", needs: [], steps: [{ target: "sim-operator", variables: { SEED, SEEDS: 500 } }] },
  { name: "plants", needs: [], steps: [{ target: "sim-plants" }] },
  {
    name: "fuzzing",
    needs: ["java", "maven"],
    steps: [
      { target: "test-properties", variables: { SEED } },
      { target: "fuzz", variables: { SEED, MINUTES: 3 } },
      { target: "protobuf-check", variables: { SEED } },
      { target: "avro-check", variables: { SEED } },
      { target: "encoding-check", variables: { SEED } },
    ],
  },
  {
    name: "faults",
    needs: ["gcc", "ip", "iptables", "java", "maven", "strace"],
    steps: [
      { target: "histories", variables: { SEED } },
      { target: "histories", label: "unsynced", variables: { SEED, UNSYNCED: 1 } },
      { target: "chaos", variables: { SEED } },
      { target: "chaos", label: "unsynced", variables: { SEED, UNSYNCED: 1 } },
      { target: "chaos", label: "object store", variables: { SEED, STORE: 1 } },
      { target: "chaos-wal", variables: { SEED } },
      { target: "power-cuts", variables: { SEED } },
      { target: "test", label: "Garage", variables: { T: "test/object-store", TIDEMARK_TEST_STORE: "garage" } },
      { target: "conformance-outage" },
      { target: "client-state" },
      { target: "bench-counts", programs: ["bench/cost/"] },
      { target: "bench-limits", programs: ["bench/limits/"] },
    ],
  },
  {
    name: "explorer",
    needs: [],
    steps: [{ target: "explore", variables: { ARGS: `--large --seed ${firstWalkOf(SEED)}` } }],
  },
];

const fixedParts: readonly Suite[] = [
  { name: "soak", needs: ["etcd"], steps: [{ target: "soak", variables: { MINUTES: 45 } }] },
  {
    name: "integration",
    needs: ["gcc"],
    steps: [{ target: "test", variables: { T: NIGHTLY_ONLY.join(" ") } }],
  },
  { name: "releases", needs: [], steps: RELEASES.map(rollFrom) },
  conformance("clients", "--clients libraries"),
  conformance("clients-secure", "--clients libraries --secure"),
  conformance("applications", "--clients applications"),
  conformance("applications-secure", "--clients applications --secure"),
  {
    name: "kafka",
    needs: ["chromium", "java", "maven"],
    steps: [
      { target: "protocol" },
      { target: "dump-check" },
      { target: "client-config-check" },
      { target: "conformance-security" },
      { target: "conformance-tiering" },
      { target: "conformance-dead-letters" },
      { target: "conformance-fetch" },
      { target: "conformance-backup" },
      { target: "test-console-kafka" },
    ],
  },
  { name: "slow-link", needs: ["ip", "java", "maven"], steps: [{ target: "slow-link" }] },
  { name: "degraded", needs: ["gcc", "ip", "java", "maven", "nft"], steps: [{ target: "degraded" }] },
  { name: "migration", needs: ["java", "maven", "postgresql"], steps: [{ target: "conformance-mirroring" }] },
  {
    name: "operator",
    needs: ["etcd"],
    steps: [
      { target: "test-crds-oldest" },
      { target: "rules-check" },
      { target: "panels-check" },
      { target: "drill" },
      { target: "scale" },
    ],
  },
  {
    name: "packaging",
    needs: ["ip", "iptables", "java", "maven", "qemu"],
    steps: [
      { target: "demo" },
      { target: "package-check" },
      { target: "test-container", variables: { S: "pages core dev features" } },
      { target: "test-compose" },
      { target: "test-testcontainers" },
      { target: "test-image-arm" },
      { target: "test-kind", cleanup: "kube-down" },
    ],
  },
  { name: "dockerfile", needs: ["debootstrap", "ip", "iptables"], steps: [{ target: "test-dockerfile" }] },
  kubernetes("kubernetes-faults", "3 4 6 9 10 11 12 13 15 16 17 18 19 20 21 22 23 26 29 60 63"),
  kubernetes("kubernetes-security", "32 33 34 36 43 44 45 53 54 62 64 66", ["kcat"]),
  kubernetes("kubernetes-tenants", "41 67 68"),
  kubernetes("kubernetes-data", "25 27 37 40 42 46 48 49 51 52 55 59"),
  kubernetes("kubernetes-volumes", "56 57 58 61"),
];

/** The checks that `make ci` omits. Each part must finish within an hour on two cores. */
export const nightlyParts = (firstSeed: number): readonly Suite[] => [...seededParts(firstSeed), ...fixedParts];
