import path from "node:path";
import type { BackupOptions } from "#contract/backup-options.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { controllerConfigOf } from "#contract/size-defaults.ts";
import type { LocalPorts } from "../local/cluster-file.ts";
import type { ClusterToken } from "./cluster-token.ts";
import { LOCAL_HOST } from "./listener-plan.ts";
import type { LocalAccess } from "./local-access.ts";
import type { LocalListeners } from "./local-listeners.ts";
import type { LocalMoves } from "./local-moves.ts";
import type { LocalOptions } from "./local-options.ts";
import type { LocalRestore } from "./local-restore.ts";
import type { LocalSettings } from "./local-settings.ts";
import type { LocalStore } from "./local-store.ts";

/** What a start has planned before it launches the processes. */
export interface PlannedCluster {
  readonly clusterId: string;
  readonly name: string;
  readonly ports: LocalPorts;
  /** The brokers' static config, with its defaults. */
  readonly config: ConfigMap;
  readonly settings: LocalSettings;
  readonly token: ClusterToken;
  readonly access: LocalAccess;
  readonly listeners: LocalListeners;
  readonly moves: LocalMoves;
  readonly store: LocalStore;
  readonly restore: LocalRestore;
}

export interface PlannedProcess {
  readonly program: string;
  readonly http: { readonly host: string; readonly port: number };
  /** The content of its options file. */
  readonly options: object;
}

export interface PlannedProcesses {
  readonly controller: PlannedProcess;
  /** By broker id. */
  readonly brokers: readonly PlannedProcess[];
}

/** Computes the options of the controller and of each broker. */
export function processesOf(options: LocalOptions, cluster: PlannedCluster): PlannedProcesses {
  const { folder, programs } = options;
  const { clusterId, ports, config, token, access, listeners } = cluster;
  const controller = { host: LOCAL_HOST, port: ports.controller };
  const credentials = { tokenFile: token.file, ...access.processOptions };
  const addresses = listeners.brokerAddresses(ports);
  const controllerOptions = {
    clusterId,
    dataFolder: path.join(folder, "controller"),
    http: controller,
    ...cluster.moves.controllerOptions(controllerConfigOf(config, { own: cluster.settings.config })),
    recover: options.recovers,
    ...credentials,
    brokers: addresses,
    ...backupOptionsOf(options, cluster),
  };
  const brokers = addresses.map(({ id, kafka, http }) => {
    const apiPort = ports.api[id];
    const security = access.brokerOptions;
    const api = apiPort === undefined ? {} : { api: { host: options.listeners.bind, port: apiPort, ...security.api } };
    const brokerOptions = {
      brokerId: id,
      dataFolder: path.join(folder, `broker-${id}`),
      clusterId,
      controller,
      kafka: { ...kafka, ...security.kafka, ...listeners.brokerOptions(id) },
      http,
      ...api,
      ...security.process,
      ...cluster.store.brokerOptions,
      ...cluster.restore.brokerOptions,
      rack: null,
      config,
      ...credentials,
      ...(token.copy === "" ? {} : { copy: token.copy }),
    };
    return { program: programs.broker, http, options: brokerOptions };
  });
  return { controller: { program: programs.controller, http: controller, options: controllerOptions }, brokers };
}

function backupOptionsOf({ backup: settings }: LocalOptions, cluster: PlannedCluster): { backup?: BackupOptions } {
  const target = { brokerCount: cluster.ports.kafka.length, isSecured: cluster.access.restrictsAccess };
  const restore = cluster.restore.controllerOptions(target);
  if (settings === null && restore === null) return {};
  return { backup: { name: cluster.name, settings, location: cluster.store.location, restore } };
}
