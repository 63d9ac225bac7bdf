import type { Session } from "../tiering/session.ts";
import type { Config, System } from "../tiering/tools.ts";

const TOPIC_NAME = "errors.deadletterqueue.topic.name";
const COPY = "errors.deadletterqueue.copy.record.enable";
const OPT_IN = "errors.deadletterqueue.group.enable";
const PREFIX = "errors.deadletterqueue.topic.name.prefix";
const AUTO_CREATE = "errors.deadletterqueue.auto.create.topics.enable";
const DELIVERY_LIMIT = 2;

export interface DeadLetterSystem extends System {
  /** Whether records wait for a missing dead-letter topic, and so remain in the lag. */
  readonly waitsForTopic: boolean;
}

interface Resource {
  readonly type: "GROUP" | "TOPIC" | "BROKER";
  readonly name: string;
}

const group = (name: string): Resource => ({ type: "GROUP", name });
const CLUSTER: Resource = { type: "BROKER", name: "" };
/** Both systems have a broker with this id. */
const BROKER: Resource = { type: "BROKER", name: "1" };

const TOPIC_ID_HEADER = /__dlq\.errors\.topic\.id=[\w-]{22}, (?=__dlq\.errors\.topic=)/;

/**
 * Separates the headers that precede Kafka's six from a printed dead letter, so that the rest must equal Kafka's.
 * `others` omits the topic id, which is random.
 */
function splitLetter(printed: string): { letter: string; others: string; hasTopicId: boolean } {
  const line = printed.replace(TOPIC_ID_HEADER, "");
  const [from, to] = [line.indexOf("[") + 1, line.indexOf("__dlq.errors.topic=")];
  const others = line.slice(from, to).replace(/, $/, "");
  return { letter: line.slice(0, from) + line.slice(to), others, hasTopicId: line !== printed };
}

/** The steps of the comparison, for one system. */
export class Steps {
  readonly #session: Session;
  readonly #system: DeadLetterSystem;

  constructor(session: Session, system: DeadLetterSystem) {
    this.#session = session;
    this.#system = system;
  }

  async run(): Promise<void> {
    await this.#create("orders", 3, {});
    await this.#send(0, "ACCEPT", "REJECT", "RELEASE", "REJECT:null", "REJECT:headers");
    await this.#send(1, "REJECT");
    await this.#send(2, "REJECT");
    await this.#defaults();
    await this.#validation();
    await this.#letters();
    await this.#unwritable();
    await this.#clusterSettings();
  }

  async #defaults(): Promise<void> {
    const session = this.#session;
    const features = await session.tools.tool("FeatureCommand", "describe");
    const levels = /share\.version(.*?)Epoch/.exec(features)?.[1] ?? "absent";
    await session.note("share.version", levels.replace(/\s+/g, " ").trim());
    for (const key of [TOPIC_NAME, COPY]) await session.note(`default ${key}`, this.#entry(group("new"), key));
    await session.note(`default ${OPT_IN}`, this.#entry({ type: "TOPIC", name: "orders" }, OPT_IN));
    for (const key of [PREFIX, AUTO_CREATE]) await session.note(`default ${key}`, this.#entry(BROKER, key));
  }

  async #validation(): Promise<void> {
    const session = this.#session;
    await this.#create("dlq.closed", 1, {});
    await this.#create("unprefixed", 1, { [OPT_IN]: true });
    const names = ["dlq.missing", "dlq.closed", "unprefixed", "__internal", "dlq.not valid", ""];
    for (const name of names) {
      await session.note(`set the topic '${name}'`, this.#alter(group("checked"), { [TOPIC_NAME]: name }));
    }
    await session.note(`set ${COPY}=maybe`, this.#alter(group("checked"), { [COPY]: "maybe" }));
    await session.note(`set ${COPY} alone`, this.#alter(group("alone"), { [COPY]: true }));
    await session.note(`set ${OPT_IN}=maybe`, session.tools.alter("dlq.closed", { [OPT_IN]: "maybe" }));
    await session.note(`set ${AUTO_CREATE}=maybe`, this.#alter(CLUSTER, { [AUTO_CREATE]: "maybe" }));
  }

  async #letters(): Promise<void> {
    const session = this.#session;
    for (const [name, isCopied] of [["headers", false] as const, ["contents", true] as const]) {
      await this.#create(`dlq.${name}`, 2, { [OPT_IN]: true });
      await this.#consumeOrders(name, { [TOPIC_NAME]: `dlq.${name}`, [COPY]: isCopied });
      await this.#noteLetters(name);
    }
    for (const key of [TOPIC_NAME, COPY]) await session.note(`describe ${key}`, this.#entry(group("contents"), key));
  }

  async #unwritable(): Promise<void> {
    const session = this.#session;
    await this.#create("large", 1, {});
    await this.#call("send", "large", 0, "REJECT:large");
    await this.#create("dlq.small", 1, { [OPT_IN]: true, "max.message.bytes": 1000 });
    await this.#configure("small", { [TOPIC_NAME]: "dlq.small", [COPY]: true });
    await session.note("small: acknowledge", this.#call("acknowledge", "small", "large", 1));
    await this.#untilArchived("small", 1);
    const { letter, others, hasTopicId } = splitLetter(await this.#call("read", "dlq.small"));
    await session.note("small: dead letters", letter);
    await session.note("small: other headers", others);
    await session.note("small: has a topic id", String(hasTopicId));

    await this.#consumeOrders("missing", { [TOPIC_NAME]: "dlq.missing" });
    if (!this.#system.waitsForTopic) await this.#untilArchived("missing");
    await this.#create("dlq.missing", 1, { [OPT_IN]: true });
    await this.#noteCount("missing", "dlq.missing");
  }

  async #clusterSettings(): Promise<void> {
    const session = this.#session;
    await session.note("set the cluster's keys", this.#alter(CLUSTER, { [PREFIX]: "dead-", [AUTO_CREATE]: true }));
    await this.#untilSet(BROKER, AUTO_CREATE, true);
    for (const key of [PREFIX, AUTO_CREATE]) await session.note(`describe ${key}`, this.#entry(BROKER, key));
    await this.#consumeOrders("created", { [TOPIC_NAME]: "dead-created" });
    await this.#noteLetters("created", "dead-created");
    await session.note("created: opt-in", this.#entry({ type: "TOPIC", name: "dead-created" }, OPT_IN));
  }

  async #consumeOrders(name: string, config: Config): Promise<void> {
    await this.#configure(name, config);
    // Six records are delivered once, and the released record until the limit.
    await this.#session.note(`${name}: acknowledge`, this.#call("acknowledge", name, "orders", 6 + DELIVERY_LIMIT));
  }

  /** Returns the dead letters. */
  async #noteCount(name: string, topic: string): Promise<string[]> {
    await this.#untilArchived(name);
    const letters = (await this.#call("read", topic)).split("\n").filter(Boolean);
    await this.#session.note(`${name}: count`, String(letters.length));
    return letters;
  }

  async #noteLetters(name: string, topic = `dlq.${name}`): Promise<void> {
    const letters = (await this.#noteCount(name, topic)).map(splitLetter);
    await this.#session.note(`${name}: other headers`, letters.map(({ others }) => others).join("; "));
    for (const { letter } of letters) {
      const source = /errors\.partition=(\d+), __dlq\.errors\.offset=(\d+)/.exec(letter)?.slice(1).join(":");
      await this.#session.note(`${name}: dead letter of ${source}`, letter);
    }
  }

  /** Waits for the lag, because Kafka reports a stale start offset. */
  #untilArchived(name: string, partitionCount = 3): Promise<void> {
    return this.#session.until(`${name} has no lag`, async () => {
      const table = await this.#session.tools.tool("consumer.group.ShareGroupCommand", "--describe", "--group", name);
      return table.match(/ \d+ +0 *$/gm)?.length === partitionCount;
    });
  }

  async #configure(name: string, config: Config): Promise<void> {
    const delivery = { "share.auto.offset.reset": "earliest", "share.delivery.count.limit": DELIVERY_LIMIT };
    await this.#session.note(`${name}: configure`, this.#alter(group(name), { ...delivery, ...config }));
    await this.#untilSet(group(name), "share.auto.offset.reset", "earliest");
  }

  #untilSet(resource: Resource, key: string, value: string | boolean): Promise<void> {
    const isSet = async (): Promise<boolean> => (await this.#entry(resource, key)).startsWith(`'${value}'`);
    return this.#session.until(`${key} of ${resource.name} is ${value}`, isSet);
  }

  #alter({ type, name }: Resource, config: Config): Promise<string> {
    const entity = name === "" ? ["--entity-default"] : ["--entity-name", name];
    const pairs = Object.entries(config).map(([key, value]) => `${key}=${value}`);
    const options = ["--entity-type", `${type.toLowerCase()}s`, ...entity, "--add-config", pairs.join(",")];
    return this.#session.tools.tool("ConfigCommand", "--alter", ...options);
  }

  async #create(topic: string, partitions: number, config: Config): Promise<void> {
    const size = ["--partitions", partitions, "--replication-factor", this.#system.brokerCount];
    const settings = Object.entries(config).flatMap(([key, value]) => ["--config", `${key}=${value}`]);
    await this.#session.tools.tool("TopicCommand", "--create", "--topic", topic, ...size, ...settings);
  }

  #send(partition: number, ...records: readonly string[]): Promise<string> {
    return this.#call("send", "orders", partition, ...records);
  }

  #entry({ type, name }: Resource, key: string): Promise<string> {
    return this.#call("entry", type, name, key);
  }

  #call(verb: string, ...args: readonly (string | number)[]): Promise<string> {
    return this.#session.tools.call("DeadLetters", verb, this.#system.bootstrap, ...args);
  }
}
