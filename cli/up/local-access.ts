import { superUserWarnings } from "#contract/token-naming.ts";
import { ADMIN_PRINCIPAL } from "#contract/users.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { type SecurityLevel, withSecurityDefaults } from "../../operator/resources/cluster-security.ts";
import { DEFAULT_LISTENERS } from "../../operator/resources/listeners.ts";
import type { Resources } from "../../operator/resources/read.ts";
import { groupPrefixesOf, loginsOf } from "../../operator/resources/security.ts";
import { writeClientFile } from "../local/client-file.ts";
import type { Identity, LocalSecurity } from "../local/cluster-file.ts";
import type { ControllerAt } from "../local/controller-client.ts";
import { tlsFolderOf } from "../local/tls-files.ts";
import { AdminUser } from "./admin-user.ts";
import type { Applied } from "./local-topics.ts";
import { LocalTls, type TlsStart } from "./local-tls.ts";
import { LocalUsers, type RunningAt } from "./local-users.ts";

/** A Cluster's spec, with everything written out that `security` stands for. */
const written = (spec: ClusterSpec, chosen: SecurityLevel): ClusterSpec =>
  withSecurityDefaults(spec, { chosen, byDefault: [...DEFAULT_LISTENERS] });

/** What the Cluster's listener says; null: clients need not log in. */
function securityOf(spec: ClusterSpec): LocalSecurity | null {
  const { authentication } = spec.listeners?.[0] ?? {};
  if (authentication === undefined) return null;
  const { authorization } = spec;
  return {
    ...loginsOf(authentication, null),
    authorization:
      authorization === undefined
        ? null
        : {
            superUsers: [ADMIN_PRINCIPAL, ...(authorization.superUsers ?? [])],
            mode: authorization.mode ?? "Enforce",
          },
  };
}

/** Anonymous clients are rejected, or limited by ACLs. */
function isRestrictive(security: LocalSecurity | null): boolean {
  if (security === null) return false;
  const { mechanisms, certificates, authorization } = security;
  const requiresCertificate = certificates !== undefined && (certificates as { mode?: string }).mode !== "Requested";
  return mechanisms.length > 0 || requiresCertificate || authorization?.mode === "Enforce";
}

/** Whether a new cluster keeps anonymous clients from its data. `isSecure`: `--secure` is given. */
export function restrictsAccess(resources: Resources | null, { isSecure }: { isSecure: boolean }): boolean {
  const asked = resources?.cluster?.spec ?? { replicas: 1 };
  return isRestrictive(securityOf(written(asked, isSecure && asked.security !== "Open" ? "Secure" : "Open")));
}

/** How clients get into a cluster on this machine: its certificates, its first user, and the file that has both. */
export class LocalAccess {
  readonly #folder: string;
  readonly #tls: LocalTls;
  readonly #isAskedFor: boolean;
  /** What asks for TLS, for messages; null: nothing does. */
  #asksForTls: string | null;
  #security: LocalSecurity | null = null;
  /** The HTTP API requires authentication, even if the listener admits anonymous clients. */
  #isApiSecure = false;
  #admin: AdminUser | null = null;
  #users: LocalUsers;

  constructor(
    options: { readonly folder: string; readonly isSecure: boolean },
    say: (line: string) => void = () => {},
  ) {
    this.#folder = options.folder;
    this.#tls = new LocalTls(options.folder, say);
    this.#isAskedFor = options.isSecure;
    this.#asksForTls = options.isSecure ? "--secure" : null;
    this.#users = new LocalUsers(options.folder, []);
  }

  /**
   * A cluster that is started without a file is as closed as it was, or as `--secure` says. Once that was given, it
   * counts at each start until a file says `security: Open`: a shorter command must not let everybody in.
   * @param isHttpSecure  The last Cluster requires authentication on the HTTP API.
   * @returns fields for the identity file.
   * @throws TidemarkError DISK_FULL, DISK_FAILED
   */
  plan(
    resources: Resources | null,
    identity: Identity | null,
    { isHttpSecure = false } = {},
  ): Pick<Identity, "security" | "isSecure"> {
    const before = resources?.cluster ? undefined : identity?.security;
    const asked = resources?.cluster?.spec ?? { replicas: 1 };
    const isSecure = asked.security !== "Open" && (this.#isAskedFor || identity?.isSecure === true);
    const spec = written(asked, isSecure ? "Secure" : "Open");
    this.#security = before ?? securityOf(spec);
    const { listeners = [], http } = spec;
    if ((listeners[0]?.tls ?? http?.tls) !== undefined) this.#asksForTls ??= "tls in its Cluster";
    this.#users = new LocalUsers(
      this.#folder,
      resources?.users ?? [],
      groupPrefixesOf({ listeners: listeners.slice(0, 1) }),
    );
    if (this.#security === null) return {};
    this.#isApiSecure = isHttpSecure || (http?.security ?? (isSecure ? "Secure" : asked.security)) === "Secure";
    this.#admin = new AdminUser(this.#folder);
    return { security: this.#security, ...(isSecure ? { isSecure } : {}) };
  }

  /**
   * The file with settings for Kafka clients; null when they need none.
   * @throws TidemarkError FOLDER_IN_USE for running processes without TLS. DISK_FULL, DISK_FAILED.
   */
  async begin(start: TlsStart, bootstrap: string): Promise<string | null> {
    await this.#tls.begin(start, this.#asksForTls);
    return writeClientFile(this.#folder, bootstrap);
  }

  /**
   * Certificates expire, and a person may have written another password into its file.
   * @returns what was done for users of the files.
   * @throws TidemarkError REFUSED, PEER_UNREACHABLE, DISK_FULL, DISK_FAILED
   */
  async renew(controller: ControllerAt, at: RunningAt): Promise<readonly Applied[]> {
    await this.#admin?.renew(controller, at.clusterId);
    writeClientFile(this.#folder, at.bootstrap);
    return this.#users.apply(controller, at);
  }

  /** Replaces certificates that are damaged or about to expire. @throws TidemarkError DISK_FULL, DISK_FAILED */
  renewTls(options: { checksKey: boolean }): Promise<void> {
    return this.#tls.renew(options);
  }

  /** What every listener uses. Valid after `plan`. */
  get protocols(): { readonly tls: boolean; readonly sasl: boolean } {
    const tls = this.#asksForTls !== null || tlsFolderOf(this.#folder) !== null;
    return { tls, sasl: (this.#security?.mechanisms.length ?? 0) > 0 };
  }

  /** TLS is on only because an earlier start turned it on. */
  get inheritsTls(): boolean {
    return this.#asksForTls === null && this.protocols.tls;
  }

  /** Valid after `plan`. They also cover the settings that a start without a file keeps. */
  get warnings(): string[] {
    const { authorization, oauth } = this.#security ?? {};
    return superUserWarnings(authorization?.superUsers ?? [], oauth === undefined ? [] : [oauth]);
  }

  get mustLogIn(): boolean {
    return this.#security !== null;
  }

  get restrictsAccess(): boolean {
    return isRestrictive(this.#security);
  }

  /** For the URLs of the HTTP API. */
  get scheme(): "http" | "https" {
    return this.#tls.scheme;
  }

  /** Fields for the options of every process. */
  get processOptions(): object {
    return this.#tls.processOptions;
  }

  /** Fields for the options of brokers: of the process, of its Kafka port, and of its port for the HTTP API. */
  get brokerOptions(): { readonly process: object; readonly kafka: object; readonly api: object } {
    const { authorization = null, ...authentication } = this.#security ?? {};
    const { listenerOptions } = this.#tls;
    return {
      process: authorization === null ? {} : { authorization },
      kafka: { ...listenerOptions, ...(this.#security === null ? {} : { authentication }) },
      api: { ...listenerOptions, ...(this.#isApiSecure ? { mustLogIn: true } : {}) },
    };
  }
}
