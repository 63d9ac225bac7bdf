import type { Runtime } from "node:inspector";
import { Session } from "node:inspector/promises";
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";

/** The inspector and this module exchange objects through this global. */
const shared = globalThis as { soakObjects?: object[] };
/** Reading private fields is slow. A class with more instances is counted, but its fields are not read. */
const INSPECTED_INSTANCES_MAX = 64;
const objectGroup = "soak";
/** Counted as one collection of its owner. Only lru-cache/raw has this name: the default build is minified. */
const CACHE_CLASS = "LRUCache";

type Add = (name: string, count: number) => void;

/** Runs a full garbage collection first. */
async function liveObjects(session: Session): Promise<object[]> {
  const { result } = await session.post("Runtime.evaluate", { expression: "Object.prototype", objectGroup });
  // Node's types lack the result of this method.
  const query: Promise<unknown> = session.post("Runtime.queryObjects", {
    prototypeObjectId: result.objectId!,
    objectGroup,
  });
  const { objects } = (await query) as { objects: Runtime.RemoteObject };
  const functionDeclaration = "function () { globalThis.soakObjects = this; }";
  await session.post("Runtime.callFunctionOn", { objectId: objects.objectId!, functionDeclaration });
  return shared.soakObjects!;
}

function classOf(prototype: object): string {
  const constructor: unknown = Object.getOwnPropertyDescriptor(prototype, "constructor")?.value;
  return (typeof constructor === "function" && constructor.name) || "Object";
}

/** Counts the entries of the collections in the fields of `owners`. Only the inspector can read private fields. */
async function countFields(session: Session, owners: object[], add: Add): Promise<void> {
  shared.soakObjects = owners;
  const list = await session.post("Runtime.evaluate", { expression: "soakObjects", objectGroup });
  const fieldsOf = async (objectId: string): Promise<Runtime.PropertyDescriptor[]> => {
    const found: { result: Runtime.PropertyDescriptor[]; privateProperties?: Runtime.PropertyDescriptor[] } =
      await session.post("Runtime.getProperties", { objectId, ownProperties: true });
    return [...found.result, ...(found.privateProperties ?? [])];
  };
  for (const { value: owner } of await fieldsOf(list.result.objectId!)) {
    if (owner?.objectId === undefined) continue;
    for (const { name, value } of await fieldsOf(owner.objectId)) {
      const cacheFields = value?.className === CACHE_CLASS ? await fieldsOf(value.objectId!) : [];
      const collection = cacheFields.find((field) => field.name === "#keyMap")?.value ?? value;
      const size = /^(?:Map|Set|Array)\((\d+)\)$/.exec(collection?.description ?? "")?.[1];
      if (size !== undefined) add(`entries of ${owner.className}.${name}`, Number(size));
    }
  }
}

function countEntries(prototype: object, instances: readonly object[], add: Add): void {
  for (const one of instances) {
    // The prototypes of subclasses are among the instances, and have no size.
    if (Object.hasOwn(one, "constructor")) continue;
    if (prototype === Array.prototype) add("all array elements", (one as unknown[]).length);
    else add("all map and set entries", (one as Set<unknown>).size);
  }
}

/** Counts what this thread holds after a full garbage collection. */
export async function takeCensus(): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  const add: Add = (name, count) => {
    if (count > 0) counts[name] = (counts[name] ?? 0) + count;
  };
  const session = new Session();
  session.connect();
  try {
    const objects = await liveObjects(session);
    // Compiled code grows for as long as V8 finds functions to optimize.
    const dataSpaces = getHeapSpaceStatistics().filter(({ space_name }) => !/code|trusted/.test(space_name));
    for (const space of dataSpaces) add("heap bytes", space.space_used_size);
    add("external bytes", getHeapStatistics().external_memory);
    const owners: object[] = [];
    for (const [prototype, instances] of Map.groupBy(objects, (one) => Object.getPrototypeOf(one) as object)) {
      const name = classOf(prototype);
      const isBuiltIn = name in globalThis || typeof instances[0] === "function" || ArrayBuffer.isView(instances[0]);
      add(name === "Timeout" ? "timers" : `${isBuiltIn ? "all " : ""}objects of ${name}`, instances.length);
      if ([Array, Map, Set].some((type) => type.prototype === prototype)) countEntries(prototype, instances, add);
      if (!isBuiltIn && name !== CACHE_CLASS && instances.length <= INSPECTED_INSTANCES_MAX) owners.push(...instances);
    }
    await countFields(session, owners, add);
    return counts;
  } finally {
    delete shared.soakObjects;
    session.disconnect();
  }
}
