import { PendingCopies as Original, type PendingHost } from "../../../broker/set-aside/pending-copies.ts";

export * from "../../../broker/set-aside/pending-copies.ts";

/** A view of `target` in which `replaced` takes the place of some properties. */
const overriding = <T extends object>(target: T, replaced: Partial<T>): T =>
  new Proxy(target, {
    get(_, key) {
      const value: unknown = Reflect.get(key in replaced ? replaced : target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });

export class PendingCopies extends Original {
  constructor(host: PendingHost, announce: ConstructorParameters<typeof Original>[1]) {
    const replicaOf: PendingHost["replicaOf"] = (topicId, partition) => {
      const replica = host.replicaOf(topicId, partition);
      if (replica === undefined) return undefined;
      const flush = async (): Promise<void> => void replica.log.flush();
      return overriding(replica, { log: overriding(replica.log, { flush }) });
    };
    super(overriding(host, { replicaOf }), announce);
  }
}
