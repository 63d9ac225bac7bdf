import path from "node:path";
import { say } from "../figures/context.ts";
import { residentBytes, sleep } from "../measurement/machine.ts";
import { meanRatio } from "../measurement/statistics.ts";
import { root } from "../systems/jars.ts";
import { tidemarkOf } from "../systems/tidemark-system.ts";
import { DIRECTORY } from "../tiering/bench.ts";
import { type Sizes, spread } from "./registry.ts";

/** A start is short and noisy, so a round has several. */
const PAIRS_PER_ROUND = 4;

type Cost = Record<"startup, ms" | "idle memory, MB", number>;

async function costOf(
  checkout: string,
  { servesHttp, idleMs }: { servesHttp: boolean; idleMs: number },
): Promise<Cost> {
  const running = await tidemarkOf(checkout).start(path.join(DIRECTORY, "off"), { isAlone: true, servesHttp });
  try {
    await sleep(idleMs);
    return { "startup, ms": running.startMs, "idle memory, MB": residentBytes(running.brokers[0]!.pid) / 1e6 };
  } finally {
    await running.stop();
  }
}

/** Startup and idle memory of one packaged broker without the registry, in this checkout and in `base`. */
export async function measureWhileOff({ rounds, windowMs }: Sizes, base: string): Promise<void> {
  // The first start builds the package and fills the compile cache.
  for (const checkout of [base, root]) await costOf(checkout, { servesHttp: true, idleMs: 0 });
  for (const servesHttp of [false, true]) {
    const [there, here]: [Cost[], Cost[]] = [[], []];
    for (let pair = 0; pair < rounds * PAIRS_PER_ROUND; pair++) {
      for (const checkout of pair % 2 === 0 ? [base, root] : [root, base]) {
        (checkout === root ? here : there).push(await costOf(checkout, { servesHttp, idleMs: windowMs / 2 }));
      }
    }
    say(`registry off, ${servesHttp ? "with" : "without"} the HTTP API, ${here.length} pairs`);
    for (const figure of ["startup, ms", "idle memory, MB"] as const) {
      const [before, now] = [there, here].map((costs) =>
        spread(
          costs.map((cost) => cost[figure]),
          1,
        ),
      );
      const { mean, low, high } = meanRatio(here.map((cost, pair) => cost[figure] / there[pair]![figure]));
      const ratio = `${mean.toFixed(3)} × (95 %: ${low.toFixed(3)} … ${high.toFixed(3)})`;
      say(`  ${figure}: ${before} there, ${now} here; ${ratio}`);
    }
  }
}
