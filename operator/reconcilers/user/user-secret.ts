import type { KubernetesObject } from "../../ports/kubernetes.ts";
import { API_GROUP } from "../../resources/fields.ts";
import { hasCertificate, hasPassword, secretNameOf } from "../../resources/user.ts";
import { casInSecret } from "../../specs/certificates.ts";
import type { UserResource } from "../../specs/custom-resources.ts";
import { namesOf } from "../../specs/naming.ts";
import {
  isRenewalRequested,
  isRestoredSecret,
  textIn,
  userSecretOf,
  userSecretPatch,
} from "../../specs/user-secret.ts";
import type { Caches } from "../caches.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import { type ConditionState, condition } from "../conditions.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { kafkaNameOf } from "./user-plan.ts";

/** So long a password that stands in another Secret is not read again. */
const READ_AGAIN_MS = 15_000;

/** A rejection by the API server is retried; an error that an administrator must fix is not. */
export interface SecretError {
  readonly conditionState: ConditionState;
  readonly isRetried: boolean;
}

export type Result<Value> =
  { readonly kind: "found"; readonly value: Value } | ({ readonly kind: "error" } & SecretError);

const success = <Value>(value: Value): Result<Value> => ({ kind: "found", value });
const error = (reason: string, message: string, { isRetried }: { isRetried: boolean }): Result<never> => ({
  kind: "error",
  conditionState: condition("False", reason, message),
  isRetried,
});

type Ports = Pick<ReconcilerPorts, "kubernetes" | "random" | "clock" | "issuer">;

/** The Secret of one User, and the password that stands there. */
export class UserSecret {
  readonly #ports: Ports;
  readonly #caches: Caches;
  /** Of `passwordSecretRef`, as it was read last. */
  #referred: { readonly key: string; readonly atMs: number; readonly read: Result<string> } | null = null;
  /**
   * A password that brokers may know and the Secret does not have yet. Another one at each attempt to write it would
   * end the one before, which clients still use.
   */
  #unwritten: string | null = null;

  constructor(ports: Ports, caches: Caches) {
    this.#ports = ports;
    this.#caches = caches;
  }

  /** Null when there is none yet. One that is not this User's is never touched. */
  async look(user: UserResource): Promise<Result<KubernetesObject | null>> {
    const name = { namespace: user.metadata.namespace ?? "", name: secretNameOf(user) };
    const seen = this.#caches.get("Secret", name);
    // What was watched may be old: where a new password or key would follow, the API server itself is asked.
    const needed = hasPassword(user.spec) ? "password" : hasCertificate(user.spec) ? "tls.key" : "type";
    const isSure = seen !== null && textIn(seen, needed) !== null && !isRenewalRequested(seen, user);
    const read = isSure ? success(seen) : await this.#read(name);
    if (read.kind === "error" || read.value === null) return read;
    const owner = read.value.metadata.ownerReferences?.find(
      ({ apiVersion, kind }) => kind === "User" && apiVersion.startsWith(`${API_GROUP}/`),
    );
    if (owner !== undefined && owner.uid === user.metadata.uid) return read;
    if (isRestoredSecret(read.value, kafkaNameOf(user))) return read;
    if (owner !== undefined && this.#caches.users.get({ ...name, name: owner.name })?.metadata.uid !== owner.uid) {
      const message = `Waiting for Kubernetes to delete Secret ${name.name} of the deleted User ${owner.name}.`;
      return error("ReplacingPrevious", message, { isRetried: true });
    }
    const message = `Secret ${name.name} already exists and does not belong to this User. Set another spec.secretName.`;
    return error("SecretConflict", message, { isRetried: false });
  }

  async #read(name: { namespace: string; name: string }): Promise<Result<KubernetesObject | null>> {
    const outcome = await this.#ports.kubernetes.get({ kind: "Secret", ...name });
    if (outcome.kind === "done") return success(outcome.value);
    if (outcome.kind === "notFound") return success(null);
    return error("ObjectRefused", `Secret ${name.name} cannot be read: ${outcome.message}`, { isRetried: true });
  }

  /** The password that the user is to have: the one it has, one of another Secret, or a new one. */
  async passwordFor(user: UserResource, secret: KubernetesObject | null): Promise<Result<string>> {
    if (user.spec.passwordSecretRef !== undefined) return this.#referredPassword(user, user.spec.passwordSecretRef);
    const current = secret === null || isRenewalRequested(secret, user) ? null : textIn(secret, "password");
    if (current !== null) {
      this.#unwritten = null;
      return success(current);
    }
    this.#unwritten ??= this.#ports.random.id();
    return success(this.#unwritten);
  }

  async #referredPassword(
    { metadata: { namespace = "" } }: UserResource,
    { name, key = "password" }: NonNullable<UserResource["spec"]["passwordSecretRef"]>,
  ): Promise<Result<string>> {
    const nowMs = this.#ports.clock.monotonic();
    const known = this.#referred;
    if (known?.key === `${name}/${key}` && nowMs - known.atMs < READ_AGAIN_MS) return known.read;
    const secret = await this.#read({ namespace, name });
    if (secret.kind === "error") return secret;
    // An editor and `echo` end a password with a line break.
    const password = textIn(secret.value, key)?.replace(/\r?\n$/, "") ?? null;
    const missing = secret.value === null ? "does not exist" : `has no key ${key}`;
    const read =
      password === null || password === ""
        ? error("PasswordMissing", `Secret ${name} of passwordSecretRef ${missing}.`, { isRetried: false })
        : success(password);
    this.#referred = { key: `${name}/${key}`, atMs: nowMs, read };
    return read;
  }

  /**
   * The certificate that the user is to have: the one in its Secret as long as that is good for another month.
   * @returns null while the Cluster has no authority for clients.
   */
  async certificateFor(
    user: UserResource,
    secret: KubernetesObject | null,
  ): Promise<{ chain: string; key: string } | null> {
    const cluster = clusterNameOf(user);
    const named = { namespace: cluster.namespace, name: namesOf(cluster.name).clientAuthority };
    const authorities = casInSecret(this.#caches.get("Secret", named));
    if (authorities === null) return null;
    const [chain, key] = ["tls.crt", "tls.key"].map((file) => textIn(secret, file));
    const current = typeof chain === "string" && typeof key === "string" ? { chain, key, authorities: "" } : null;
    const name = kafkaNameOf(user).replace(/^CN=/, "");
    // The name stands there as a host as well: a certificate without any counts as one for others.
    const of = { authorities, name, hosts: [name], nowMs: this.#ports.clock.now() };
    return this.#ports.issuer.renewCertificate(current, of);
  }

  /** Null when the Secret has these files. */
  async write(
    user: UserResource,
    secret: KubernetesObject | null,
    files: Readonly<Record<string, string>>,
  ): Promise<SecretError | null> {
    const { kubernetes } = this.#ports;
    const { namespace = "" } = user.metadata;
    const name = secretNameOf(user);
    const patch = secret === null ? null : userSecretPatch(secret, user, files);
    if (secret !== null && patch === null) return null;
    const outcome =
      patch === null
        ? await kubernetes.create(userSecretOf(user, files))
        : await kubernetes.patch({ kind: "Secret", namespace, name, uid: secret?.metadata.uid ?? "" }, patch);
    if (outcome.kind === "done") {
      this.#unwritten = null;
      return null;
    }
    const message = `Secret ${name} cannot be written: ${outcome.message}`;
    return { conditionState: condition("False", "ObjectRefused", message), isRetried: true };
  }
}
