import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerContext } from "../../context/context.ts";

export interface Problem {
  readonly errorCode: number;
  readonly errorMessage: string;
}

/** Creates the topic in which coordinators keep their state, if need be. Null when it exists. */
export async function problemOfCoordinatorTopic(broker: BrokerContext, name: string): Promise<Problem | null> {
  if (broker.image.topicByName(name) !== undefined) return null;
  const errors = await broker.autoCreator.create([name]);
  if (errors.size === 0) return null;
  return { errorCode: kafkaErrors.COORDINATOR_NOT_AVAILABLE, errorMessage: `${name} cannot be created yet` };
}
