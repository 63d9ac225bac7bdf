import { execFileSync, spawnSync } from "node:child_process";
import {
  copyFileSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, jest, test } from "@jest/globals";
import { builtFiles } from "../../package/files.ts";
import { imageArchive } from "./archive.ts";
import { packagedVersionOf } from "./debian-packages.ts";
import { librariesNeededBy, loaderOf } from "./elf.ts";
import { hostBinaries, imageLayers } from "./layers.ts";
import { linuxOn, packageComponents, productionPackages } from "./production-files.ts";
import { DEV_CONFIG, RUNTIME_CONFIG, SECOND_NS } from "./runtime-config.ts";
import { hostLibraries, type LibrarySource, systemFiles } from "./system-files.ts";
import { tarOf, type TarEntry, withFolders } from "./tar.ts";

// A test builds the whole image, on machines that have other work.
jest.setTimeout(300_000);

const root = path.resolve(import.meta.dirname, "..", "..");
const node = path.join(root, "node_modules", "node", "bin", "node");
const platform = linuxOn(process.arch);
const built = await builtFiles(root);
const layers = imageLayers(root, built, hostBinaries(root));
const entries = Object.values(layers).flat();
const entryAt = (at: string): TarEntry | undefined => entries.find((entry) => entry.path === at);
const dockerfile = readFileSync(path.join(root, "Dockerfile"), "utf8");

const inFolder = (use: (folder: string) => void): void => {
  const folder = mkdtempSync(path.join(tmpdir(), "tidemark-image-"));
  try {
    use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
};

test("an archive depends on what is in it and on nothing else", async () => {
  const entries: TarEntry[] = [
    { path: "b/c", kind: "file", mode: 0o644, content: Buffer.from("two") },
    { path: "a", kind: "link", mode: 0o777, target: "b/c" },
    { path: `${"long/".repeat(25)}name`, kind: "file", mode: 0o755, content: Buffer.from("three") },
    { path: "x".repeat(101), kind: "file", mode: 0o644, content: Buffer.from("four") },
  ];
  const archive = await tarOf(entries);
  expect(archive.equals(await tarOf(entries.toReversed()))).toBe(true);
  inFolder((folder) => {
    writeFileSync(path.join(folder, "a.tar"), archive);
    execFileSync("tar", ["-xf", "a.tar"], { cwd: folder });
    expect(readFileSync(path.join(folder, "a"), "utf8")).toBe("two");
    expect(readFileSync(path.join(folder, "long/".repeat(25), "name"), "utf8")).toBe("three");
    expect(readFileSync(path.join(folder, "x".repeat(101)), "utf8")).toBe("four");
    expect(["a", "b", "b/c"].map((name) => lstatSync(path.join(folder, name)).mtimeMs)).toEqual([0, 0, 0]);
  });
});

test("the same layers give the same image, and changed layers give another id and tag", async () => {
  const build = async (application: readonly TarEntry[]): Promise<{ id: string; content: Buffer }> => {
    const image = { architecture: "amd64", config: RUNTIME_CONFIG, layers: { application } };
    const { id, pieces } = await imageArchive({ ...image, referenceOf: (digest) => `local/tidemark:${digest}` });
    return { id, content: Buffer.concat(pieces) };
  };
  const [first, second] = [await build(layers.application), await build(layers.application.toReversed())];
  expect(second.id).toBe(first.id);
  expect(second.content.equals(first.content)).toBe(true);
  expect(first.content.includes(`"local/tidemark:${first.id}"`)).toBe(true);
  expect((await build(layers.application.slice(1))).id).not.toBe(first.id);
});

test("packages for development and for other platforms stay out", () => {
  const lock = JSON.parse(readFileSync(path.join(root, "package-lock.json"), "utf8")).packages;
  const packages = productionPackages(root, platform);
  expect(packages.filter((name) => lock[name].dev === true)).toEqual([]);
  expect(packages).toContain("node_modules/snappy");
  expect(packages).not.toContain("node_modules/express");
  expect(packages.filter((name) => /darwin|win32|musl|android/.test(name))).toEqual([]);
});

test("every bundled library is a runtime dependency in the lockfile, where scanners look for it", () => {
  const lock = JSON.parse(readFileSync(path.join(root, "package-lock.json"), "utf8")).packages;
  const runtime = Object.keys(lock)
    .filter((at) => lock[at].dev !== true && lock[at].devOptional !== true)
    .map((at) => `${at.split("node_modules/").at(-1)}@${lock[at].version}`);
  const bundled = built.components.map(({ name, version }) => `${name}@${version}`);
  expect(bundled.filter((one) => !runtime.includes(one))).toEqual([]);
  expect(lock[""].devDependencies).toMatchObject(lock["package/libraries"].dependencies);
});

test("a package that production needs and that is not installed stops the build by name", () => {
  inFolder((folder) => {
    const lock = { packages: { "": { dependencies: { gone: "1.0.0" } }, "node_modules/gone": { version: "1.0.0" } } };
    writeFileSync(path.join(folder, "package-lock.json"), JSON.stringify(lock));
    expect(() => productionPackages(folder, platform)).toThrow("node_modules/gone is needed in production");
  });
});

test("the image names every package that it has, with its licence", () => {
  const components = [...built.components, ...packageComponents(root, platform)];
  const sbom = JSON.parse(String(entryAt("app/sbom.cdx.json")?.content)) as { components: { name: string }[] };
  const names = sbom.components.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["winston", "snappy", "@kubernetes/client-node"]));
  expect(components.filter(({ licence }) => licence === null)).toEqual([]);
  const texts = String(entries.find(({ path: at }) => at.endsWith("LICENSES-OF-OTHERS.txt"))?.content);
  expect(texts).toContain("winston 3.");
  // The console's libraries: one of the browser's, and one whose notices are only in its source files.
  expect(texts).toContain("\npreact 11.");
  expect(texts).toMatch(/@bufbuild\/protobuf \S+ \(.*\)\n\nCopyright 2008 Google/);
  expect(names).not.toContain("esbuild");
  expect(names).not.toContain("supports-color");
});

test("the Dockerfile has whatever the build reads", () => {
  const admitted = readFileSync(path.join(root, ".dockerignore"), "utf8").split("\n");
  const ours = built.sources.filter((file) => !/^node_modules|^<|:/.test(file));
  const folders = new Set([...ours.map((file) => file.split("/")[0]), "tools/image"]);
  expect(dockerfile).toMatch(/^COPY .*tsconfig\.json/m);
  expect(admitted).toContain("!tsconfig.json");
  expect(folders.size).toBeGreaterThan(5);
  for (const folder of folders) {
    expect(dockerfile).toContain(`\nCOPY ${folder} ${folder}\n`);
    expect(admitted).toContain(`!${folder}`);
  }
});

test("what pods and people start runs with the image's own files and libraries only", async () => {
  const archive = await tarOf(entries);
  inFolder((folder) => {
    writeFileSync(path.join(folder, "image.tar"), archive);
    execFileSync("tar", ["-xf", "image.tar"], { cwd: folder });
    const at = (pattern: RegExp): string =>
      path.join(folder, entries.find((entry) => pattern.test(entry.path))?.path ?? "missing");
    const loader = ["--inhibit-cache", "--library-path", path.dirname(at(/libc\.so\.6$/)), at(/bin\/node$/)];
    const said = (program: string, ...args: string[]): string => {
      const env = { HOME: folder, KUBERNETES_SERVICE_HOST: "127.0.0.1" };
      const run = spawnSync(at(/ld-linux/), [...loader, path.join(folder, "app", program), ...args], { env });
      return `${run.stdout}${run.stderr}`;
    };
    // Each but the command misses what its pod would tell it, and says so in one line once all of it is loaded.
    expect(said("cli/main.ts", "--help")).toContain("Usage: tidemark");
    expect(said(path.relative("/app", RUNTIME_CONFIG.Entrypoint[1]), "topics", "--help")).toContain("Usage: tidemark");
    expect(said("operator/cli/main.ts", "--help")).toContain("Usage: tidemark");
    expect(said("broker/pod-main.ts")).toMatch(/^tidemark broker: cannot read [^\n]*broker\.json[^\n]*\n$/);
    expect(said("console/pod-main.ts")).toMatch(/^tidemark console: TIDEMARK_CONSOLE is missing[^\n]*\n$/);
    expect(said("operator/main.ts")).toMatch(/^tidemark operator: POD_NAME must be set[^\n]*\n$/);
    expect(said("operator/chart-test.ts")).toMatch(/^helm test: FAILED: [^\n]*serviceaccount[^\n]*\n$/);
  });
});

test("the image's user is not root, and any user can write the data directories", () => {
  expect(String(entryAt("etc/passwd")?.content)).toContain(`tidemark:x:${RUNTIME_CONFIG.User}:`);
  expect(RUNTIME_CONFIG.User).toBe("65532:65532");
  expect(entryAt("tmp")?.mode).toBe(0o1777);
  for (const at of ["var/lib/tidemark", "var/lib/kafka/data", "bitnami", "bitnami/kafka", "bitnami/kafka/data"])
    expect(entryAt(at)).toMatchObject({ uid: 65532, mode: 0o1777 });
});

test("the production image has no shell, and none of Kafka's scripts", () => {
  const programs = entries.filter(({ path: at }) => /(?:^|\/)s?bin\/|\.sh$|kafka-scripts/.test(at));
  expect(programs.map(({ path: at }) => at)).toEqual(["usr/local/bin/node", "usr/local/bin/tidemark"]);
});

test("the loader is at the path that Node names, even if ldd reports another path, as on Arch Linux", () => {
  const program = entryAt("usr/local/bin/node")?.content ?? Buffer.alloc(0);
  const { files, directory } = hostLibraries.resolve([node]);
  const aliases = files.map((file) => `/proc/self/root${file}`);
  const libraries: LibrarySource = { ...hostLibraries, resolve: () => ({ files: aliases, directory }) };
  const paths = systemFiles({ node, addOns: [], libraries }).entries.map((entry) => `/${entry.path}`);
  expect(paths).toEqual(expect.arrayContaining([loaderOf(program), `${directory}/libc.so.6`]));
  expect(librariesNeededBy(program)).toContain("libstdc++.so.6");
});

test("a library beside the C library is preferred to the copy of a separately installed compiler", () => {
  inFolder((folder) => {
    const { files } = hostLibraries.resolve([node]);
    copyFileSync(files.find((file) => file.endsWith("/libstdc++.so.6"))!, path.join(folder, "libstdc++.so.6"));
    const env = jest.replaceProperty(process, "env", { ...process.env, LD_LIBRARY_PATH: folder });
    try {
      expect(hostLibraries.resolve([node]).files).toEqual(files);
    } finally {
      env.restore();
    }
  });
});

test.each([
  ["libx.so.6.30", "libx.so.6.30"],
  ["libx.so.6.36", "libx.so.6"],
  ["no version", "libx.so.6"],
])("if a library has two versions and %s is packaged, the image gets %s", (packaged, expected) => {
  inFolder((folder) => {
    for (const name of ["libx.so.6.30", "libx.so.6.36"]) writeFileSync(path.join(folder, name), "");
    const library = path.join(folder, "libx.so.6");
    symlinkSync("libx.so.6.36", library);
    expect(path.basename(packagedVersionOf(library, (file) => file.endsWith(packaged)))).toBe(expected);
  });
});

test("a second build, as the Dockerfile stages it, has the same files with the same bytes and modes", () => {
  inFolder((folder) => {
    execFileSync(node, [path.join(root, "tools/image/stage.ts"), folder]);
    for (const [layer, ofLayer] of Object.entries(layers)) {
      const expected = withFolders(ofLayer);
      expect([...readdirSync(path.join(folder, layer), { recursive: true, encoding: "utf8" })].sort()).toEqual(
        expected.map((entry) => entry.path),
      );
      const different = expected.filter(({ path: at, mode, content, target }) => {
        const file = path.join(folder, layer, at);
        if (target !== undefined) return readlinkSync(file) !== target;
        return (lstatSync(file).mode & 0o7777) !== mode || content?.equals(readFileSync(file)) === false;
      });
      expect(different.map((entry) => entry.path)).toEqual([]);
    }
  });
});

test("the Dockerfile has the layers and the settings of the daemonless build", () => {
  const { User, WorkingDir, Env, ExposedPorts, Volumes, Entrypoint, Healthcheck: health } = RUNTIME_CONFIG;
  const list = (words: readonly string[]): string => `["${words.join('", "')}"]`;
  const times = Object.entries({
    interval: health.Interval,
    timeout: health.Timeout,
    "start-period": health.StartPeriod,
  });
  const flags = times.map(([name, durationNs]) => `--${name}=${durationNs / SECOND_NS}s`).join(" ");
  expect(dockerfile.split("\nFROM scratch AS production\n")[1]?.match(/^\w.*/gm)).toEqual([
    ...Object.keys(layers).map((layer) => `COPY --from=build /stage/${layer} /`),
    `WORKDIR ${WorkingDir}`,
    `USER ${User}`,
    `ENV ${Env.join(" ")}`,
    `EXPOSE ${Object.keys(ExposedPorts).join(" ")}`,
    `VOLUME ${Object.keys(Volumes).join(" ")}`,
    `HEALTHCHECK ${flags} --retries=${health.Retries} CMD ${list(health.Test.slice(1))}`,
    `ENTRYPOINT ${list(Entrypoint)}`,
    "FROM build AS build-dev",
    "RUN node tools/image/stage.ts /stage-dev dev",
    "FROM production AS dev",
    "COPY --from=build-dev /stage-dev/dev /",
    `WORKDIR ${DEV_CONFIG.WorkingDir}`,
    `ENTRYPOINT ${list(DEV_CONFIG.Entrypoint)}`,
    "FROM production",
  ]);
});
