import { kafkaErrors } from "#base/error-codes.ts";
import type { Resources } from "../../operator/resources/read.ts";
import { demotionRequests, unregisteredIds } from "../../operator/specs/demotion-requests.ts";
import { controllerAdmin, controllerStanding } from "../local/controller-client.ts";
import type { ClusterLinks } from "./registration.ts";

const desiredIn = (resources: Resources | null): readonly number[] => resources?.cluster?.spec.demotedBrokers ?? [];

/** Applies `spec.demotedBrokers`. Without a Cluster resource its demotions end, because no command could end them. */
export class LocalDemotions {
  readonly #links: ClusterLinks;
  #desired: readonly number[];
  #warnings: ReadonlySet<string> = new Set();

  constructor(resources: Resources | null, links: ClusterLinks) {
    this.#links = links;
    this.#desired = desiredIn(resources);
  }

  /** @returns whether the field has changed. */
  update(resources: Resources): boolean {
    const before = this.#desired;
    this.#desired = desiredIn(resources);
    return before.join() !== this.#desired.join();
  }

  /** Call it periodically. It retries rejected requests, and prints each warning once. */
  async apply(): Promise<void> {
    const { controller, say } = this.#links;
    const standing = await controllerStanding(controller());
    if (standing?.condition !== "active") return;
    const unknown = unregisteredIds(this.#desired, standing.brokers);
    const warnings = new Set(unknown.map((id) => `broker ${id} does not exist; correct or remove the id`));
    for (const request of demotionRequests(this.#desired, standing.brokers)) {
      const response = await controllerAdmin(controller(), request);
      if (response?.kind !== "demoteBroker") warnings.add("the controller did not process the request; retrying");
      else if (response.errorCode !== kafkaErrors.NONE) warnings.add(response.errorMessage ?? "request rejected");
      else say(`spec.demotedBrokers: ${request.isDemoted ? "demoted" : "reinstated"} broker ${request.broker}`);
    }
    for (const warning of warnings) if (!this.#warnings.has(warning)) say(`warning: spec.demotedBrokers: ${warning}`);
    this.#warnings = warnings;
  }
}
