import type { ControllerStanding, RegisteredBroker } from "#contract/controller-status.ts";
import { sinceText } from "#contract/degraded-advice.ts";
import { evidenceText, obstacleText } from "#contract/demotion.ts";
import { recoveryAdvice } from "../terminal/recovery-advice.ts";

interface Standing extends Pick<ControllerStanding, "condition" | "reason" | "suspects"> {
  readonly brokers: readonly Pick<RegisteredBroker, "id" | "demotion">[];
}

/** Prints a line when the controller becomes blocked, and when a broker becomes demoted or suspect, or recovers. */
export class StandingNotices {
  readonly #directory: string;
  readonly #say: (line: string) => void;
  readonly #announced = new Map<number, "demoted" | "suspect">();
  #wasBlocked = false;

  constructor(directory: string, say: (line: string) => void) {
    this.#directory = directory;
    this.#say = say;
  }

  /** @param standing  Null if the controller does not respond. */
  update(standing: Standing | null): void {
    const isBlocked = standing?.condition === "blocked";
    if (isBlocked && !this.#wasBlocked) {
      this.#say(`the controller is blocked: ${standing.reason}; ${recoveryAdvice(this.#directory)}`);
    }
    this.#wasBlocked = isBlocked;
    if (standing?.condition === "active") this.#announceBrokers(standing);
  }

  #announceBrokers({ brokers, suspects = [] }: Standing): void {
    for (const { id, demotion } of brokers) {
      const suspect = suspects.find(({ broker }) => broker === id);
      const state = demotion === undefined ? suspect && "suspect" : "demoted";
      const previous = this.#announced.get(id);
      if (state === previous) continue;
      if (state === undefined) this.#announced.delete(id);
      else this.#announced.set(id, state);
      if (demotion !== undefined) {
        const demoted = `broker ${id} has been demoted since ${sinceText(demotion)}`;
        this.#say(`${demoted}, because ${evidenceText(demotion)}; see \`tidemark status\``);
      } else if (suspect !== undefined) {
        const obstacle = `it is not demoted, because ${obstacleText(suspect.obstacle)}`;
        this.#say(`broker ${id} delays commits, because ${evidenceText(suspect)}; ${obstacle}`);
      } else this.#say(`broker ${id} is no longer ${previous}`);
    }
  }
}
