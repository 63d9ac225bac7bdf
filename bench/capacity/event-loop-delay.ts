/* The brokers' signal of saturation, read as Prometheus reads it. */
import type { RunningBroker } from "../../test/harness/systems/system.ts";

interface Samples {
  readonly count: number;
  readonly seconds: number;
}

async function samplesOf(metricsUrl: string): Promise<Samples> {
  const page = await (await fetch(metricsUrl)).text();
  const read = (name: string): number =>
    Number(new RegExp(`^tidemark_event_loop_delay_seconds_${name} (.*)`, "m").exec(page)?.[1]);
  return { count: read("count"), seconds: read("sum") };
}

/**
 * Scrapes the brokers now, and again when the returned function is called. That function resolves to the highest of
 * the brokers' mean event loop delays between the scrapes, or to undefined if the brokers have no such metric.
 */
export async function watchEventLoops(brokers: readonly RunningBroker[]): Promise<() => Promise<number | undefined>> {
  const urls = brokers.flatMap(({ metricsUrl }) => metricsUrl ?? []);
  const before = await Promise.all(urls.map(samplesOf));
  return async () => {
    const after = await Promise.all(urls.map(samplesOf));
    const meansMs = after.map(({ count, seconds }, index) => {
      return (1000 * (seconds - before[index]!.seconds)) / (count - before[index]!.count);
    });
    const highestMs = Math.max(...meansMs);
    return Number.isFinite(highestMs) ? highestMs : undefined;
  };
}
