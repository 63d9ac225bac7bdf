import type { AdminRequest } from "#contract/admin-calls.ts";
import type { Network } from "#ports/network.ts";
import { ControllerHost, type ControllerHostOptions, type HostPorts } from "../controller-host.ts";
import type { RunSetup } from "../controller-run.ts";
import type { StorePorts } from "../hosted-controller.ts";
import { MainThreadController } from "../main-thread-controller.ts";

/** No broker answers a probe. */
export const QUIET_NETWORK: Network = {
  exchange: async () => ({ kind: "unreachable", reason: "a controller dials nobody" }),
  probe: async () => ({ kind: "silent" }),
  post: async () => ({ status: 200, body: null }),
};

export const storesWith = (storeOf: StorePorts["storeOf"]): StorePorts => ({
  storeOf,
  setOwner: async () => true,
});

export const creationOf = (name: string, partitionCount = 1): AdminRequest => ({
  kind: "createTopics",
  topics: [{ name, partitionCount, replicationFactor: 1, assignments: null, config: {} }],
  validateOnly: false,
});

/** A host that runs every controller in this thread, also those that it means to give one of their own. */
export function hostInOneThread(
  ports: Omit<HostPorts, "runIn"> & { storesFor(setup: RunSetup, thread: "shared" | "own"): StorePorts },
  options: Partial<ControllerHostOptions> = {},
): ControllerHost {
  const runIn: HostPorts["runIn"] = (thread, own, setup) =>
    new MainThreadController({ ...ports, ...own, ...ports.storesFor(setup, thread) }, setup);
  const address = { host: "10.0.0.1", port: 8080 };
  return new ControllerHost(
    { ...ports, runIn },
    { address, holder: () => null, isMemoryShort: () => false, onStalled: () => {}, ...options },
  );
}
