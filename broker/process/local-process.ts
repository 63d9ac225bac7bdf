import { bindHostOf } from "#adapters/bind-host.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { readOptionsFile } from "#adapters/options-file.ts";
import { EXIT, exitOnUncaughtErrors, reasonOf } from "#adapters/process-end.ts";
import { CertificateFolder, certificatesIn } from "#adapters/tls/certificate-folder.ts";
import { sizeThreadPool } from "#adapters/thread-pool.ts";
import { TokenFiles } from "#adapters/token-files.ts";
import { winstonLogger } from "#adapters/winston-logger.ts";
import { parseBrokerOptions } from "./options.ts";
import { die, serve } from "./serve.ts";

/** The broker as a process on one machine: real ports, signals, exit codes. */
export async function runBroker(args: readonly string[]): Promise<void> {
  sizeThreadPool(process.env);
  try {
    const { text, file } = await readOptionsFile(args, "broker/main.ts");
    const options = parseBrokerOptions(text, file);
    const logger = winstonLogger({ broker: options.brokerId }, options.logLevel);
    exitOnUncaughtErrors(logger, die);
    const tokens = new TokenFiles({ current: options.tokenFile }, () => nodeClock.monotonic());
    const { kafka, http, api, tlsFolder } = options;
    const certificates = certificatesIn(tlsFolder, { clock: nodeClock, logger });
    const { host, port, listener: name, advertisedHost, logins } = kafka;
    const at = { host, port };
    const trusted = logins?.certificates?.authorities ?? null;
    const forClients =
      trusted === null || tlsFolder === null
        ? (certificates ?? undefined)
        : new CertificateFolder(tlsFolder, { clock: nodeClock, logger }, { trusted });
    const shownBy = ({ tls }: { tls: boolean }) => ({ certificates: tls ? forClients : undefined });
    const listeners = [
      { name, at, advertisedHost, advertisedPort: null },
      ...kafka.additional.map(({ name, bind, advertised }) => ({
        name,
        at: { host: bindHostOf(bind.host), port: bind.port },
        advertisedHost: advertised.host,
        advertisedPort: advertised.port,
      })),
    ].map((listener) => ({ ...listener, logins, ...shownBy(kafka) }));
    await serve(
      {
        ...options,
        listeners,
        http: { at: http, host: http.host },
        api: api === null ? null : { ...api, host: bindHostOf(api.host), ...shownBy(api) },
      },
      { logger, tokens, certificates },
    );
  } catch (error) {
    die(EXIT.badStart, reasonOf(error));
  }
}
