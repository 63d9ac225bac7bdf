import type { ConnectionOptions } from "node:tls";
import type { V1ConfigMap } from "@kubernetes/client-node";
import { TidemarkError } from "#base/errors.ts";
import type { ApiAnswer } from "../../../operator/adapters/kubernetes/api-request.ts";
import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import type { ObjectName } from "../../../operator/ports/kubernetes.ts";
import type { Listener } from "../../../operator/specs/broker-json.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import type { ClientSecurity } from "../../../client/security.ts";

/**
 * Options for TLS at a Cluster's listener, with the authorities that the operator publishes for clients. Where it
 * publishes none, those that Node knows count.
 * @throws TidemarkError REFUSED
 */
export async function trustAt(
  { tls }: Partial<Pick<Listener, "tls" | "port">>,
  { namespace, name }: ObjectName,
  ask: (path: string) => Promise<ApiAnswer>,
): Promise<Pick<ClientSecurity, "tls">> {
  if (tls === undefined) return {};
  const configMap = namesOf(name).trust;
  const answer = await ask(objectPath({ kind: "ConfigMap", namespace, name: configMap }));
  if (answer.status !== 200 && answer.status !== 404) {
    const says = `the listener uses TLS, and ConfigMap ${namespace}/${configMap} cannot be read: ${answer.message}`;
    throw new TidemarkError("REFUSED", `${says}; configure a truststore with --command-config`);
  }
  const { data = {} } = (answer.body ?? {}) as V1ConfigMap;
  const ca = answer.status === 200 ? (data["ca.crt"] ?? "") : "";
  return { tls: ca === "" ? {} : { ca } };
}

/**
 * For brokers behind the API server, which connects to the very pod that is named: their certificates need not be valid
 * for this machine's address.
 */
export const forwarded = ({ tls, ...rest }: ClientSecurity): ClientSecurity => {
  const options: ConnectionOptions = { ...tls, checkServerIdentity: () => undefined };
  return tls === undefined ? rest : { ...rest, tls: options };
};
