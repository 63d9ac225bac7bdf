import { beforeEach, describe, expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { KubernetesObject } from "../../ports/kubernetes.ts";
import type { ApiAnswer } from "./api-request.ts";
import type { ApiWatch, WatchRequest } from "./api-watch.ts";
import { WatchCache, type WatchClient } from "./watch-cache.ts";

const pod = (name: string, version: number, namespace = "apps"): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace, resourceVersion: String(version) },
});

interface Opened {
  readonly path: string;
  say(type: string, object: object): void;
  end(why: string): void;
  isClosed: boolean;
}

/** An API server that lists what it is given and says on its watches what the test says. */
class FakeServer implements WatchClient {
  objects: KubernetesObject[] = [];
  version = 1;
  failing: ApiAnswer | null = null;
  /** Refused in this one alone. */
  goneNamespace = "";
  readonly listed: string[] = [];
  readonly watches: Opened[] = [];

  request({ path }: { path: string }): Promise<ApiAnswer> {
    this.listed.push(path);
    if (this.failing !== null) return Promise.resolve(this.failing);
    if (this.goneNamespace !== "" && path.includes(`/namespaces/${this.goneNamespace}/`)) {
      return Promise.resolve({ status: 403, message: "forbidden", body: null });
    }
    const query = new URLSearchParams(path.split("?")[1]);
    const from = Number(query.get("continue"));
    const end = from + Number(query.get("limit"));
    const next = end < this.objects.length ? String(end) : "";
    const items = this.objects.slice(from, end).map(({ kind: _, apiVersion: __, ...rest }) => rest);
    return Promise.resolve({
      status: 200,
      message: "",
      body: { metadata: { resourceVersion: String(this.version), continue: next }, items },
    });
  }

  watch({ path, query, onEvent }: WatchRequest): ApiWatch {
    const { promise: done, resolve } = Promise.withResolvers<string>();
    const watch: Opened = {
      path: `${path}?${new URLSearchParams(query)}`,
      isClosed: false,
      say: onEvent,
      end: resolve,
    };
    this.watches.push(watch);
    return {
      done,
      close() {
        watch.isClosed = true;
        resolve("closed");
      },
    };
  }

  get last(): Opened {
    return this.watches.at(-1)!;
  }
}

let clock: FakeClock;
let server: FakeServer;
let changed: string[];

beforeEach(() => {
  clock = new FakeClock();
  server = new FakeServer();
  changed = [];
});

async function cacheOf(namespaces: readonly string[] = []): Promise<WatchCache> {
  const cache = new WatchCache(
    { clock, random: { next: () => 0, id: () => "" }, logger: silent, client: server },
    {
      kind: "Pod",
      namespaces,
      labels: { app: "x" },
      groupLabel: "of",
      onChange: ({ metadata }) => void changed.push(metadata.name),
    },
  );
  await clock.advance(1);
  return cache;
}

const names = (cache: WatchCache): string[] => cache.list().map(({ metadata }) => metadata.name);

describe("a cache", () => {
  test("reads a long list in pages, and keeps the objects that a second list has unchanged", async () => {
    server.objects = Array.from({ length: 450 }, (_, number) => pod(`p${number}`, 1));
    const cache = await cacheOf();
    expect([cache.size, server.listed.length]).toEqual([450, 3]);
    const [first] = cache.list();
    cache.refresh();
    await clock.advance(1);
    expect([cache.list()[0] === first, server.listed.length, changed.length]).toEqual([true, 6, 450]);
  });

  test("finds objects by their label as they come, change it and go", async () => {
    const cache = await cacheOf();
    const say = (type: string, name: string, of: string): void =>
      server.last.say(type, { metadata: { ...pod(name, 2).metadata, labels: { of } } });
    for (const name of ["a", "b", "c"]) say("ADDED", name, "shop");
    say("MODIFIED", "b", "bank");
    say("DELETED", "c", "shop");
    const group = (name: string, namespace = "apps") =>
      cache.group({ namespace, name }).map((one) => one.metadata.name);
    expect([group("shop"), group("bank"), group("shop", "other")]).toEqual([["a"], ["b"], []]);
  });

  test("is synced once everything was read, and reads kind and version into what lists leave out", async () => {
    server.objects = [pod("a", 1)];
    const cache = await cacheOf();
    expect(cache.isSyncedIn("apps")).toBe(true);
    expect(cache.get({ namespace: "apps", name: "a" })).toEqual(pod("a", 1));
    expect(server.listed[0]).toBe("/api/v1/pods?limit=200&labelSelector=app%3Dx");
  });

  test("follows what its watch says", async () => {
    server.objects = [pod("a", 1)];
    const cache = await cacheOf();
    server.last.say("ADDED", pod("b", 2));
    server.last.say("DELETED", pod("a", 3));
    expect(names(cache)).toEqual(["b"]);
    expect(changed).toEqual(["a", "b", "a"]);
  });

  test("is not synced while it cannot read, and tries again", async () => {
    server.failing = { status: 403, message: "forbidden", body: null };
    const cache = await cacheOf();
    await clock.advance(30_000);
    expect(cache.isSyncedIn("apps")).toBe(false);
    expect(server.listed.length).toBeGreaterThan(3);
    expect(server.listed.length).toBeLessThan(15);
    server.failing = null;
    await clock.advance(10_000);
    expect(cache.isSyncedIn("apps")).toBe(true);
  });

  test("asks every namespace that is served, and no other", async () => {
    const cache = await cacheOf(["a", "b"]);
    expect(server.listed.map((path) => path.split("?")[0])).toEqual([
      "/api/v1/namespaces/a/pods",
      "/api/v1/namespaces/b/pods",
    ]);
    expect(cache.isSyncedIn("a")).toBe(true);
    expect(cache.isSyncedIn("b")).toBe(true);
  });

  test("reads every other namespace when one cannot be read, and takes that one up when it is back", async () => {
    server.goneNamespace = "b";
    const cache = await cacheOf(["a", "b"]);
    expect([cache.isSyncedIn("a"), cache.isSyncedIn("b")]).toEqual([true, false]);
    expect(cache.unreadable()).toEqual([{ kind: "Pod", namespace: "b", why: "list: 403 forbidden" }]);
    server.goneNamespace = "";
    await clock.advance(10_000);
    expect(cache.isSyncedIn("b")).toBe(true);
    expect(cache.unreadable()).toEqual([]);
  });

  test("that is to be refreshed keeps what it has, and is synced again once a new list is in", async () => {
    server.objects = [pod("a", 1)];
    const cache = await cacheOf();
    server.objects = [pod("a", 1), pod("b", 2)];
    cache.refresh();
    expect(cache.isSyncedIn("apps")).toBe(false);
    expect(names(cache)).toEqual(["a"]);
    await clock.advance(1);
    expect(cache.isSyncedIn("apps")).toBe(true);
    expect(names(cache)).toEqual(["a", "b"]);
  });
});

describe("a watch", () => {
  test("that ends is opened again where it stood, without a new list", async () => {
    await cacheOf();
    await clock.advance(240_000);
    server.last.say("BOOKMARK", pod("", 41));
    server.last.end("the API server ended the stream");
    await clock.advance(1);
    expect(server.listed).toHaveLength(1);
    expect(server.watches).toHaveLength(2);
    expect(server.last.path).toContain("resourceVersion=41");
    expect(server.last.path).toContain("allowWatchBookmarks=true");
  });

  test("whose version expired begins with a new list, and tells of what was missed", async () => {
    server.objects = [pod("a", 1), pod("b", 1), pod("same", 1)];
    const cache = await cacheOf();
    changed = [];
    server.objects = [pod("b", 2), pod("c", 2), pod("same", 1)];
    server.last.say("ERROR", { code: 410, metadata: {} });
    await clock.advance(200);
    expect(names(cache).sort((a, b) => (a < b ? -1 : 1))).toEqual(["b", "c", "same"]);
    expect(new Set(changed)).toEqual(new Set(["a", "b", "c"]));
  });

  test("that is refused with 410 begins with a new list too", async () => {
    await cacheOf();
    server.last.end("410: too old resource version");
    await clock.advance(200);
    expect(server.listed).toHaveLength(2);
  });

  test("that says ERROR each time it is opened has everything listed ever more rarely", async () => {
    await cacheOf();
    for (let opened = 0; opened < 60_000; opened += 10) {
      if (!server.last.isClosed) server.last.say("ERROR", { code: 500, message: "etcd is away" });
      await clock.advance(10);
    }
    expect(server.listed.length).toBeGreaterThan(5);
    expect(server.listed.length).toBeLessThan(20);
  });

  test("that breaks again and again is opened ever more rarely, and what was read stays", async () => {
    server.objects = [pod("a", 1)];
    const cache = await cacheOf();
    for (let step = 0; step < 60; step++) {
      server.last.end("ECONNRESET");
      await clock.advance(1000);
    }
    expect(server.watches.length).toBeLessThan(20);
    expect(names(cache)).toEqual(["a"]);
    expect(cache.isSyncedIn("apps")).toBe(true);
  });

  test("that says nothing shows in the staleness, until it is heard again", async () => {
    const cache = await cacheOf();
    await clock.advance(50_000);
    expect(cache.stalenessMs()).toBeGreaterThanOrEqual(50_000);
    server.last.say("BOOKMARK", pod("", 9));
    expect(cache.stalenessMs()).toBe(0);
  });

  test("that fell silent is opened again", async () => {
    await cacheOf();
    await clock.advance(90_000);
    server.last.end("the stream fell silent");
    await clock.advance(1);
    expect(server.watches).toHaveLength(2);
  });

  /** Ends a watch every 90 s for this reason. Returns the highest staleness. */
  async function endWatches(cache: WatchCache, count: number, why: string): Promise<number> {
    let highestMs = 0;
    for (let ended = 0; ended < count; ended++) {
      await clock.advance(90_000);
      highestMs = Math.max(highestMs, cache.stalenessMs());
      server.last.end(why);
      await clock.advance(1);
    }
    return highestMs;
  }

  test("that is reopened often does not postpone the periodic list", async () => {
    const cache = await cacheOf();
    server.objects = [pod("missed", 1)];
    await endWatches(cache, 14, "the API server closed the stream");
    expect([names(cache), server.listed.length]).toEqual([["missed"], 3]);
  });

  test("continues while the periodic list fails, and the list is retried", async () => {
    const cache = await cacheOf();
    server.failing = { status: 429, message: "too many requests", body: null };
    await clock.advance(601_000);
    expect([server.listed.length, server.last.isClosed]).toEqual([2, false]);
    server.failing = null;
    server.objects = [pod("missed", 1)];
    await clock.advance(60_000);
    expect(names(cache)).toEqual(["missed"]);
  });

  test("of an idle kind does not become stale", async () => {
    expect(await endWatches(await cacheOf(), 40, "the stream timed out")).toBeLessThan(300_000);
  });

  test.each(["the request timed out", "403: forbidden"])("stays stale despite periodic lists: %s", async (why) => {
    const cache = await cacheOf();
    await endWatches(cache, 20, why);
    expect(server.listed.length).toBeGreaterThan(1);
    expect(cache.stalenessMs()).toBeGreaterThan(20 * 90_000);
  });

  test("that stays open is closed for the periodic list", async () => {
    await cacheOf();
    await clock.advance(601_000);
    expect(server.watches[0]?.isClosed).toBe(true);
    expect(server.listed).toHaveLength(2);
  });

  test("ends with its cache", async () => {
    const cache = await cacheOf();
    cache.stop();
    await clock.advance(60_000);
    expect(server.watches).toHaveLength(1);
    expect(server.watches[0]?.isClosed).toBe(true);
  });
});

test("a strict cache is unreadable while its watch and list fail, and reports its recovery", async () => {
  server.objects = [pod("a", 1)];
  let recoveries = 0;
  const cache = new WatchCache(
    { clock, random: { next: () => 0, id: () => "" }, logger: silent, client: server },
    { kind: "Pod", namespaces: [], isStrict: true, onChange: () => {}, onRecovery: () => recoveries++ },
  );
  await clock.advance(1);
  server.failing = { status: 403, message: "forbidden", body: null };
  server.last.end("403 forbidden");
  await clock.advance(1000);
  expect([cache.isSyncedIn("apps"), cache.unreadable().length, names(cache), recoveries]).toEqual([false, 1, ["a"], 0]);
  server.failing = null;
  await clock.advance(10_000);
  expect([cache.isSyncedIn("apps"), cache.unreadable(), recoveries]).toEqual([true, [], 1]);
});
