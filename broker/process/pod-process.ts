import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { nodeClock } from "#adapters/node-clock.ts";
import { exitOnUncaughtErrors, reasonOf } from "#adapters/process-end.ts";
import { certificatesIn } from "#adapters/tls/certificate-folder.ts";
import { TokenFiles } from "#adapters/token-files.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import { HTTP_API_CERTIFICATE, listenerCertificates, whenCertified } from "./pod-certificates.ts";
import { podOptions } from "./pod-options.ts";
import { die, EXIT, serve } from "./serve.ts";

/** Folders of the pod: mounted settings, mounted token, and the volume for data. */
export interface PodFolders {
  readonly settings: string;
  readonly token: string;
  readonly data: string;
  /** There if the operator has given the brokers a certificate. */
  readonly tls: string;
  /** A folder for each listener that has TLS, and one for the HTTP API. */
  readonly listenerTls: string;
}

/** The broker as a pod. It reads a mounted file and its environment, and writes only to its volume. */
export async function runPod(env: NodeJS.ProcessEnv, folders: PodFolders): Promise<void> {
  try {
    const file = `${folders.settings}/broker.json`;
    const text = await readFile(file, "utf8").catch((error: NodeJS.ErrnoException) =>
      die(EXIT.badStart, `cannot read ${file}: ${error.message}`),
    );
    const { listeners, http, api, ...options } = podOptions(text, env, file);
    const logger = winstonLogger({ broker: options.brokerId }, options.logLevel);
    exitOnUncaughtErrors(logger, (reason) => die(EXIT.failed, reason));
    const ports = { clock: nodeClock, logger };
    const files = { current: `${folders.token}/current`, previous: `${folders.token}/previous` };
    const tokens = new TokenFiles(files, () => nodeClock.monotonic());
    const shown = listenerCertificates(folders.listenerTls, { listeners, api }, ports);
    await whenCertified(listeners, shown, ports);
    const everywhere = listeners.map(({ port, tls: _, ...listener }) => ({
      ...listener,
      at: { host: "", port },
      certificates: shown.get(listener.name),
    }));
    const at = { host: "", port: http.port };
    const apiAt = api && { ...api, host: "", certificates: shown.get(HTTP_API_CERTIFICATE) };
    // The operator sees on which node the pod runs, and tells the controller the rack.
    await serve(
      {
        ...options,
        rack: null,
        dataFolder: folders.data,
        listeners: everywhere,
        http: { at, host: http.host },
        api: apiAt,
      },
      { logger, tokens, certificates: certificatesIn(existsSync(folders.tls) ? folders.tls : null, ports) },
    );
  } catch (error) {
    die(EXIT.badStart, reasonOf(error));
  }
}
