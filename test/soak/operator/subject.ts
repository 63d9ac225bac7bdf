import { until } from "#testing/until.ts";
import { ControlPlane, withMemory } from "../../harness/played-cluster/control-plane.ts";
import type { OperatorProcess } from "../../harness/played-cluster/operator-process.ts";
import type { Exception } from "../growth.ts";
import { type Measures, ownedBy, seriesOf } from "../sampler.ts";
import type { StartSubject } from "../subject.ts";
import { Churn, CYCLES_PER_LARGE_CLUSTER } from "./churn.ts";
import { NAMESPACE } from "./namespace.ts";

const EXCEPTIONS: readonly Exception[] = [
  { measure: /KubernetesObjects\.#told$/, valueMax: 1000, reason: "the last 1,000 Events are kept to omit duplicates" },
  { measure: /KubernetesObjects\.#inMinute$/, valueMax: 200, reason: "the counts of Events are cleared every minute" },
  { measure: /SlimObjects\.#conditions$/, valueMax: 4000, reason: "Topics and Users each share 2,000 conditions" },
  { measure: /LayeredMap\.#changes$/, valueMax: 2000, reason: "each map merges its changes when it has 128" },
  { measure: /ChangeIndex\.#topics$/, valueMax: 10_100, reason: "a controller keeps 10,000 deleted topics (ADR 31)" },
  { measure: /EventHistory\.#entries$/, perCycleMax: 20, reason: "a controller keeps 2 MiB of events (ADR 46)" },
  {
    measure: /: all (objects of (Object|Array)|array elements|map and set entries)$/,
    perCycleMax: 100,
    reason: "the contents of the collections that have exceptions",
  },
];

const scrape = (operator: OperatorProcess): Promise<string> =>
  until(`${operator.name} serves its metrics`, async () => (await operator.get("/metrics")).text(), {
    retriesErrors: true,
    hasExited: () => !operator.isRunning,
  });

/** The active operator and its standby, against a real API server. */
export const startOperator: StartSubject = async ({ directory, sampler }) => {
  const { flags = [], environment } = withMemory(1000);
  const plane = await ControlPlane.start({
    say: console.error,
    folder: directory,
    flags,
    // A census blocks the operator. A takeover would discard whatever has leaked.
    environment: { ...environment, ...sampler.env, LEASE_DURATION_SECONDS: "120" },
  });
  const { operators } = plane;
  await plane.createNamespace(NAMESPACE);
  const churn = await Churn.start(plane);
  const measure = async (operator: OperatorProcess): Promise<Measures> =>
    ownedBy(operator.name, { ...seriesOf(await scrape(operator)), ...(await sampler.process(operator.pid)) });
  return {
    exceptions: EXCEPTIONS,
    cyclesPerRound: CYCLES_PER_LARGE_CLUSTER,
    coreShare: 0.1,
    pids: () => operators.map(({ pid }) => pid),
    cycle: (number) => churn.cycle(number),
    async sample() {
      await churn.settle();
      const measures = ownedBy("Kubernetes", await churn.namespace.measure());
      for (const own of await Promise.all(operators.map(measure))) Object.assign(measures, own);
      return measures;
    },
    async stop() {
      await churn.stop();
      await plane.stop();
    },
  };
};
