import type { CertificateFiles, UsableCertificate } from "../../../ports/certificate-issuer.ts";
import { type KubernetesObject, objectNameOf } from "../../../ports/kubernetes.ts";
import { certificateInSecret } from "../../../specs/certificates.ts";
import { consoleEndpointOf } from "../../../specs/console-settings.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { type KeptCertificate, keptCertificates, listenerSecretOf } from "../../../specs/listener-certificates.ts";
import {
  type Endpoint,
  endpointsOf,
  followsNodes,
  givenSecretOf,
  HTTP_ENDPOINT,
} from "../../../specs/listener-endpoints.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { momentOf, timestamp } from "../../../resources/timestamp.ts";
import { regressionOf } from "./certificate-regression.ts";
import { type CertificateProblem, CertificateSources, type Sourced } from "./certificate-sources.ts";
import { certifiedHosts, type Surroundings, advertisedHosts, verifiedHosts } from "../listeners/listener-hosts.ts";
import type { SecretWriter } from "./secret-writer.ts";

/** A certificate that brokers use, or would. */
export interface CertificateState {
  /** "listener internal", for people. */
  readonly of: string;
  /** The one in force; null when there is none. */
  readonly usable: UsableCertificate | null;
  /** Why it is not the one that is asked for. */
  readonly problem: CertificateProblem | null;
  /** Where clients are told to find brokers, although the certificate is not valid for it. */
  readonly uncovered: string | null;
  /** The certificate covers the brokers below `spec.replicas`, and `uncovered` is the host of a further broker. */
  readonly lacksExtraBroker?: boolean;
  /** Where another one comes from: "Secret corp"; null: the operator makes it. */
  readonly source: string | null;
}

/** All certificates of a Cluster's brokers. */
export interface CertificatesObserved {
  readonly states: readonly CertificateState[];
  /** Listeners that have one. */
  readonly ready: ReadonlySet<string>;
  /** Changes with the certificates of listeners; null: there are none. */
  readonly version: string | null;
  /** What clients are to trust, as PEM; "" where public authorities are enough. */
  readonly trust: string;
  /** Some come from objects that no watch shows. */
  readonly isForeign: boolean;
}

/** How long clients are told of an authority after another one has taken its place. */
const EARLIER_MS = 30 * 24 * 3_600_000;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/**
 * Gives the listeners their certificates: of the Cluster's own authority, of cert-manager, or a person's. All are
 * copied into one Secret for the brokers, and only if they can be used: whatever goes wrong, the earlier one stays.
 */
export class ListenerCertificates {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #writer: SecretWriter;
  readonly #sources: CertificateSources;

  constructor(ports: ReconcilerPorts, caches: Caches, writer: SecretWriter) {
    this.#ports = ports;
    this.#caches = caches;
    this.#writer = writer;
    this.#sources = new CertificateSources(ports, caches);
  }

  /** @param mounted  endpoints whose certificate a pod may still need, though the Cluster has them no more. */
  async ensure(
    cluster: ClusterResource,
    { mounted, at, mayWrite }: { mounted: ReadonlySet<string>; at: Surroundings; mayWrite: boolean },
  ): Promise<CertificatesObserved> {
    const { namespace, name } = objectNameOf(cluster);
    const names = namesOf(name);
    const secret = this.#caches.get("Secret", { namespace, name: names.listenerCertificates });
    const endpoints = endpointsOf(cluster);
    const held = keptCertificates(secret);
    const isSilent = !mayWrite || isPaused(cluster) || this.#caches.unsyncedIn(namespace).includes("Secret");
    const sourced = new Map<string, Sourced>();
    if (!isSilent) {
      for (const endpoint of endpoints) sourced.set(endpoint.name, await this.#source(cluster, endpoint, { held, at }));
      await this.#sources.forgetOthers(cluster, [...endpoints, consoleEndpointOf(cluster) ?? []].flat());
    }
    const kept = this.#chosen(new Set([...endpoints.map((one) => one.name), ...mounted]), { held, sourced });
    const isChanged = !isSilent && (kept.size !== held.size || [...kept].some(([key, one]) => held.get(key) !== one));
    const written = isChanged ? await this.#writer.write(listenerSecretOf(cluster, kept), secret) : secret;
    const isOurs = written !== null && this.#writer.isOurs(cluster, written);
    const effectiveListeners = isOurs ? keptCertificates(written) : new Map<string, KeptCertificate>();
    return {
      states: [
        ...endpoints.map((endpoint) =>
          this.#stateOf(cluster, endpoint, {
            files: effectiveListeners.get(endpoint.name),
            sourced: sourced.get(endpoint.name),
            at,
          }),
        ),
        ...this.#betweenProcesses(this.#caches.get("Secret", { namespace, name: names.certificate })),
      ],
      ready: new Set(effectiveListeners.keys()),
      version: effectiveListeners.size === 0 ? null : (written?.metadata.resourceVersion ?? null),
      trust: trustedIn([...effectiveListeners.values()], this.#ports.clock.now()),
      isForeign: endpoints.some(({ tls }) => (tls.secretName ?? tls.issuerRef) !== undefined),
    };
  }

  async #source(
    cluster: ClusterResource,
    endpoint: Endpoint,
    { held, at }: { held: ReadonlyMap<string, KeptCertificate>; at: Surroundings },
  ): Promise<Sourced> {
    const given = givenSecretOf(endpoint.tls);
    const checked = (found: Sourced, source: string): Sourced => {
      const before = held.get(endpoint.name);
      if (before === undefined || found === null || !("files" in found)) return found;
      const replacement = { before, after: found.files, hosts: verifiedHosts(cluster, endpoint, at) };
      const regression = regressionOf(this.#ports.issuer, { ...replacement, nowMs: this.#ports.clock.now() });
      return regression === null ? found : { reason: "CertificateUnusable", says: `${source}: ${regression}` };
    };
    if (given !== null) return checked(await this.#sources.given(cluster, given), `Secret ${given}`);
    const hosts = certifiedHosts(cluster, endpoint, at);
    if (endpoint.tls.issuerRef !== undefined) {
      return checked(await this.#sources.issued(cluster, endpoint, hosts), "the Secret from cert-manager");
    }
    const authorities = await listenerAuthorities(this.#writer, cluster);
    if (authorities === null) return null;
    const files = await this.#ports.issuer.renewCertificate(held.get(endpoint.name) ?? null, {
      authorities,
      name: cluster.metadata.name,
      hosts,
      nowMs: this.#ports.clock.now(),
      mayKeepAddresses: followsNodes(endpoint),
    });
    return { files };
  }

  /** What brokers are to have: new files if they can be used, else the earlier ones. */
  #chosen(
    names: ReadonlySet<string>,
    { held, sourced }: { held: ReadonlyMap<string, KeptCertificate>; sourced: ReadonlyMap<string, Sourced> },
  ): ReadonlyMap<string, KeptCertificate> {
    const nowMs = this.#ports.clock.now();
    const chosen = [...names].flatMap((name): [string, KeptCertificate][] => {
      const before = held.get(name);
      const found = sourced.get(name);
      const isUsable = found && "files" in found && typeof this.#ports.issuer.inspect(found.files, nowMs) !== "string";
      const after = isUsable ? succeeding(before, found.files, nowMs) : before;
      return after === undefined ? [] : [[name, after]];
    });
    return new Map(chosen);
  }

  #stateOf(
    cluster: ClusterResource,
    { name, tls, listener }: Endpoint,
    {
      files,
      sourced = null,
      at,
    }: { files: KeptCertificate | undefined; sourced?: Sourced | undefined; at: Surroundings },
  ): CertificateState {
    const nowMs = this.#ports.clock.now();
    const { issuer } = this.#ports;
    const given = givenSecretOf(tls);
    const source = given === null ? null : `Secret ${given}`;
    const inspected = files === undefined ? null : issuer.inspect(files, nowMs);
    const usable = typeof inspected === "string" ? null : inspected;
    const told = listener === null ? [] : advertisedHosts(cluster, listener, at);
    const bootstrap = listener?.expose?.bootstrap?.host ?? [];
    const names = [told, bootstrap, tls.hosts ?? []].flat().filter((host) => !host.startsWith("*."));
    const uncovered = given === null || usable === null ? undefined : names.find((host) => !usable.covers(host));
    const regular =
      listener === null ? [] : advertisedHosts(cluster, listener, { ...at, brokers: cluster.spec.replicas });
    return {
      of: name === HTTP_ENDPOINT ? "the HTTP API" : `listener ${name}`,
      usable,
      problem: problemOf(sourced, source, (found) => issuer.inspect(found, nowMs)) ?? endedOf(inspected),
      uncovered: uncovered ?? null,
      lacksExtraBroker: told.indexOf(uncovered ?? "") >= regular.length,
      source,
    };
  }

  #betweenProcesses(secret: KubernetesObject | null): CertificateState[] {
    const files = certificateInSecret(secret);
    if (files === null) return [];
    const inspected = this.#ports.issuer.inspect(files, this.#ports.clock.now());
    const usable = typeof inspected === "string" ? null : inspected;
    return [{ of: "brokers and operator", usable, problem: endedOf(inspected), uncovered: null, source: null }];
  }
}

/** The CAs that sign server certificates for clients, with their keys; null if their Secret cannot be written. */
export function listenerAuthorities(writer: SecretWriter, cluster: ClusterResource): Promise<string | null> {
  const { namespace, name } = objectNameOf(cluster);
  const subject = `Tidemark ${namespace}/${name} listeners`;
  return writer.authorities(cluster, { secretName: namesOf(name).listenerAuthority, subject });
}

export const endedOf = (inspected: UsableCertificate | string | null): CertificateProblem | null =>
  typeof inspected === "string" ? { reason: "CertificateUnusable", says: inspected } : null;

export function problemOf(
  sourced: Sourced,
  source: string | null,
  inspect: (files: CertificateFiles) => UsableCertificate | string,
): CertificateProblem | null {
  if (sourced === null || !("files" in sourced)) return sourced;
  const inspected = inspect(sourced.files);
  if (typeof inspected !== "string") return null;
  return { reason: "CertificateUnusable", says: source === null ? inspected : `${source}: ${inspected}` };
}

const linesOf = (certificates: Iterable<string>): string => [...certificates].map((one) => `${one}\n`).join("");

/** The new files, with the authorities that clients may still meet. */
function succeeding(before: KeptCertificate | undefined, files: CertificateFiles, nowMs: number): KeptCertificate {
  if (before === undefined) return { ...files, earlier: "" };
  const isSame = (part: keyof CertificateFiles): boolean => before[part] === files[part];
  const earlier = stillTrusted(before.earlier, nowMs);
  if (isSame("chain") && isSame("key") && isSame("authorities") && earlier === before.earlier) return before;
  const added = isSame("authorities")
    ? ""
    : `until ${timestamp(nowMs + EARLIER_MS)}\n${before.authorities.trimEnd()}\n`;
  return { chain: files.chain, key: files.key, authorities: files.authorities, earlier: earlier + added };
}

/** Each group of certificates follows a line with its end. */
const stillTrusted = (earlier: string, nowMs: number): string =>
  earlier
    .split(/^(?=until )/m)
    .filter((group) => (momentOf(/^until (\S+)/.exec(group)?.[1]) ?? 0) > nowMs)
    .join("");

function trustedIn(kept: readonly KeptCertificate[], nowMs: number): string {
  const texts = kept.flatMap(({ authorities, earlier }) => [authorities, stillTrusted(earlier, nowMs)]);
  return linesOf(new Set(texts.flatMap((text) => text.match(CERTIFICATE) ?? [])));
}
