import { dataOf, type KubernetesObject, type ObjectName, objectNameOf } from "../../../ports/kubernetes.ts";
import { casInSecret, caSecretOf } from "../../../specs/certificates.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { CLUSTER_LABEL } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";

/** Writes the Secrets of a Cluster that more than one operator may create at the same time. */
export class SecretWriter {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #refusals: Map<string, string>;

  /** @param refusals  what the API server refused, by what was asked. */
  constructor(ports: ReconcilerPorts, caches: Caches, refusals: Map<string, string>) {
    this.#ports = ports;
    this.#caches = caches;
    this.#refusals = refusals;
  }

  /**
   * The authorities in the Secret of this name, which are renewed; null when there are none.
   * @param subject  for people who look at a certificate.
   */
  async authorities(
    cluster: ClusterResource,
    { secretName, subject }: { secretName: string; subject: string },
  ): Promise<string | null> {
    const { namespace } = objectNameOf(cluster);
    const secret = this.#caches.get("Secret", { namespace, name: secretName });
    const held = casInSecret(secret);
    const about = { name: subject, nowMs: this.#ports.clock.now() };
    const authorities = await this.#ports.issuer.renewAuthorities(held, about);
    if (authorities === held) return held;
    const written = await this.write(caSecretOf(cluster, secretName, authorities), secret);
    return this.isOurs(cluster, written) ? casInSecret(written) : null;
  }

  /**
   * Creates the Secret, or replaces the data of the one that was read if nobody has changed it since.
   * @returns the Secret that exists now; null if that is not known.
   */
  async write(wanted: KubernetesObject, read: KubernetesObject | null): Promise<KubernetesObject | null> {
    const { kubernetes } = this.#ports;
    const reference = { kind: "Secret", ...objectNameOf(wanted) } as const;
    const { uid = "", resourceVersion } = read?.metadata ?? {};
    const gone = Object.keys(dataOf(read)).map((key) => [key, null]);
    const data = { ...Object.fromEntries(gone), ...dataOf(wanted) };
    const outcome =
      read === null
        ? await kubernetes.create(wanted)
        : await kubernetes.patch({ ...reference, uid }, { metadata: { resourceVersion }, data });
    // A conflict: the Secret was created or changed, and the watch has not shown it yet.
    const found = outcome.kind === "conflict" ? await kubernetes.get(reference) : outcome;
    if (found.kind === "done") this.#refusals.delete(keyOf(reference));
    else this.#refusals.set(keyOf(reference), found.message);
    return found.kind === "done" ? found.value : read;
  }

  /** Says so if somebody else has a Secret of that name, which may contain a certificate, too. */
  isOurs(cluster: ClusterResource, found: KubernetesObject | null): boolean {
    if (found === null) return false;
    const { labels, name } = found.metadata;
    if (labels?.[CLUSTER_LABEL] === cluster.metadata.name) return true;
    this.#refusals.set(keyOf({ name }), "the operator does not own this Secret; delete it, or rename the Cluster");
    return false;
  }
}

const keyOf = ({ name }: Pick<ObjectName, "name">): string => `Secret ${name}`;
