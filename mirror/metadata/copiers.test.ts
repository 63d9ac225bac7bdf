import { expect, test } from "@jest/globals";
import { AttemptSeries } from "#base/attempt-series.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { issueId, type MirrorIssue } from "#contract/mirror-report.ts";
import { alterMirror } from "#protocol/apis/32050-alter-mirror.ts";
import type { MirrorContext } from "../context.ts";
import { drainedTopic } from "../testing/drained-topic.ts";
import { AclCopier } from "./acls.ts";
import { mergedIssues, SchemaCopier, subjectIssues } from "./schemas.ts";
import { TopicCopier } from "./topics.ts";

const MIRRORED = {
  name: "orders",
  mirror: JSON.stringify({ sourceClusterId: "old", state: "copying" }),
  copiedConfig: "{}",
  closedEnds: [],
};

/** The source omits all settings, and denies those of `denied`. The target has its own topic `clash`. */
class Scene {
  clusterId = "old";
  listed = ["clash", "denied"];
  issues: string[] = [];
  alterCount = 0;

  readonly #source = {
    metadata: async () => ({
      clusterId: this.clusterId,
      topics: this.listed.map((name) => ({ name, topicId: name, partitions: [{}] })),
    }),
  };

  readonly #target = {
    metadata: async () => ({ topics: [{ name: "clash", topicId: "local", errorCode: 0 }] }),
    withRetries: (work: () => unknown) => work(),
    anyConnection: async () => ({ supports: () => true, send: async (api: unknown) => this.#respond(api) }),
  };

  readonly context = {
    sourceClusterId: "old",
    settings: { topics: ["*", "typo"], copiesAcls: true },
    source: {
      call: (work: (kafka: object) => unknown) => work(this.#source),
      request: async () => ({ resources: [] }),
      requestUnchecked: async () => ({
        results: [
          { resourceName: "clash", errorCode: 0, configs: [] },
          { resourceName: "denied", errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED },
        ],
      }),
    },
    target: {
      call: (work: (kafka: object) => unknown) => work(this.#target),
      requestFromAll: async () => new Map([[0, { authorization: "Enforce" }]]),
      mirrorAttempts: new AttemptSeries("mirror"),
      cluster: async () => ({ brokers: new Map(), topics: new Map() }),
    },
    report: {
      replace: (_: string, issues: MirrorIssue[]) => {
        this.issues = issues.map((issue) => `${issueId(issue)} ${issue.reason}`);
      },
    },
  } as unknown as MirrorContext;

  #respond(api: unknown): object {
    if (api !== alterMirror) return { errorCode: 0, topics: [MIRRORED], promotions: [] };
    this.alterCount++;
    return { errorCode: 0, results: [{ errorCode: kafkaErrors.TOPIC_ALREADY_EXISTS, errorMessage: "it has records" }] };
  }
}

test("what is not copied is reported in every round, also while a restarting source lists no topics", async () => {
  const scene = new Scene();
  const copier = new TopicCopier(scene.context);
  for (const listed of [scene.listed, scene.listed, []]) {
    scene.listed = listed;
    await copier.copy(null);
    expect(scene.issues).toEqual([
      "topic:typo SourceTopicNotFound",
      "setting:clash SettingReplaced",
      "topic:denied SourceAccessDenied",
      "topic:clash TopicExists",
    ]);
  }
  expect(scene.alterCount).toBe(1);
});

test("another cluster at the source's address decides neither ACLs nor the selected subjects", async () => {
  const scene = new Scene();
  scene.clusterId = "other";
  await expect(new AclCopier(scene.context).copy()).rejects.toThrow("belongs to cluster other");
  await expect(new SchemaCopier(scene.context).allTopics()).rejects.toThrow("belongs to cluster other");
});

test("a subject has one issue, which affects its topic, or every topic if the subject is shared", () => {
  const problem = { subject: "orders-value", version: 1, isConflict: true, message: "" };
  const problems = [problem, { ...problem, version: 2 }, { ...problem, subject: "Address", isConflict: false }];
  expect(subjectIssues(problems, new Set(["orders"])).map(({ topic, reason }) => [topic, reason])).toEqual([
    ["orders", "SchemaConflict"],
    [undefined, "SchemaNotCopied"],
  ]);
});

test("one warning about schemas does not hide another", () => {
  const warning = (message: string): MirrorIssue => ({ kind: "schema", name: "*", reason: "Differs", message });
  expect(mergedIssues(["GUID", "ruleSet"].map(warning))).toEqual([warning("GUID; ruleSet")]);
});

test("a topic's last copy reports a shared subject that it cannot copy while other topics are mirrored", async () => {
  const scene = new Scene();
  const registryWithId = (id: number): object => ({
    subjects: async () => ["Address"],
    versions: async () => [1],
    version: async () => ({ subject: "Address", version: 1, id, references: [] }),
  });
  const registries = { source: registryWithId(1), target: registryWithId(2) } as MirrorContext["registries"];
  await new SchemaCopier({ ...scene.context, registries }).finish([{ ...drainedTopic(), name: "payments" }]);
  expect(scene.issues).toEqual(["schema:Address SchemaConflict"]);
});
