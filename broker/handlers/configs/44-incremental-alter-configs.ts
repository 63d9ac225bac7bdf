import type { ConfigChange } from "#contract/admin-calls.ts";
import {
  type IncrementalAlterConfigsRequest,
  incrementalAlterConfigs,
} from "#protocol/apis/44-incremental-alter-configs.ts";
import { alterConfigResources } from "./alter-config-resources.ts";
import { handler } from "../handler.ts";

/*
 * IncrementalAlterConfigs: 0–1, of topics, brokers and groups, at any broker (KIP-339). The controller decides.
 *
 * Behaviour: one result for each resource, of which all changes are made or none. Keys that are not named keep their
 * values.
 */

type Asked = IncrementalAlterConfigsRequest["resources"][number];

const operations: readonly ConfigChange["operation"][] = ["set", "delete", "append", "subtract"];

function changesOf({ configs }: Asked): { changes: ConfigChange[] } | string {
  const changes: ConfigChange[] = [];
  for (const { name: key, configOperation, value } of configs) {
    const operation = operations[configOperation];
    if (operation === undefined) return `unknown config operation ${configOperation} for ${key}`;
    if (operation !== "delete" && value === null) return `no value given for ${key}`;
    changes.push({ key, operation, value: operation === "delete" ? null : value });
  }
  return { changes };
}

export const incrementalAlterConfigsHandler = handler(
  incrementalAlterConfigs,
  { served: { min: 0, max: 1 } },
  async (request, call, broker) => {
    call.answer({ throttleTimeMs: 0, responses: await alterConfigResources({ broker, call }, request, changesOf) });
  },
);
