import { existsSync } from "node:fs";
import path from "node:path";
import { listElements } from "#contract/config-text.ts";
import { readText } from "../local/files.ts";
import { type Environment, kafkaSettingsOf } from "./kafka-settings.ts";

export const IMAGE_VOLUME = "/var/lib/tidemark";
/** The default log directories of Kafka's images. */
const KAFKA_DIRECTORIES = ["/var/lib/kafka/data", "/tmp/kraft-combined-logs", "/tmp/kafka-logs", "/bitnami/kafka/data"];

/**
 * A Compose file that was written for Kafka mounts its volume at Kafka's path. The data must go there, or a re-created
 * container would start empty.
 * @param mountTable  In the format of /proc/mounts.
 */
export function dataDirectoryOf(env: Environment, mountTable: string): string {
  const settings = kafkaSettingsOf(env);
  const configured = listElements((settings.get("log.dirs") ?? settings.get("log.dir"))?.value ?? "");
  const volumes = mountTable.split("\n").flatMap((line) => {
    const [, target = "/"] = line.split(" ");
    // A container with a read-only root file system has a scratch volume at /tmp.
    return target === "/" || target === "/tmp" ? [] : [`${target.replaceAll("\\040", " ")}/`];
  });
  const isOnVolume = (directory: string): boolean => volumes.some((volume) => `${directory}/`.startsWith(volume));
  return env["TIDEMARK_DATA"] || ([...configured, ...KAFKA_DIRECTORIES].find(isOnVolume) ?? IMAGE_VOLUME);
}

/** Whether the directory belongs to a single broker: Kafka's, or that of a Tidemark pod. */
export const isBrokerDirectory = (directory: string): boolean => existsSync(path.join(directory, "meta.properties"));

/** The entry point, the health check and `docker exec` have the same environment and mounts, so they agree. */
export const dataDirectory = (): string => dataDirectoryOf(process.env, readText("/proc/mounts") ?? "");
