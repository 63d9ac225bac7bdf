/*
 * Clients that others wrote, each through every feature it has, against three real brokers: one line a cell, then
 * docs/reference/compatibility.md.
 * A plain program; exit code 1 when a cell fails, or one that worked in the committed page does
 * not work any more. With `--secure` they log in over TLS, and that part of the page is written. `--clients` and
 * `--features` take names with commas: then the page is not written, nor with `--ci`, which runs a part that takes
 * minutes and in which every cell has to work.
 */
import { type Cell, nameOf, oneLine } from "../harness/clients/cell.ts";
import { cleanUpAtExit } from "../harness/exit.ts";
import type { Client } from "./client.ts";
import { clients, clientsThatLogIn, reader } from "./clients.ts";
import { Cluster } from "../harness/clients/cluster.ts";
import { Driver } from "../harness/clients/driver.ts";
import type { Bench, Feature, Peer } from "./features/feature.ts";
import { followerFetching, RACK_AWARE } from "./features/follower-fetching.ts";
import { keyOf, lostSince, page, partOf, type Results } from "./page.ts";
import { publishResults, readResults } from "./summary.ts";
import { killStarted } from "../harness/program.ts";
import { featuresOf, type Selection, selectionOf } from "./selection.ts";
import { unavailable } from "./unavailable.ts";

const said: Readonly<Record<Cell["outcome"], string>> = {
  works: "ok      ",
  absent: "absent  ",
  failed: "FAILED  ",
  notRun: "not run ",
};

function report(cell: Cell): Cell {
  const why = cell.why === "" ? "" : `: ${cell.why}`;
  process.stdout.write(`${said[cell.outcome]}${cell.client}, ${cell.feature}${why}\n`);
  return cell;
}

type Outcome = Pick<Cell, "outcome" | "why">;

/** Runs one feature under a topic of its own, and ends what it left running when it failed. */
async function outcomeOf({ run }: Feature, client: Peer, place: Place): Promise<Outcome> {
  const { cluster, topic, logins } = place;
  const { command } = client;
  try {
    const driver = new Driver(command, { bootstrap: cluster.bootstrap, topic, logins });
    await run({ ...place, client, command, driver });
    return { outcome: "works", why: "" };
  } catch (error) {
    return { outcome: "failed", why: oneLine(Error.isError(error) ? error.message : String(error)) };
  } finally {
    killStarted();
  }
}

type Place = Pick<Bench, "cluster" | "topic" | "logins" | "peers">;

/** A peer that cannot be installed is omitted here, and reported by its own cells. */
async function peersOf({ features }: Client, selection: Selection): Promise<Peer[]> {
  const peers: Peer[] = [];
  for (const client of selection.clients.filter((other) => other.features === features)) {
    const installed = await client.install();
    if (installed.ok) peers.push({ ...client, command: installed.command });
  }
  return peers;
}

/** Every asked cell of one client; its version is "" where it cannot be had. */
async function tried(client: Client, cluster: Cluster, selection: Selection): Promise<Tried> {
  const installed = await client.install();
  const logins = cluster.loginsOf(client);
  const peers = (): Promise<Peer[]> => peersOf(client, selection);
  const cells: Cell[] = [];
  for (const feature of featuresOf(client, selection)) {
    const lack = client.lacks[feature.name];
    const topic = nameOf(client.name, feature.name);
    const outcome: Outcome =
      lack !== undefined
        ? { outcome: "absent", why: lack }
        : installed.ok
          ? await outcomeOf(feature, { ...client, command: installed.command }, { cluster, topic, logins, peers })
          : { outcome: "notRun", why: installed.reason };
    cells.push(report({ client: client.name, feature: feature.name, ...outcome }));
  }
  return { version: installed.ok ? installed.version : "", cells };
}

interface Tried {
  readonly version: string;
  readonly cells: readonly Cell[];
}

async function main(selection: Selection): Promise<number> {
  const cells: Cell[] = [];
  const versions = new Map<string, string>();
  const names = selection.clients.flatMap((client) => featuresOf(client, selection)).map(({ name }) => name);
  // Follower fetching gets its own cluster, so that all other features run with the default config.
  for (const [readsFollowers, features] of Map.groupBy(names, (name) => name === followerFetching.name)) {
    const cluster = new Cluster(selection.isSecure ? [...selection.clients, reader] : []);
    const abandon = (): void => cluster.abandon();
    process.once("exit", abandon);
    try {
      await cluster.start(readsFollowers ? RACK_AWARE : {}, ["--schemas", "--http-port", "0"]);
      for (const client of selection.clients) {
        const result = await tried(client, cluster, { ...selection, features });
        versions.set(client.name, result.version);
        cells.push(...result.cells);
      }
    } finally {
      await cluster.dispose();
      process.off("exit", abandon);
    }
  }
  const lost = lostIn(selection, cells);
  if (selection.isWhole && lost.length === 0) writePage({ clients: selection.clients, versions, cells }, selection);
  return concluded(selection, cells, lost);
}

/** What worked in the committed page, was asked now, and does not work any more. */
function lostIn({ isWhole, isSecure }: Selection, cells: readonly Cell[]): readonly string[] {
  const lost = lostSince(partOf(readResults(), { isSecure }), cells);
  const asked = new Set(cells.map(keyOf));
  const mine = isWhole ? lost : lost.filter((key) => asked.has(key));
  for (const cell of mine) process.stdout.write(`LOST    ${cell}: passes according to test/conformance/results.md\n`);
  return mine;
}

function writePage(results: Results, { isSecure }: Selection): void {
  for (const { name, why } of unavailable) process.stdout.write(`not run ${name}: ${why}\n`);
  publishResults(page(results, { committed: readResults(), isSecure }));
}

/** The closing lines; the exit code. Nothing that ran is no success. */
function concluded({ mustAllWork }: Selection, cells: readonly Cell[], lost: readonly string[]): number {
  const count = (outcome: Cell["outcome"]): number => cells.filter((cell) => cell.outcome === outcome).length;
  process.stdout.write(`${count("absent")} unsupported by their client, ${count("notRun")} not available\n`);
  const failed = mustAllWork ? cells.length - count("works") : count("failed");
  process.stdout.write(`conformance: ${count("works")} passed, ${failed} failed\n`);
  return failed + lost.length === 0 && count("works") > 0 ? 0 : 1;
}

const selection = selectionOf(process.argv.slice(2), { open: clients, secure: clientsThatLogIn });
if (typeof selection === "string") {
  process.stderr.write(`${selection}\n`);
  process.exit(2);
}
cleanUpAtExit();
process.exit(await main(selection));
