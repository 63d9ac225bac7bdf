import { objectNameOf } from "../../../ports/kubernetes.ts";
import { certificateInSecret, certificateSecretOf, clusterHostOf } from "../../../specs/certificates.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import type { SecretWriter } from "./secret-writer.ts";

/** Creates the Secrets with the authorities and the certificate of a Cluster's processes, and renews them. */
export class ClusterCertificates {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #writer: SecretWriter;

  constructor(ports: ReconcilerPorts, caches: Caches, writer: SecretWriter) {
    this.#ports = ports;
    this.#caches = caches;
    this.#writer = writer;
  }

  /** @returns whether the cluster has a certificate. One that could not be renewed counts. */
  async ensure(cluster: ClusterResource): Promise<boolean> {
    const { namespace, name } = objectNameOf(cluster);
    const names = namesOf(name);
    const secret = this.#caches.get("Secret", { namespace, name: names.certificate });
    const held = certificateInSecret(secret);
    if (isPaused(cluster) || this.#caches.unsyncedIn(namespace).includes("Secret")) return held !== null;
    const authorities = await this.#writer.authorities(cluster, {
      secretName: names.authority,
      subject: `Tidemark ${namespace}/${name}`,
    });
    if (authorities === null) return held !== null;
    const nowMs = this.#ports.clock.now();
    const hosts = [clusterHostOf({ namespace, name })];
    const files = await this.#ports.issuer.renewCertificate(held, { authorities, name, hosts, nowMs });
    if (files === held) return true;
    const written = await this.#writer.write(certificateSecretOf(cluster, files), secret);
    return held !== null || (this.#writer.isOurs(cluster, written) && certificateInSecret(written) !== null);
  }
}
