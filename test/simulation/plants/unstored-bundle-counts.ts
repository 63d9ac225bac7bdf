import type { ObjectStore } from "#ports/object-store.ts";
import { BackupUploads as Original } from "../../../broker/backup/upload/backup-uploads.ts";

export * from "../../../broker/backup/upload/backup-uploads.ts";

export class BackupUploads extends Original {
  constructor(...[host, options]: ConstructorParameters<typeof Original>) {
    const { store } = host;
    const careless: ObjectStore = {
      location: store.location,
      put: (key, body) => (key.includes("/bundles/") ? store.put(key, body).catch(() => {}) : store.put(key, body)),
      get: (key, range) => store.get(key, range),
      list: (prefix, page) => store.list(prefix, page),
      delete: (keys) => store.delete(keys),
      close: () => store.close(),
    };
    super({ ...host, store: careless }, options);
  }
}
