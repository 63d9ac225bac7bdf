import { isTidemarkError } from "#base/errors.ts";
import { DEFAULT_MOVE_OPTIONS, type MoveOptions } from "#contract/balancing.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { type MoveSettings, withReassignAfter } from "#contract/move-settings.ts";
import type { Resources } from "../../operator/resources/read.ts";
import { PAUSE_ANNOTATION } from "../../operator/specs/naming.ts";
import { sendMoveSettings } from "../local/controller-client.ts";
import { LocalDemotions } from "./local-demotions.ts";
import type { LocalOptions } from "./local-options.ts";
import type { LocalSettings } from "./local-settings.ts";
import type { ClusterLinks } from "./registration.ts";

interface ControllerOptions {
  readonly config: ConfigMap;
  readonly moves: MoveOptions | undefined;
}

interface MovesLinks extends ClusterLinks {
  /** Keeps the options for the controller's next start. */
  store(options: ControllerOptions): void;
}

const isSame = (a: object, b: object): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Without a Cluster resource a pause ends, because no command could end it. */
function isPausedIn(resources: Resources | null): boolean {
  const { annotations } = (resources?.cluster?.metadata ?? {}) as { annotations?: Record<string, unknown> };
  return String(annotations?.[PAUSE_ANNOTATION]) === "true";
}

/**
 * Gives the controller the Cluster's settings for healing, balancing and demotion, also when the files change. They
 * must apply without a restart, because a restart would also start the broker that is down.
 */
export class LocalMoves {
  readonly demotions: LocalDemotions;
  readonly #links: MovesLinks;
  readonly #changedResources: LocalOptions["changedResources"];
  readonly #cluster: LocalSettings;
  #isPaused: boolean;
  #config: ConfigMap = {};
  #isSent = true;

  constructor({ resources, changedResources }: LocalOptions, cluster: LocalSettings, links: MovesLinks) {
    this.demotions = new LocalDemotions(resources, links);
    this.#links = links;
    this.#changedResources = changedResources;
    this.#cluster = cluster;
    this.#isPaused = isPausedIn(resources);
  }

  get #settings(): MoveSettings {
    const { balancing, config } = this.#cluster;
    return {
      moves: { ...DEFAULT_MOVE_OPTIONS, balancing, isPaused: this.#isPaused },
      reassignAfterMs: config[REASSIGN_AFTER_KEY] ?? null,
    };
  }

  controllerOptions(config: ConfigMap): ControllerOptions {
    this.#config = config;
    const { moves, reassignAfterMs } = this.#settings;
    // Defaults are omitted, so that an adopted process sees no change.
    return {
      config: withReassignAfter(config, reassignAfterMs),
      moves: isSame(moves, DEFAULT_MOVE_OPTIONS) ? undefined : moves,
    };
  }

  /** Sends the settings to the running controller; `refresh` retries. */
  async send(): Promise<void> {
    this.#isSent = await sendMoveSettings(this.#links.controller(), this.#settings);
  }

  /** Call it periodically. */
  async refresh(): Promise<void> {
    const resources = await this.#changedResources().catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
      this.#links.say(`warning: keeping the previous settings: ${error.message}`);
      return null;
    });
    const before = this.#settings;
    if (resources !== null) this.#isPaused = isPausedIn(resources);
    if (resources?.cluster) this.#cluster.update(resources.cluster.spec);
    const isChanged = !isSame(before, this.#settings);
    if (isChanged) this.#links.store(this.controllerOptions(this.#config));
    if (isChanged || !this.#isSent) await this.send();
    const hasNewDemotions = resources !== null && this.demotions.update(resources);
    await this.demotions.apply();
    if (resources === null) return;
    const rest = hasNewDemotions ? "changes other than spec.demotedBrokers" : "the changes";
    const applied = isChanged ? "applied the settings of healing and balancing; other changes" : rest;
    this.#links.say(`the resource files changed: ${applied} apply at the next start with these files`);
    if (isChanged) this.#cluster.remember();
  }
}
