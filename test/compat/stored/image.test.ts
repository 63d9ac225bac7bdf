import { expect, test } from "@jest/globals";
import { NodeDisk } from "#adapters/node-disk.ts";
import { MetadataFile } from "../../../broker/control/metadata-file.ts";
import { MetadataImage } from "../../../broker/control/metadata-image.ts";
import { fixtureOf, WRITERS } from "./fixtures.ts";
import { storedUpdates } from "./image.ts";

test.each(WRITERS)("written by %s: a broker's metadata.journal is read whole", async (writer) => {
  const told = new MetadataImage();
  for (const update of storedUpdates()) told.apply(update);
  const file = new MetadataFile(new NodeDisk(fixtureOf(writer, "")), new MetadataImage());
  expect((await file.load())?.partitions).toHaveLength(501);
  expect(file.newest.asUpdate()).toEqual(told.asUpdate());
});
