import type { Metrics } from "../../base/metrics.ts";
import type { Certificates, Credentials } from "./credentials.ts";

/** Shows when the certificates that a process uses end. The first of each pair says what the certificate is for. */
export function addCertificateMetrics(
  metrics: Metrics,
  used: readonly (readonly [use: string, certificates: Pick<Certificates, "current">])[],
  nowMs: () => number,
): void {
  const samples = (measure: (credentials: Credentials) => number) => () =>
    used.flatMap(([certificate, { current }]) =>
      current === null ? [] : [{ labels: { certificate }, value: measure(current) / 1000 }],
    );
  metrics.gauge(
    "tidemark_certificate_remaining_seconds",
    "Time until the certificate expires. The label is a listener name, http (HTTP API) or processes (inter-broker).",
    samples(({ validToMs }) => validToMs - nowMs()),
  );
  metrics.gauge(
    "tidemark_certificate_lifetime_seconds",
    "Total validity period of the certificate.",
    samples(({ validToMs, validFromMs }) => validToMs - validFromMs),
  );
}
