import { type MappingRule, mappingRuleOf } from "#contract/mapping-rule.ts";
import { ADMIN_USER, SYSTEM_PREFIX } from "#contract/users.ts";

/** How clients of a listener show certificates, and who they are then. */
export interface CertificateRules {
  /** A client without a certificate is closed. If not, it is anonymous. */
  readonly isRequired: boolean;
  /** Kafka's `ssl.principal.mapping.rules`, one by one. None: the whole distinguished name is the user's. */
  readonly mapping: readonly string[];
  /** Who signs the certificates, as PEM. */
  readonly authorities: string;
}

export type NameOf = MappingRule;

/**
 * The user whom a certificate names: the first rule that fits counts. Null if none does, and for names that no
 * certificate can give: the first user has a password, and service accounts are Kubernetes' own.
 */
export function namesBy({ mapping }: Pick<CertificateRules, "mapping">): NameOf {
  const rules = (mapping.length === 0 ? ["DEFAULT"] : mapping).map(mappingRuleOf);
  return (subject) => {
    for (const rule of rules) {
      const name = rule(subject);
      if (name !== null) return name === "" || name === ADMIN_USER || name.startsWith(SYSTEM_PREFIX) ? null : name;
    }
    return null;
  };
}

/** Starts a distinguished name as RFC 2253 writes it. */
const SUBJECT = /^(CN|C|L|ST|STREET|O|OU|UID|DC|\d+(\.\d+)+)=/;

/**
 * Whether a certificate with `user` as its subject authenticates as that user. Brokers do not know which certificates
 * a CA has signed, so they cannot recognize a name that a mapping rule derives from a subject.
 */
export const isSubjectName = (user: string, nameOf: NameOf): boolean => SUBJECT.test(user) && nameOf(user) === user;
