/*
 * kafkajs for tests whose consumers see brokers come and go. Version 2.2.4 makes new fetchers then, even when the
 * consumer was stopped meanwhile. These spin in microtasks, so that no time limit ever fires. An error ends them.
 */
import { createRequire } from "node:module";

interface Runner {
  readonly running: boolean;
  fetch: (this: Runner, nodeId: number) => Promise<unknown[]>;
}

const { prototype } = createRequire(import.meta.url)("kafkajs/src/consumer/runner.js") as { prototype: Runner };
const { fetch } = prototype;
prototype.fetch = function fetchWhileRunning(nodeId) {
  return this.running ? fetch.call(this, nodeId) : Promise.reject(new Error("the consumer has stopped"));
};

export { type Consumer, Kafka, logLevel, type Producer } from "kafkajs";
