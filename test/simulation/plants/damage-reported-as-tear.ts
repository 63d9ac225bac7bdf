import { DataFolder } from "../../../broker/storage/directory/data-folder.ts";

export * from "../../../broker/storage/directory/data-folder.ts";

Object.defineProperty(DataFolder.prototype, "torn", {
  get(this: DataFolder): DataFolder["torn"] {
    return this.unreported;
  },
});
