import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { nodeClock } from "#adapters/node-clock.ts";
import { EXIT, exitOnUncaughtErrors, reasonOf } from "#adapters/process-end.ts";
import { certificatesIn } from "#adapters/tls/certificate-folder.ts";
import { sizeThreadPool } from "#adapters/thread-pool.ts";
import { TokenFiles } from "#adapters/token-files.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import { HTTP_API_CERTIFICATE, listenerCertificates, whenCertified } from "./pod-certificates.ts";
import { podOptions } from "./pod-options.ts";
import { die, serve } from "./serve.ts";

/** The pod's mounted directories: settings, token, certificates and the data volume. */
export interface PodFolders {
  readonly settings: string;
  readonly token: string;
  readonly data: string;
  /** The inter-broker certificate. The directory exists only if the operator has issued one. */
  readonly tls: string;
  /** Has one subdirectory for each TLS listener, and one for the HTTP API. */
  readonly listenerTls: string;
}

/** The broker as a pod. It reads a mounted file and its environment, and writes only to its volume. */
export async function runPod(env: NodeJS.ProcessEnv, folders: PodFolders): Promise<void> {
  sizeThreadPool(process.env);
  try {
    const file = `${folders.settings}/broker.json`;
    const text = await readFile(file, "utf8").catch((error: NodeJS.ErrnoException) =>
      die(EXIT.badStart, `cannot read ${file}: ${error.message}`),
    );
    const { listeners, http, api, ...options } = podOptions(text, env, file);
    const logger = winstonLogger({ broker: options.brokerId }, options.logLevel);
    exitOnUncaughtErrors(logger, die);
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
    // The broker reports no rack: the operator derives it from the pod's node, and sends it to the controller.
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
