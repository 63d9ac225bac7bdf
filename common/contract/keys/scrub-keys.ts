import type { ConfigKeyDrafts } from "../config-key.ts";

/** The broker keys for the background verification of replicas. Kafka has no such keys. */
export const scrubKeys: ConfigKeyDrafts = {
  "log.scrub.interval.ms": {
    type: "long",
    defaultValue: "604800000",
    least: -1,
    except: 0,
    update: "clusterWide",
    doc: "How often a broker reads and verifies all of its replicas in the background. -1 disables the scrub.",
  },
  "log.scrub.io.max.bytes.per.second": {
    type: "long",
    defaultValue: "33554432",
    least: 1024,
    update: "clusterWide",
    doc: "The highest read rate of a broker's scrub. The scrub reads more slowly if that is enough for its interval.",
  },
};
