import { CLUSTER_NAME, type Operation } from "#contract/acls.ts";
import { isShared } from "#contract/conditional-acls.ts";
import {
  type CreatorLookup,
  type RegistryAccess,
  type RegistryCaller,
  type SubjectOperation,
  topicOfSubject,
} from "#contract/registry.ts";
import { type AccessControl, Client, type Refused } from "./access-control.ts";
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

interface Host {
  /** Null in a cluster without authorization. */
  readonly access: AccessControl | null;
  readonly image: { readonly topicByName: TopicLookup };
}

/** The ACLs of an authenticated client, or those that the operator has sent for a tenant. */
interface Grants {
  readonly principal: string;
  readonly isEnforced: boolean;
  rights(): Rights;
  /** Whether a Deny ACL that `rights` lacks applies. */
  isDenied?(operation: Operation, topic: string): boolean;
  namespace(): string | undefined;
  /** True if the request is served despite the denial. */
  deny(refused: Refused): boolean;
}

/** A caller's permissions in the schema registry (ADR 73). */
export function subjectAccessOf(host: Host, caller: RegistryCaller, creatorOf: CreatorLookup): RegistryAccess {
  const grants = grantsOf(host, caller);
  return grants === null ? UNRESTRICTED : new SubjectAccess(grants, host.image, creatorOf);
}

function grantsOf({ access, image }: Host, caller: RegistryCaller): Grants | null {
  const { principal, tenant } = caller;
  if (tenant !== undefined) {
    const topicByName: TopicLookup = (name) => image.topicByName(name);
    const rights = new Rights(tenant.acls, { isSuperUser: false, budget: new VerdictBudget(), topicByName });
    // Only the stored ACLs for `User:*` match a namespace. Its Deny ACLs bind a tenant's Users, and so its Schemas.
    const isAdministrator = rights.allows("ALTER", "CLUSTER", CLUSTER_NAME);
    const everyUser = access?.isEnforced === true && !isAdministrator ? new Client(access, caller) : null;
    return {
      principal,
      isEnforced: true,
      rights: () => rights,
      isDenied: (operation, topic) => everyUser?.rights.verdict(operation, "TOPIC", topic).rule?.permission === "DENY",
      namespace: () => tenant.namespace,
      // The operator reports a denial in the status of its resource.
      deny: () => false,
    };
  }
  if (access === null) return null;
  const client = new Client(access, caller);
  return {
    principal,
    isEnforced: access.isEnforced,
    rights: () => client.rights,
    // The Users of `tidemark up` have an empty namespace.
    namespace: () => access.namespaceOf(client) || undefined,
    deny: (refused) => access.deny(client, refused),
  };
}

/**
 * An unconditional ACL on a topic applies to all its subjects. A conditional ACL must apply to the topic, and
 * then still excludes foreign subjects, because a tenant can create the topic of any subject under its prefix.
 */
class SubjectAccess implements RegistryAccess {
  readonly principal: string;
  readonly #grants: Grants;
  readonly #image: Host["image"];
  readonly #creatorOf: CreatorLookup;

  constructor(grants: Grants, image: Host["image"], creatorOf: CreatorLookup) {
    this.principal = grants.principal;
    this.#grants = grants;
    this.#image = image;
    this.#creatorOf = creatorOf;
  }

  get mayAlterCluster(): boolean {
    const refused = { operation: "ALTER", type: "CLUSTER", name: CLUSTER_NAME, api: API } as const;
    return this.#grants.rights().allows("ALTER", "CLUSTER", CLUSTER_NAME) || this.#grants.deny(refused);
  }

  may(operation: SubjectOperation, subject: string): boolean {
    if (this.#allows(operation, subject)) return true;
    return this.#grants.deny({
      operation: topicOperations[operation],
      type: "TOPIC",
      name: topicOfSubject(subject),
      api: API,
      ...(this.isForeign(operation, subject) && { why: `the tenant did not create the subject ${subject}` }),
    });
  }

  sees(subject: string, operation: SubjectOperation = "Describe"): boolean {
    return !this.#grants.isEnforced || this.#allows(operation, subject);
  }

  isForeign(operation: SubjectOperation, subject: string): boolean {
    const namespace = this.#conditionalNamespace(operation, subject);
    if (namespace === undefined) return false;
    const creator = this.#creatorOf(subject);
    if (creator === undefined || creator === namespace) return false;
    const topic = this.#image.topicByName(topicOfSubject(subject));
    // A namespace must not open a subject by sharing the topic with itself.
    if (topic === undefined || topic.owner?.namespace === namespace) return true;
    return !isShared(topic, { namespace, operation: topicOperations[operation] });
  }

  creatingNamespace(operation: SubjectOperation, subject: string): string | undefined {
    const namespace = this.#conditionalNamespace(operation, subject);
    if (namespace === undefined) return this.#grants.namespace();
    // The producer of a shared topic registers for the topic's creator, which would otherwise be locked out.
    const topic = this.#image.topicByName(topicOfSubject(subject));
    return topic === undefined ? namespace : topic.madeIn;
  }

  #allows(operation: SubjectOperation, subject: string): boolean {
    const [topicOperation, topic] = [topicOperations[operation], topicOfSubject(subject)];
    if (this.#grants.isDenied?.(topicOperation, topic) === true) return false;
    const isTopicAllowed = this.#grants.rights().allows(topicOperation, "TOPIC", topic);
    return isTopicAllowed && !this.isForeign(operation, subject);
  }

  /** Defined if only a conditional ACL allows the operation on the subject's topic: the namespace of that ACL. */
  #conditionalNamespace(operation: SubjectOperation, subject: string): string | undefined {
    const [rights, topic] = [this.#grants.rights(), topicOfSubject(subject)];
    if (rights.allowsAllSubjects(topicOperations[operation], topic)) return undefined;
    return rights.verdict(topicOperations[operation], "TOPIC", topic).rule?.condition?.namespace;
  }
}
