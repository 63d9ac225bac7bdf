import Type from "typebox";

/**
 * What a listener is that says nothing of `tls` and `authentication`. Secure: it has both, and ACLs count. Open: it has
 * neither.
 */
export const securityLevels = ["Secure", "Open"] as const;
export type SecurityLevel = (typeof securityLevels)[number];

export const isSecurityLevel = (value: unknown): value is SecurityLevel => securityLevels.some((one) => one === value);

export const securitySchema = (description: string) => Type.Enum([...securityLevels], { type: "string", description });

interface Endpoint {
  readonly security?: SecurityLevel;
  readonly tls?: object;
}

interface SecuredSpec {
  readonly security?: SecurityLevel;
  readonly authorization?: object;
  readonly http?: Endpoint;
  readonly listeners?: readonly (Endpoint & {
    readonly authentication?: Authentication;
    readonly expose?: { readonly type: string };
  })[];
}

interface Authentication {
  readonly mechanisms?: readonly string[];
  readonly certificates?: object;
  readonly plainWithoutTls?: boolean;
}

/**
 * A Cluster's spec with everything that `security` stands for written out. One that is open throughout is returned as
 * it is.
 * @param chosen  what counts if the spec itself does not say.
 * @param byDefault  the listeners of a Cluster that names none.
 */
export function withSecurityDefaults<Spec extends SecuredSpec>(
  spec: Spec,
  { chosen, byDefault }: { chosen: SecurityLevel; byDefault: NonNullable<Spec["listeners"]> },
): Spec {
  const { security: level = chosen, listeners = byDefault, http } = spec;
  const isOpen = [level, http?.security ?? "Open", ...listeners.map(({ security = "Open" }) => security)].every(
    (one) => one === "Open",
  );
  if (isOpen) return spec;
  const isSecure = level === "Secure";
  return {
    ...(isSecure ? { authorization: {} } : {}),
    ...spec,
    listeners: listeners.map(({ security = level, ...listener }) =>
      security === "Secure" ? { tls: {}, authentication: {}, ...listener } : listener,
    ),
    ...(http === undefined ? {} : { http: (http.security ?? level) === "Secure" ? securedHttp(http) : http }),
  };
}

/** Clients of such an API log in, whatever the listeners demand. */
const securedHttp = (http: Endpoint): Endpoint => ({ tls: {}, ...http, security: "Secure" });

const LEVEL = "(has(one.security) ? one.security == 'Secure' : has(self.security) && self.security == 'Secure')";
const SECURE_HTTP = "(has(self.http) && has(self.http.security) && self.http.security == 'Secure')";

/** A rule of spec, because listeners stand beside the rest. */
export const requiresAuthenticatingListener = {
  rule:
    `!(has(self.authorization) || (has(self.security) && self.security == 'Secure') || ${SECURE_HTTP}) || ` +
    `(has(self.listeners) && self.listeners.exists(one, has(one.authentication) || ${LEVEL}))`,
  message:
    "must have a listener with authentication: {} or security: Secure if it has authorization or is Secure; " +
    "otherwise no client could create ACLs",
  holds: ({ authorization, security, http, listeners = [{}] }: SecuredSpec) => {
    const isNeeded = authorization !== undefined || security === "Secure" || http?.security === "Secure";
    const isClosed = ({ authentication, security: own = security }: NonNullable<SecuredSpec["listeners"]>[number]) =>
      authentication !== undefined || own === "Secure";
    return !isNeeded || listeners.some(isClosed);
  },
};

/** A rule of spec, because `spec.security` can turn TLS on. */
export const routesNeedTls = {
  rule:
    "!has(self.listeners) || self.listeners.all(one, !has(one.expose) || one.expose.type != 'tlsroute' || " +
    `has(one.tls) || ${LEVEL})`,
  message:
    "must have tls: {} or security: Secure on a tlsroute listener: the Gateway passes TLS through to the brokers",
  holds: ({ security, listeners = [] }: SecuredSpec) =>
    listeners.every(
      ({ expose, tls, security: own = security }) =>
        expose?.type !== "tlsroute" || tls !== undefined || own === "Secure",
    ),
};

const NEEDS_TLS =
  "(has(one.authentication.certificates) || " +
  "(has(one.authentication.mechanisms) && one.authentication.mechanisms.exists(name, name == 'PLAIN') && " +
  "!(has(one.authentication.plainWithoutTls) && one.authentication.plainWithoutTls)))";

/** A rule of spec as well. */
export const secretsAreEncrypted = {
  rule:
    `!has(self.listeners) || self.listeners.all(one, !has(one.authentication) || !${NEEDS_TLS} || ` +
    `has(one.tls) || ${LEVEL})`,
  message:
    "must have tls: {} on a listener with certificates or with the mechanism PLAIN, which sends passwords in clear " +
    "text; set plainWithoutTls: true to allow PLAIN without TLS",
  holds: ({ security, listeners = [] }: SecuredSpec) =>
    listeners.every(({ authentication = {}, tls, security: own = security }) => {
      const { mechanisms = [], certificates, plainWithoutTls = false } = authentication;
      const needsTls = certificates !== undefined || (mechanisms.includes("PLAIN") && !plainWithoutTls);
      return !needsTls || tls !== undefined || own === "Secure";
    }),
};
