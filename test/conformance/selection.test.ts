import { describe, expect, test } from "@jest/globals";
import { clients, clientsThatLogIn } from "./clients.ts";
import { featuresOf, type Selection, selectionOf } from "./selection.ts";

const matrix = { open: clients, secure: clientsThatLogIn };
const chosen = (...args: string[]): Selection => selectionOf(args, matrix) as Selection;

describe("what `make conformance` runs", () => {
  test("is everything unless told otherwise", () => {
    const whole = { features: null, isWhole: true, mustAllWork: false };
    expect(chosen()).toEqual({ clients, isSecure: false, ...whole });
    expect(chosen("--secure")).toEqual({ clients: clientsThatLogIn, isSecure: true, ...whole });
  });

  test("is of the clients and features that are named, and the page stays as it is", () => {
    const selection = chosen("--clients", "kafkajs,kcat", "--features", "gzip,consumer group rebalance");
    expect(selection.clients.map(({ name }) => name)).toEqual(["kafkajs", "kcat"]);
    expect(selection.isWhole).toBe(false);
    for (const client of selection.clients) {
      expect(featuresOf(client, selection).map(({ name }) => name)).toEqual(["gzip", "consumer group rebalance"]);
    }
  });

  test("has every client in either the libraries or the applications", () => {
    const groups = ["libraries", "applications"].map((group) => chosen("--secure", "--clients", group).clients);
    expect(groups.flat()).toEqual(clientsThatLogIn);
  });

  test("is a part in CI, in which no client lacks anything", () => {
    for (const { args, count } of [
      { args: ["--ci"], count: 20 },
      { args: ["--ci", "--secure"], count: 6 },
    ]) {
      const selection = chosen(...args);
      expect(selection).toMatchObject({ isWhole: false, mustAllWork: true, isSecure: args.includes("--secure") });
      const asked = selection.clients.flatMap((client) =>
        featuresOf(client, selection).map(({ name }) => ({ name, lack: client.lacks[name] })),
      );
      expect(asked.length).toBeGreaterThanOrEqual(count);
      expect(asked.filter(({ lack }) => lack !== undefined)).toEqual([]);
    }
    expect(selectionOf(["--ci", "--clients", "kcat"], matrix)).toMatch(/^--ci cannot be combined/);
  });

  test("has users and their rights only where clients log in", () => {
    expect(selectionOf(["--features", "kafka-acls"], matrix)).toMatch(/^unknown feature kafka-acls/);
    expect(chosen("--secure", "--clients", "kafka-tools", "--features", "kafka-acls").clients).toHaveLength(1);
  });

  test("is refused where a named client would be asked nothing", () => {
    const args = ["--clients", "kcat,kafka-tools", "--features", "gzip"];
    expect(selectionOf(args, matrix)).toBe("kafka-tools has no test for these features");
    expect(chosen("--features", "gzip").clients.length).toBeGreaterThan(1);
  });

  test("is said in one line when nothing has such a name", () => {
    expect(selectionOf(["--clients", "kafkacat"], matrix)).toMatch(/^unknown client kafkacat; must be one of kafkajs,/);
    expect(selectionOf(["--features", "lzo"], matrix)).toMatch(
      /^unknown feature lzo; must be one of no compression,gzip,/,
    );
    expect(selectionOf(["--client", "kcat"], matrix)).toMatch(/^Unknown option '--client'/);
  });

  test("has names without commas, each once, and lacks only what is asked", () => {
    const names = clients.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    for (const { features, lacks, name } of [...clients, ...clientsThatLogIn]) {
      const known = features.map((feature) => feature.name);
      expect([name, ...known].filter((each) => each.includes(","))).toEqual([]);
      expect(Object.keys(lacks).filter((each) => !known.includes(each))).toEqual([]);
    }
  });
});
