import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { NodeDisk } from "#adapters/node-disk.ts";
import { silent } from "#base/logging.ts";
import { type State, stateOf } from "../../../controller/machine/state.ts";
import { FileStore } from "../../../controller/store/file-store.ts";

/** The controller's metadata in the data directory of a stopped cluster. */
export async function storedStateOf(directory: string): Promise<State> {
  const disk = new NodeDisk(path.join(directory, "controller"));
  const store = new FileStore({ disk, clock: nodeClock, logger: silent });
  const { state, version } = await store.load();
  await store.close();
  return stateOf(state, version, {});
}
