import type { Evidence } from "./evidence.ts";
import { acknowledgedTo, polledBy, type Transaction } from "./history.ts";

/** Why one transaction comes before another, in Adya's terms. */
export type Dependency = "write-write" | "write-read" | "read-write";

type Edge = readonly [before: Transaction | undefined, after: Transaction | undefined];
type Graph = ReadonlyMap<Transaction, Transaction[]>;

function edgesOf(evidence: Evidence, one: Transaction, dependency: Dependency): Edge[] {
  switch (dependency) {
    case "write-write":
      return acknowledgedTo(one).map((record) => [one, evidence.writerOf(evidence.after(record))]);
    case "write-read":
      return polledBy(one).map((record) => [evidence.writerOf(record), one]);
    case "read-write": {
      const lastRead = new Map(polledBy(one).map((record) => [record.partition, record]));
      return [...lastRead.values()].map((record) => [one, evidence.writerOf(evidence.after(record))]);
    }
  }
}

/** Sets of committed transactions in which each depends on all others. Kosaraju's algorithm. */
export function cyclesOf(evidence: Evidence, dependencies: readonly Dependency[]): Transaction[][] {
  const { committed } = evidence;
  const newGraph = (): Graph => new Map(committed.map((one) => [one, []]));
  const [forwards, backwards] = [newGraph(), newGraph()];
  const edges = dependencies.flatMap((kind) => committed.flatMap((one) => edgesOf(evidence, one, kind)));
  for (const [before, after] of edges) {
    if (before === undefined || after === undefined || !forwards.has(before) || !forwards.has(after)) continue;
    forwards.get(before)?.push(after);
    backwards.get(after)?.push(before);
  }
  const order = searches(forwards, committed).flat().reverse();
  return searches(backwards, order).filter(({ length }) => length > 1);
}

/** What each root adds to a depth-first search, in post-order. Paths are too long for recursion. Uses the edges up. */
function searches(graph: Graph, roots: readonly Transaction[]): Transaction[][] {
  const seen = new Set<Transaction>();
  return roots.map((root) => {
    const finished: Transaction[] = [];
    const path = seen.has(root) ? [] : [root];
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      seen.add(last);
      const next = graph.get(last)?.pop();
      if (next === undefined) finished.push(path.pop()!);
      else if (!seen.has(next)) path.push(next);
    }
    return finished;
  });
}
