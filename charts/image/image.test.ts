import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, jest, test } from "@jest/globals";
import { bundle } from "../../package/bundle.ts";
import { tidemarkImage } from "./build.ts";
import { application, packageEntries, productionPackages } from "./production-files.ts";
import { systemFiles } from "./system-files.ts";
import { tarOf, type TarEntry } from "./tar.ts";

// A whole image is built several times, on machines that have other work.
jest.setTimeout(300_000);

const root = path.resolve(import.meta.dirname, "..", "..");
const node = path.join(root, "node_modules", "node", "bin", "node");
const platform = { os: "linux", cpu: process.arch, libc: "glibc" };
const built = application(root, platform);

const inFolder = (use: (folder: string) => void): void => {
  const folder = mkdtempSync(path.join(tmpdir(), "tidemark-image-"));
  try {
    use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
};

test("an archive depends on what is in it and on nothing else", () => {
  const entries: TarEntry[] = [
    { path: "b/c", kind: "file", mode: 0o644, content: Buffer.from("two") },
    { path: "a", kind: "link", mode: 0o777, target: "b/c" },
    { path: `${"long/".repeat(25)}name`, kind: "file", mode: 0o755, content: Buffer.from("three") },
  ];
  expect(tarOf(entries).equals(tarOf(entries.toReversed()))).toBe(true);
  inFolder((folder) => {
    writeFileSync(path.join(folder, "a.tar"), tarOf(entries));
    execFileSync("tar", ["-xf", "a.tar"], { cwd: folder });
    expect(readFileSync(path.join(folder, "a"), "utf8")).toBe("two");
    expect(readFileSync(path.join(folder, "long/".repeat(25), "name"), "utf8")).toBe("three");
  });
});

test("a path that does not fit an archive is refused, not cut", () => {
  expect(() => tarOf([{ path: "x".repeat(101), kind: "file", mode: 0o644 }])).toThrow("too long");
});

test("the same checkout gives the same image", async () => {
  const build = () => tidemarkImage(root, { reference: "docker.io/local/tidemark:test", node, cpu: process.arch });
  const [first, second] = [await build(), await build()];
  expect(second.id).toBe(first.id);
  expect(second.content.equals(first.content)).toBe(true);
});

test("packages for development and for other platforms stay out", () => {
  const lock = JSON.parse(readFileSync(path.join(root, "package-lock.json"), "utf8")).packages;
  const packages = productionPackages(root, platform);
  expect(packages.filter((name) => lock[name].dev === true)).toEqual([]);
  expect(packages).toContain("node_modules/snappy");
  expect(packages.filter((name) => /darwin|win32|musl|android/.test(name))).toEqual([]);
});

test("a package that production needs and that is not installed stops the build by name", () => {
  inFolder((folder) => {
    const lock = { packages: { "": {}, "node_modules/gone": { version: "1.0.0" } } };
    writeFileSync(path.join(folder, "package-lock.json"), JSON.stringify(lock));
    expect(() => productionPackages(folder, platform)).toThrow("node_modules/gone is needed in production");
  });
});

test("the image names every package that it has, with its licence", async () => {
  const { components, entries } = await built;
  const names = components.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["winston", "snappy", "@kubernetes/client-node"]));
  expect(components.filter(({ licence }) => licence === null)).toEqual([]);
  const texts = String(entries.find(({ path: at }) => at.endsWith("LICENSES-OF-OTHERS.txt"))?.content);
  expect(texts).toContain("winston 3.");
  // The console's libraries: one of the browser's, and one whose notices are only in its source files.
  expect(texts).toContain("\npreact 11.");
  expect(texts).toMatch(/@bufbuild\/protobuf \S+ \(.*\)\n\nCopyright 2008 Google/);
  expect(names).not.toContain("esbuild");
});

test("the Dockerfile has whatever the build reads", async () => {
  const dockerfile = readFileSync(path.join(root, "Dockerfile"), "utf8");
  const admitted = readFileSync(path.join(root, ".dockerignore"), "utf8").split("\n");
  const { inputs } = await bundle(root, ["cli/main.ts", "operator/main.ts"]);
  const ours = Object.keys(inputs.inputs).filter((file) => !/^node_modules|^<|:/.test(file));
  const folders = new Set([...ours.map((file) => file.split("/")[0]), "charts/image"]);
  expect(folders.size).toBeGreaterThan(5);
  for (const folder of folders) {
    expect(dockerfile).toContain(`\nCOPY ${folder} ${folder}\n`);
    expect(admitted).toContain(`!${folder}`);
  }
});

test("what pods and people start runs with the image's own files and libraries only", async () => {
  const packages = packageEntries(root, platform);
  const addOns = packages.filter((entry) => entry.path.endsWith(".node"));
  const addOnFiles = addOns.map((entry) => path.join(root, entry.path.slice("app/".length)));
  const { entries: system } = systemFiles({ node, addOns: addOnFiles });
  const { entries } = await built;
  inFolder((folder) => {
    writeFileSync(path.join(folder, "image.tar"), tarOf([...system, ...packages, ...entries]));
    execFileSync("tar", ["-xf", "image.tar"], { cwd: folder });
    const at = (pattern: RegExp): string =>
      path.join(folder, system.find((entry) => pattern.test(entry.path))?.path ?? "missing");
    const loader = ["--inhibit-cache", "--library-path", path.dirname(at(/libc\.so\.6$/)), at(/bin\/node$/)];
    const said = (program: string, ...args: string[]): string => {
      const env = { HOME: folder, KUBERNETES_SERVICE_HOST: "127.0.0.1" };
      const run = spawnSync(at(/ld-linux/), [...loader, path.join(folder, "app", program), ...args], { env });
      return `${run.stdout}${run.stderr}`;
    };
    // Each but the command misses what its pod would tell it, and says so in one line once all of it is loaded.
    expect(said("cli/main.ts", "--help")).toContain("Usage: tidemark");
    expect(said("operator/cli/main.ts", "--help")).toContain("Usage: tidemark");
    expect(said("broker/pod-main.ts")).toMatch(/^tidemark broker: cannot read [^\n]*broker\.json[^\n]*\n$/);
    expect(said("console/pod-main.ts")).toMatch(/^tidemark console: TIDEMARK_CONSOLE is missing[^\n]*\n$/);
    expect(said("operator/main.ts")).toMatch(/^tidemark operator: POD_NAME must be set[^\n]*\n$/);
    expect(said("operator/chart-test.ts")).toMatch(/^helm test: FAILED: [^\n]*token[^\n]*\n$/);
  });
});

test("the image's user is not root, and it has somewhere to write", () => {
  const { entries: system } = systemFiles({ node, addOns: [] });
  expect(String(system.find((entry) => entry.path === "etc/passwd")?.content)).toContain("tidemark:x:65532:65532");
  expect(system.find((entry) => entry.path === "tmp")?.mode).toBe(0o1777);
  expect(existsSync(node)).toBe(true);
});

test("what the Dockerfile stages is what the image has", async () => {
  const { entries: ours } = await built;
  inFolder((folder) => {
    execFileSync(node, [path.join(root, "charts/image/stage.ts"), folder]);
    const staged = String(execFileSync("find", [".", "!", "-type", "d"], { cwd: folder }))
      .trim()
      .split("\n");
    const entries = [...packageEntries(root, platform), ...ours].map((entry) => entry.path);
    entries.push("app/sbom.cdx.json");
    expect(staged.map((name) => name.replace(/^\.\/(?:packages|application)\//, "")).sort()).toEqual(entries.sort());
  });
});
