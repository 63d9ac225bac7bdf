import path from "node:path";

/* The content of demoted.tar.gz and demoted-backup.tar.gz: four brokers, of which two are demoted. */

export const DEMOTED_OPTIONS: readonly string[] = ["-f", path.join(import.meta.dirname, "demoted.yaml")];

export const DEMOTED = { automatically: 3, onRequest: 2 } as const;

/** The records of the topic `orders`, which has a replica on every broker. */
export const RECORDS = { beforeDemotions: "a:first", afterDemotions: "b:second" } as const;
