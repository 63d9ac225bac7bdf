import path from "node:path";
import { CertificateFolder } from "#adapters/tls/certificate-folder.ts";
import type { Certificates } from "#adapters/tls/credentials.ts";
import { type Clock, sleep } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { PodApi, PodListener } from "./pod-options.ts";
import { httpCertificateRules } from "../security/http-logins.ts";

/** Name of the HTTP API's folder. No listener may be called so. */
export const HTTP_API_CERTIFICATE = "http";

/** The kubelet must have restarted nothing by then, see the pod's liveness probe. */
const AWAITED_MS_MAX = 30_000;
const LOOK_MS = 250;

interface Ports {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The certificates that clients see, by listener. Each is read again while the broker runs. */
export function listenerCertificates(
  folder: string,
  {
    listeners,
    api,
  }: {
    listeners: readonly (Pick<PodListener, "name" | "tls"> & Partial<Pick<PodListener, "logins">>)[];
    api: PodApi | null;
  },
  ports: Ports,
): ReadonlyMap<string, Certificates> {
  const names = listeners.flatMap(({ name, tls }) => (tls === null ? [] : [name]));
  if (api?.hasTls === true) names.push(HTTP_API_CERTIFICATE);
  return new Map(
    names.map((name) => {
      const rules =
        name === HTTP_API_CERTIFICATE
          ? httpCertificateRules(listeners.map(({ logins = null }) => logins))
          : listeners.find((one) => one.name === name)?.logins?.certificates;
      const trusted = rules?.authorities ?? null;
      return [name, new CertificateFolder(path.join(folder, name), ports, { isForClients: true, trusted })];
    }),
  );
}

/**
 * Waits until every certificate is valid for the address at which clients find this broker. A pod that came to another
 * node has a new address, and clients do not try again when the certificate does not name it. After half a minute the
 * broker starts all the same: other listeners may serve.
 */
export async function whenCertified(
  listeners: readonly Pick<PodListener, "name" | "tls" | "advertisedHost">[],
  certificates: ReadonlyMap<string, Certificates>,
  { clock, logger }: Ports,
): Promise<void> {
  const untilMs = clock.monotonic() + AWAITED_MS_MAX;
  const lacking = (): typeof listeners =>
    listeners.filter(
      ({ name, tls, advertisedHost }) =>
        tls?.awaitsHost === true && certificates.get(name)?.current?.covers(advertisedHost) !== true,
    );
  while (lacking().length > 0 && clock.monotonic() < untilMs) await sleep(clock, LOOK_MS);
  for (const { name, advertisedHost } of lacking()) {
    logger.warn("the certificate is not valid for this broker's address", { listener: name, host: advertisedHost });
  }
}
