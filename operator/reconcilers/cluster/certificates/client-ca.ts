import { objectNameOf } from "../../../ports/kubernetes.ts";
import { casInSecret } from "../../../specs/certificates.ts";
import { signsClients, withClientCa } from "../../../specs/client-ca.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import type { SecretWriter } from "./secret-writer.ts";

/** The authority that signs certificates of a Cluster's clients, where the Cluster names none. */
export class ClientCa {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #writer: SecretWriter;

  constructor(ports: ReconcilerPorts, caches: Caches, writer: SecretWriter) {
    this.#ports = ports;
    this.#caches = caches;
    this.#writer = writer;
  }

  /** The Cluster with that authority in its listeners; null while there is none. */
  async fill(cluster: ClusterResource): Promise<ClusterResource | null> {
    if (!signsClients(cluster)) return cluster;
    const { namespace, name } = objectNameOf(cluster);
    const secretName = namesOf(name).clientAuthority;
    const isReadOnly = isPaused(cluster) || this.#caches.unsyncedIn(namespace).includes("Secret");
    const authorities = isReadOnly
      ? casInSecret(this.#caches.get("Secret", { namespace, name: secretName }))
      : await this.#writer.authorities(cluster, { secretName, subject: `Tidemark ${namespace}/${name} clients` });
    if (authorities !== null) return withClientCa(cluster, authorities);
    this.#ports.logger.warn("the Cluster has no client CA", { cluster: name, namespace, secretName });
    return null;
  }
}
