import { mkdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { inTemporaryDirectory, run } from "./commands.ts";

export interface ImageConfiguration {
  readonly architecture: string;
  readonly config: Readonly<Record<string, unknown>>;
}

/** Extracts the root file system of an archive that `make image` wrote, with any builder. */
export const unpackImage = ({ archive, into }: { archive: string; into: string }): Promise<ImageConfiguration> =>
  inTemporaryDirectory((directory) => {
    run("tar", ["-xf", archive, "-C", directory]);
    const json = (file: string): unknown => JSON.parse(readFileSync(path.join(directory, file), "utf8"));
    const [{ Config, Layers }] = json("manifest.json") as [{ Config: string; Layers: string[] }];
    mkdirSync(into, { recursive: true });
    for (const layer of Layers) run("tar", ["-xpf", path.join(directory, layer), "-C", into]);
    return json(Config) as ImageConfiguration;
  });
