import { CLUSTER_NAME, type Operation } from "#contract/acls.ts";
import type { RegistryAccess, RegistryCaller, SubjectOperation } from "#contract/registry.ts";
import { type AccessControl, Client } from "./access-control.ts";
import { Rights, type TopicLookup } from "./authorizer.ts";
import { VerdictBudget } from "./verdict-budget.ts";

/** The name of the schema registry in the log of authorization denials. */
const API = "SchemaRegistry";

const topicOperations: Readonly<Record<SubjectOperation, Operation>> = {
  Describe: "DESCRIBE",
  Write: "WRITE",
  AlterConfigs: "ALTER_CONFIGS",
  Delete: "DELETE",
};

const UNRESTRICTED: RegistryAccess = { may: () => true, sees: () => true, mayAlterCluster: true };

/** The topic name whose ACLs apply to a subject: `T` for `T-key` and `T-value` in any context, else its own name. */
export function topicOfSubject(subject: string): string {
  return subject.replace(/^:\.[^:]*:/, "").replace(/(?<=.)-(?:key|value)$/s, "");
}

interface Host {
  /** Null in a cluster without authorization. */
  readonly access: AccessControl | null;
  readonly image: { readonly topicByName: TopicLookup };
}

/** A caller's permissions in the schema registry (ADR 73). */
export function subjectAccessOf({ access, image }: Host, caller: RegistryCaller): RegistryAccess {
  if (caller.tenant !== undefined) {
    const topicByName: TopicLookup = (name) => image.topicByName(name);
    const rights = new Rights(caller.tenant.acls, { isSuperUser: false, budget: new VerdictBudget(), topicByName });
    const sees: RegistryAccess["sees"] = (subject, operation = "Describe") =>
      rights.allows(topicOperations[operation], "TOPIC", topicOfSubject(subject));
    const mayAlterCluster = rights.allows("ALTER", "CLUSTER", CLUSTER_NAME);
    return {
      principal: caller.principal,
      may: (operation, subject) => sees(subject, operation),
      sees,
      mayAlterCluster,
    };
  }
  if (access === null) return UNRESTRICTED;
  const client = new Client(access, caller);
  return {
    principal: caller.principal,
    may: (operation, subject) => client.may(topicOperations[operation], "TOPIC", topicOfSubject(subject), API),
    sees: (subject, operation = "Describe") =>
      client.sees(topicOperations[operation], "TOPIC", topicOfSubject(subject)),
    get mayAlterCluster(): boolean {
      return client.may("ALTER", "CLUSTER", CLUSTER_NAME, API);
    },
  };
}
