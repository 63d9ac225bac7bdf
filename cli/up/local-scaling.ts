import { readdirSync, rmSync } from "node:fs";
import path from "node:path";
import { sleep } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { type BrokerId, brokerId } from "#base/ids.ts";
import { stallText } from "#contract/stalled-moves.ts";
import { controllerAdmin, controllerStanding, requestController } from "../local/controller-client.ts";
import { failed, readText, removeFile, writeJson } from "../local/files.ts";
import type { ClusterLinks } from "./registration.ts";

const POLL_INTERVAL_MS = 250;
const NOTICE_MS = 5000;

/** A lower number of brokers may be a typing error, or the `spec.replicas` that an omitted `--brokers` overrode. */
export function rejectScaleDown(directory: string, { had, desired }: { had: number; desired: number }): never {
  const problem = `${directory} has the data of ${had} brokers; starting ${desired} would leave data behind`;
  throw new TidemarkError("BAD_INPUT", `${problem}; start it with ${had}, or add --scale-down to drain the others`);
}

/** A segment, or a write-ahead log whose records are not set aside yet. */
const HAS_RECORDS = /\.log$|^write-ahead-log\..*\.unreplayed$/;

/**
 * Deletes the directory of a drained and stopped broker, unless it has segments. The controller does not know of all
 * records: the metadata may have lost their topic, or the broker may have set them aside after its last report.
 * @returns the path of a remaining segment in the directory; null if the directory was deleted.
 */
function deleteIfDrained(directory: string): string | null {
  try {
    const files = readdirSync(directory, { recursive: true, encoding: "utf8" });
    // A broker renames the directory of a removed replica, and deletes it in the background.
    const segment = files.find((file) => HAS_RECORDS.test(file) && !path.dirname(file).endsWith("-delete"));
    if (segment === undefined) rmSync(directory, { recursive: true, force: true });
    return segment ?? null;
  } catch (error) {
    throw failed(directory, error);
  }
}

/**
 * Changes the number of brokers with the requests that the operator uses: `rebalance` for new brokers, `drainBroker`
 * and `removeBroker` for surplus brokers. A marker file in `run/` carries unfinished work over to the next start.
 */
export class LocalScaling {
  readonly #directory: string;
  readonly #links: ClusterLinks;
  readonly #markers: { readonly up: string; readonly down: string };
  #had = 0;
  #desired = 0;
  #hasMoved = false;
  #awaitedBroker: BrokerId | undefined;

  constructor(directory: string, links: ClusterLinks) {
    this.#directory = directory;
    this.#links = links;
    this.#markers = {
      up: path.join(directory, "run", "scaling-up"),
      down: path.join(directory, "run", "scaling-down"),
    };
  }

  /** The number of brokers once scaling is complete. */
  get desired(): number {
    return this.#desired;
  }

  /** Call it before the new number of brokers is stored. */
  plan({ had, desired }: { had: number; desired: number }): void {
    [this.#had, this.#desired] = [had, desired];
    if (had > 0 && desired > had) writeJson(this.#markers.up, desired, { survivesPowerCut: true });
  }

  /** Continues the rebalance after a scale-up. Call it periodically. */
  async rebalance(): Promise<void> {
    if (readText(this.#markers.up) === null || (await this.#waitsForDemotion())) return;
    const response = await controllerAdmin(this.#links.controller(), { kind: "rebalance" });
    if (response?.kind !== "rebalance") return;
    const isMoving = response.remaining > 0;
    if (!isMoving) removeFile(this.#markers.up);
    if (isMoving === this.#hasMoved) return;
    this.#hasMoved = isMoving;
    this.#links.say(
      isMoving ? "scaling up: moving partitions to the new brokers; see `tidemark status`" : "scaling up: complete",
    );
  }

  /** A plan gives a demoted broker no replicas, and a move that keeps a replica on that broker cannot complete. */
  async #waitsForDemotion(): Promise<boolean> {
    const standing = await controllerStanding(this.#links.controller());
    if (standing === null) return true;
    const demoted = standing.brokers.find(({ demotion }) => demotion !== undefined)?.id;
    if (demoted !== undefined && demoted !== this.#awaitedBroker) {
      this.#links.say(`scaling up: the rebalance waits until broker ${demoted} is no longer demoted`);
    }
    this.#awaitedBroker = demoted;
    return demoted !== undefined;
  }

  /**
   * Drains, stops and unregisters the surplus brokers, and deletes their directories. If it is interrupted, the next
   * start continues, or cancels the drains of the brokers that are desired again.
   * @returns whether brokers were removed.
   * @throws TidemarkError REFUSED, PEER_UNREACHABLE, DISK_FAILED
   */
  async shrink(stopBroker: (broker: BrokerId) => Promise<unknown>): Promise<boolean> {
    await this.#cancelDrains();
    const surplus = Array.from({ length: this.#had }, (_, id) => brokerId(id)).slice(this.#desired);
    if (surplus.length === 0) return false;
    writeJson(this.#markers.down, this.#desired, { survivesPowerCut: true });
    await this.#drain(surplus);
    for (const broker of surplus) {
      if (this.#links.isStopping())
        throw new TidemarkError("REFUSED", "the scale-down was interrupted; repeat the command to continue it");
      await stopBroker(broker);
      await this.#remove(broker);
    }
    removeFile(this.#markers.down);
    return true;
  }

  async #cancelDrains(): Promise<void> {
    const marker = readText(this.#markers.down);
    if (marker === null) return;
    for (let id = Math.max(0, Number.parseInt(marker, 10) || 0); id < this.#had; id++) {
      await requestController(this.#links.controller(), {
        kind: "drainBroker",
        broker: brokerId(id),
        isDraining: false,
      });
    }
    removeFile(this.#markers.down);
  }

  async #drain(brokers: readonly BrokerId[]): Promise<void> {
    const { clock, controller, isStopping, say } = this.#links;
    for (let noticeAtMs = 0; !isStopping(); await sleep(clock, POLL_INTERVAL_MS)) {
      let [replicas, kept, drained, answered] = [0, 0, 0, 0];
      for (const broker of brokers) {
        const response = await controllerAdmin(controller(), { kind: "drainBroker", broker, isDraining: true });
        if (response?.kind !== "drainBroker") continue;
        if (response.errorCode !== kafkaErrors.NONE) await this.#reject(response.errorMessage);
        answered++;
        replicas += response.assigned;
        kept += response.unconfirmed;
        if (response.assigned + response.unconfirmed === 0) drained++;
      }
      // A broker may set records aside until it has deleted its last replica.
      const standing = await controllerStanding(controller());
      const keeper = standing?.brokers.find(({ id, setAside }) => id >= this.#desired && setAside !== undefined);
      if (keeper !== undefined) {
        await this.#reject(`Broker ${keeper.id} has set-aside records, which \`tidemark set-aside\` releases.`);
      }
      if (drained === brokers.length && standing?.condition === "active") return;
      if (clock.monotonic() < noticeAtMs) continue;
      noticeAtMs = clock.monotonic() + NOTICE_MS;
      const keeps = kept === 0 ? "" : `, and ${kept} removed replicas are not deleted yet; see \`tidemark status\``;
      const left = answered < brokers.length ? "waiting for the controller" : `${replicas} replicas remain${keeps}`;
      say(`scaling down: draining broker ${brokers.join(", ")}; ${left}`);
      const stalls = standing?.stalledMoves?.filter(({ blocksDrain }) => blocksDrain) ?? [];
      if (stalls.length > 0) say(`scaling down: ${stallText(stalls)}`);
    }
  }

  async #remove(broker: BrokerId): Promise<void> {
    const { clock, controller, say } = this.#links;
    const isAlive = async (): Promise<boolean> =>
      (await controllerStanding(controller()))?.brokers.find(({ id }) => id === broker)?.isFenced === false;
    while (await isAlive()) await sleep(clock, POLL_INTERVAL_MS);
    const response = await requestController(controller(), { kind: "removeBroker", broker });
    if (response.kind === "removeBroker" && response.errorCode !== kafkaErrors.NONE) {
      await this.#reject(response.errorMessage);
    }
    const directory = path.join(this.#directory, `broker-${broker}`);
    const segment = deleteIfDrained(directory);
    if (segment === null) say(`scaling down: removed broker ${broker} and its directory`);
    else say(`warning: removed broker ${broker}, but kept ${directory}: the drain did not move ${segment}`);
  }

  async #reject(reason: string | null): Promise<never> {
    await this.#cancelDrains();
    const problem = `cannot scale down to ${this.#desired} brokers: ${reason ?? "The controller rejected it."}`;
    throw new TidemarkError("REFUSED", `${problem} Start the cluster with ${this.#had} brokers.`);
  }
}
