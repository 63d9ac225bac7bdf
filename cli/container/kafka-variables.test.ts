import { expect, test } from "@jest/globals";
import { type Environment, kafkaSettingsOf } from "./kafka-settings.ts";
import { type Translation, translateKafkaVariables } from "./kafka-variables.ts";

const translate = (env: Environment): Translation => translateKafkaVariables(env, "/data");
const NOTHING: Translation = { variables: {}, config: {}, withoutEffect: [] };

test("a single-node service keeps its client listeners and configs, and the other settings are listed", () => {
  expect(
    translate({
      KAFKA_NODE_ID: "7",
      KAFKA_PROCESS_ROLES: "controller, broker",
      KAFKA_CONTROLLER_QUORUM_VOTERS: "7@log:7000",
      KAFKA_CONTROLLER_LISTENER_NAMES: "raft",
      KAFKA_LISTENERS: "HOST://:9092, RAFT://:7000,\n APPS://log:8000",
      KAFKA_ADVERTISED_LISTENERS: "HOST://localhost:9092,APPS://log:8000,RAFT://log:7000",
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "HOST:PLAINTEXT,APPS:plaintext,RAFT:SSL,SASL_SSL:SASL_SSL",
      KAFKA_LOG_DIRS: "/data",
      KAFKA_NUM_PARTITIONS: "4",
      KAFKA_CFG_LOG_RETENTION_HOURS: "1",
    }),
  ).toEqual({
    variables: {
      TIDEMARK_LISTENERS: "HOST://:9092,APPS://log:8000",
      TIDEMARK_ADVERTISED_LISTENERS: "HOST://localhost:9092,APPS://log:8000",
    },
    config: { "num.partitions": "4", "log.retention.hours": "1" },
    withoutEffect: [
      "listener RAFT",
      "KAFKA_CONTROLLER_LISTENER_NAMES",
      "KAFKA_CONTROLLER_QUORUM_VOTERS",
      "KAFKA_NODE_ID",
      "KAFKA_PROCESS_ROLES",
    ],
  });
});

test("one, two and three underscores are a dot, an underscore and a hyphen", () => {
  expect([...kafkaSettingsOf({ KAFKA_A_B__C___D: "1" }).keys()]).toEqual(["a.b_c-d"]);
});

test("service links, empty variables and other variables are not settings", () => {
  const env = {
    KAFKA_PORT: "tcp://10.0.0.1:9092",
    KAFKA_SERVICE_HOST: "10.0.0.1",
    KAFKA_SSL_SERVICE_PORT_CLIENTS: "9093",
    KAFKA_SSL_PORT_9093_TCP_PROTO: "tcp",
    KAFKA_AUTHORIZER_CLASS_NAME: "",
    NUM_PARTITIONS: "2",
  };
  expect(translate(env)).toEqual(NOTHING);
});

test.each([
  ["CLUSTER_ID", "any"],
  ["KAFKA_HEAP_OPTS", "-Xmx1g"],
  ["KAFKA_NUM_IO_THREADS", "8"],
  ["KAFKA_DELETE_TOPIC_ENABLE", "true"],
  ["KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND", "true"],
  ["KAFKA_INTER_BROKER_LISTENER_NAME", "APPS"],
  ["KAFKA_SECURITY_INTER_BROKER_PROTOCOL", "PLAINTEXT"],
  ["KAFKA_METRIC_REPORTERS", "com.example.Reporter"],
  ["KAFKA_LOG_DIRS", "/not/on/a/volume"],
  ["KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE", "false"],
  ["KAFKA_LISTENER_NAME_APPS_SSL_CLIENT_AUTH", "NONE"],
  ["KAFKA_SSL_ENABLED_PROTOCOLS", "TLSv1.3,TLSv1.2"],
  ["KAFKA_ZOOKEEPER_TLS_VERIFY_HOSTNAME", "false"],
  ["KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL", "PLAIN"],
  ["KAFKA_CONSTRUCTOR", "1"],
])("%s=%s is listed as without effect", (variable, value) => {
  expect(translate({ [variable]: value })).toEqual({ ...NOTHING, withoutEffect: [variable] });
});

test("tiered storage may be turned on if the container has an object store", () => {
  const env = { KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE: "true", TIDEMARK_STORE: "/store" };
  expect(translate(env).withoutEffect).toEqual(["KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE"]);
});

test("Tidemark's own listener variable takes precedence", () => {
  const env = { KAFKA_ADVERTISED_LISTENERS: "A://a:1", TIDEMARK_ADVERTISED_LISTENERS: "A://b:1" };
  expect(translate(env)).toEqual({ ...NOTHING, withoutEffect: ["KAFKA_ADVERTISED_LISTENERS"] });
});

test("without advertised listeners, a listener without a host advertises the host name, as in Kafka", () => {
  const { variables } = translate({ KAFKA_LISTENERS: "A://:1,B://0.0.0.0:2" });
  expect(variables["TIDEMARK_ADVERTISED_LISTENERS"]).toBe("A://:1");
});

test.each([
  ["A://kafka:29092", "A://:29092"],
  ["A://localhost:29092", undefined],
  ["A://kafka:29092,B://kafka:9092", undefined],
])("KAFKA_ADVERTISED_LISTENERS=%s alone sets the listeners to %s", (advertised, listeners) => {
  expect(translate({ KAFKA_ADVERTISED_LISTENERS: advertised }).variables["TIDEMARK_LISTENERS"]).toBe(listeners);
});

test.each([
  ["KAFKA_LISTENERS", '"A://:9092"', "without quotes"],
  ["KAFKA_CONTROLLER_QUORUM_VOTERS", "1@a:1,2@b:1", "lists 2 controllers.*TIDEMARK_BROKERS"],
  ["KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "a:1,b:1", "lists 2 controllers"],
  ["KAFKA_PROCESS_ROLES", "broker", "must be broker,controller"],
  ["KAFKA_PROCESS_ROLES", "controller", "must be broker,controller"],
  ["KAFKA_LISTENERS", "CONTROLLER://:9093", "no listener for clients"],
  ["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:SSL", "listener PLAINTEXT has SSL.*TIDEMARK_SECURE"],
  ["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "HOST=SSL", "NAME:PROTOCOL"],
  ["KAFKA_NUM_PARTITIONS", "many", "must be an integer"],
  ["KAFKA_SSL_CLIENT_AUTH", "required", "TIDEMARK_SECURE"],
  ["KAFKA_REMOTE_LOG_STORAGE_SYSTEM_ENABLE", "true", "TIDEMARK_STORE"],
  ["KAFKA_DELETE_TOPIC_ENABLE", "false", "must be true"],
  ["KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME", "com.example.Policy", "Java plugins"],
])("%s=%s is rejected", (variable, value, advice) => {
  expect(() => translate({ [variable]: value })).toThrow(new RegExp(`^${variable}.*${advice}`));
});

test.each(["KAFKA_LISTENERS", "KAFKA_ADVERTISED_LISTENERS", "TIDEMARK_LISTENERS"])(
  "a SASL listener in %s never starts without authentication",
  (variable) => {
    const env = { [variable]: "apps://log:1", KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "Apps:SASL_PLAINTEXT" };
    expect(() => translate(env)).toThrow("listener APPS has SASL_PLAINTEXT");
  },
);

test.each([
  "KAFKA_SSL_KEYSTORE_PASSWORD",
  "KAFKA_LISTENER_NAME_APPS_PLAIN_SASL_JAAS_CONFIG",
  "KAFKA_CFG_SASL_ENABLED_MECHANISMS",
  "KAFKA_AUTHORIZER_CLASS_NAME",
  "KAFKA_SUPER_USERS",
  "KAFKA_DELEGATION_TOKEN_SECRET_KEY",
  "KAFKA_SECURITY_INTER_BROKER_PROTOCOL",
])("%s is rejected without its value", (variable) => {
  const start = (): Translation => translate({ [variable]: "hunter2" });
  expect(start).toThrow(new RegExp(`^${variable} is not supported.*TIDEMARK_SECURE=true`));
  expect(start).not.toThrow(/hunter2/i);
});
