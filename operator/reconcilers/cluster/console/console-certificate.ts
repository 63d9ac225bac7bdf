import type { CertificateFiles } from "../../../ports/certificate-issuer.ts";
import { objectNameOf } from "../../../ports/kubernetes.ts";
import type { DesiredConsole } from "../../../specs/console-settings.ts";
import { type Endpoint, givenSecretOf } from "../../../specs/listener-endpoints.ts";
import type { Caches } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { CertificateSources, type Sourced } from "../certificates/certificate-sources.ts";
import {
  type CertificateState,
  endedOf,
  listenerAuthorities,
  problemOf,
} from "../certificates/listener-certificates.ts";
import type { SecretWriter } from "../certificates/secret-writer.ts";
import { THIS_MACHINE } from "../listeners/listener-hosts.ts";

/**
 * The console's certificate, from the same sources as a listener's. It is kept apart from the listeners' certificates:
 * the console must not mount their keys, and its CA must not enter the bundle that Kafka clients trust.
 */
export class ConsoleCertificate {
  readonly #ports: ReconcilerPorts;
  readonly #writer: SecretWriter;
  readonly #sources: CertificateSources;

  constructor(ports: ReconcilerPorts, caches: Caches, writer: SecretWriter) {
    this.#ports = ports;
    this.#writer = writer;
    this.#sources = new CertificateSources(ports, caches);
  }

  /** @param held  the files in the console's Secret. They stay unless usable files replace them. */
  async choose(
    desired: DesiredConsole,
    endpoint: Endpoint,
    held: CertificateFiles | null,
  ): Promise<{ readonly files: CertificateFiles | null; readonly state: CertificateState }> {
    const { issuer, clock } = this.#ports;
    const inspect = (files: CertificateFiles) => issuer.inspect(files, clock.now());
    const sourced = await this.#source(desired, endpoint, held);
    const given = givenSecretOf(endpoint.tls);
    const source = given === null ? null : `Secret ${given}`;
    const problem = problemOf(sourced, source, inspect);
    const files = problem === null && sourced !== null && "files" in sourced ? sourced.files : held;
    const inspected = files === null ? null : inspect(files);
    const usable = typeof inspected === "string" ? null : inspected;
    // Behind an Ingress, browsers do not see this certificate, so it need not cover the accepted host names.
    const state = { of: "the console", usable, problem: problem ?? endedOf(inspected), uncovered: null, source };
    return { files, state };
  }

  async #source(
    { cluster, settings }: DesiredConsole,
    endpoint: Endpoint,
    held: CertificateFiles | null,
  ): Promise<Sourced> {
    const given = givenSecretOf(endpoint.tls);
    if (given !== null) return this.#sources.given(cluster, given);
    const hosts = [...new Set([...settings.hosts, ...THIS_MACHINE, ...(endpoint.tls.hosts ?? [])])];
    if (endpoint.tls.issuerRef !== undefined) return this.#sources.issued(cluster, endpoint, hosts);
    const authorities = await listenerAuthorities(this.#writer, cluster);
    if (authorities === null) return null;
    const { issuer, clock } = this.#ports;
    const name = `${objectNameOf(cluster).name} console`;
    return { files: await issuer.renewCertificate(held, { authorities, name, hosts, nowMs: clock.now() }) };
  }
}
