import type { Logger } from "#base/logging.ts";
import type { AclRow } from "#contract/acls.ts";
import { aclsOf } from "../../client/admin/acl-requests.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { mirrorAcls } from "../../client/admin/mirror-requests.ts";
import { KafkaError, kafkaErrorIn } from "../../client/errors.ts";
import type { MirrorContext } from "../context.ts";
import { type AclFacts, planAcls } from "./acl-plan.ts";
import { isOwnTopic, targetStatus, warningOnce } from "./clusters.ts";

const aclText = (acl: AclRow): string =>
  `${acl.permission} ${acl.principal} from ${acl.host} ${acl.operation} on ` +
  `${acl.patternType} ${acl.resourceType} ${acl.resourceName}`;

/** Null if the cluster has no authorizer. */
const aclsIfEnabled = (client: AdminClient): Promise<AclRow[] | null> =>
  aclsOf(client).catch((error: unknown) => {
    if (kafkaErrorIn(error)?.errorName === "SECURITY_DISABLED") return null;
    throw error;
  });

const groupIds = async (client: AdminClient): Promise<string[]> =>
  (await new GroupAdmin(client).list({ streamsAs: "consumer" })).map(({ id }) => id);

/** Copies the ACLs of the mirrored topics and the selected groups. */
export class AclCopier {
  readonly #context: MirrorContext;
  readonly #warn: Logger["warn"];

  constructor(context: MirrorContext) {
    this.#context = context;
    this.#warn = warningOnce(context);
  }

  async copy(): Promise<void> {
    const { target, settings, logger } = this.#context;
    if (!settings.copiesAcls) return;
    const topics = await this.#topics();
    if (topics.mirrored.length === 0) return;
    const source = await aclsIfEnabled(this.#context.source);
    if (source === null) return this.#warn("ACLs are not copied", { reason: "the source has no authorizer" });
    if ((await aclsIfEnabled(target)) === null) {
      return this.#warn("ACLs are not copied", { reason: "the target has no authorization; enable it" });
    }
    const { copiedAcls: copied } = await mirrorAcls(target, { acls: [], removedAcls: [] });
    // A newer source may have an operation or a resource type that has no name here.
    const known = source.filter((acl) => !Object.values(acl).includes(undefined));
    const plan = planAcls({ source: known, copied, topics, groups: await this.#groups() });
    for (const { acl, reason } of plan.skipped) this.#warn("ACL is not copied", { acl: aclText(acl), reason });
    for (const acl of plan.kept) {
      const advice = "if its producers do not move to the target, delete it there";
      this.#warn("Write grant was removed only in the source", { acl: aclText(acl), advice });
    }
    if (plan.acls.length + plan.removedAcls.length === 0) return;
    const { results, copiedAcls } = await mirrorAcls(target, plan);
    for (const [index, { errorCode, errorMessage }] of results.entries()) {
      if (errorCode === 0) continue;
      const reason = new KafkaError(errorCode, errorMessage).description;
      this.#warn("ACL is not copied", { acl: aclText(plan.acls[index]!), reason });
    }
    const removed = plan.removedAcls.length;
    const added = copiedAcls.length - copied.length + removed;
    if (added + removed > 0) logger.info("ACLs copied", { added, removed });
  }

  async #topics(): Promise<AclFacts["topics"]> {
    const { target, sourceClusterId } = this.#context;
    const all = [...(await target.cluster(null)).topics.keys()];
    const { topics, promotions } = await targetStatus(target);
    const promotedIds = new Set(
      promotions.filter((one) => one.sourceClusterId === sourceClusterId).map((one) => one.topicId),
    );
    const mirrored = topics.filter((one) => isOwnTopic(this.#context, one) && one.mirror?.state !== "checking");
    const promoted = topics.filter(({ topicId }) => promotedIds.has(topicId));
    const foreign = new Set([...mirrored, ...promoted].map(({ name }) => name));
    return {
      mirrored: mirrored.map(({ name }) => name),
      promoted: promoted.map(({ name }) => name),
      local: all.filter((name) => !foreign.has(name)),
    };
  }

  async #groups(): Promise<AclFacts["groups"]> {
    const source = new Set(await groupIds(this.#context.source));
    const local = (await groupIds(this.#context.target)).filter((id) => !source.has(id));
    return { patterns: this.#context.settings.groups, source: [...source], local };
  }
}
