import { createHash } from "node:crypto";
import { breaches } from "../../operator/resources/check.ts";
import { API_VERSION } from "../../operator/resources/fields.ts";
import type { Schema } from "../../operator/resources/schema.ts";

const OBJECT_NAME = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;
/** Leaves room for the suffixes of a User's Secrets. */
const NAME_LENGTH_MAX = 180;

/** The resources for one Cluster, and what they lack. */
export class ManifestDraft {
  readonly resources: object[] = [];
  /** One line for each part of the source that no resource has, with the reason or the remedy. */
  readonly omitted: string[] = [];
  readonly #clusterName: string;

  constructor(clusterName: string) {
    this.#clusterName = clusterName;
  }

  /** A Topic or User of the Cluster. Deleting it deletes nothing in the cluster. */
  resource(kind: "Topic" | "User", name: string, spec: object): object {
    const clusterRef = { name: this.#clusterName };
    return {
      apiVersion: API_VERSION,
      kind,
      metadata: { name },
      spec: { clusterRef, ...spec, deletionPolicy: "Retain" },
    };
  }
}

/** Null, or why the CRD would reject `value`. */
export function problemOf(schema: unknown, value: object): string | null {
  const [first] = breaches(schema as Schema, value);
  return first === undefined ? null : `${first.path} ${first.says}`;
}

/**
 * A Kubernetes name for each Kafka name. A name that had to be changed ends in a hash of the original, so that it is
 * unique, and is the same whichever other names are selected.
 */
export const objectNames = (names: readonly string[]): Map<string, string> =>
  new Map(
    names.map((name) => {
      if (OBJECT_NAME.test(name) && name.length <= NAME_LENGTH_MAX) return [name, name];
      const words = name
        .slice(0, NAME_LENGTH_MAX - 9)
        .replaceAll(/\W/g, "-")
        .toLowerCase()
        .match(/[a-z0-9]+/g);
      return [name, [...(words ?? []), createHash("sha256").update(name).digest("hex").slice(0, 8)].join("-")];
    }),
  );
