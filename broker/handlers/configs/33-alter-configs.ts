import type { ConfigChange } from "#contract/admin-calls.ts";
import { type AlterConfigsRequest, alterConfigs } from "#protocol/apis/33-alter-configs.ts";
import { alterConfigResources } from "./alter-config-resources.ts";
import { handler } from "../handler.ts";

/*
 * AlterConfigs: 0–2, of topics, brokers and groups, at any broker. The controller decides. Kafka has deprecated it in
 * favour of IncrementalAlterConfigs, which older clients lack.
 *
 * Behaviour: one result for each resource, of which all keys are changed or none. Keys that are not named go back to
 * their defaults.
 */

type Asked = AlterConfigsRequest["resources"][number];

function changesOf({ configs }: Asked): { changes: ConfigChange[]; replaces: true } | string {
  const empty = configs.find(({ value }) => value === null);
  if (empty !== undefined) return `no value given for ${empty.name}`;
  return { changes: configs.map(({ name: key, value }) => ({ key, operation: "set", value })), replaces: true };
}

export const alterConfigsHandler = handler(
  alterConfigs,
  { served: { min: 0, max: 2 } },
  async (request, call, broker) => {
    call.answer({ throttleTimeMs: 0, responses: await alterConfigResources({ broker, call }, request, changesOf) });
  },
);
