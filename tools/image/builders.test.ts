import { expect, test } from "@jest/globals";
import { architecturesOf, builderFor, type Engine, type Host, variantOf } from "./builders.ts";

const mac = (...running: Engine[]): Host => ({
  cpu: "arm64",
  hasGlibc: false,
  isDebian: false,
  isRunning: (engine) => running.includes(engine),
});
const fedora: Host = { ...mac("podman"), cpu: "x64", hasGlibc: true };

test("ARCH selects one architecture or both, also by the names of Node and uname", () => {
  expect(["amd64", "x64", "aarch64", "both"].map((value) => architecturesOf(value).join())).toEqual([
    "amd64",
    "amd64",
    "arm64",
    "amd64,arm64",
  ]);
  expect(() => architecturesOf("s390x")).toThrow("ARCH must be amd64, arm64 or both");
});

test("Linux builds its own architecture without a daemon, and Debian builds both", () => {
  expect(builderFor(fedora, "amd64")).toBe("daemonless");
  expect(builderFor(fedora, "arm64")).toBe("podman");
  expect(builderFor({ ...fedora, isDebian: true }, "arm64")).toBe("daemonless");
});

test("the development image has Debian's packages, so other machines build it with the Dockerfile", () => {
  expect(builderFor(fedora, "amd64", "", variantOf("dev"))).toBe("podman");
  expect(builderFor({ ...fedora, isDebian: true }, "amd64", "", "dev")).toBe("daemonless");
  expect(() => builderFor(fedora, "amd64", "daemonless", "dev")).toThrow("the development image needs Debian");
  expect(() => variantOf("debug")).toThrow("VARIANT must be production or dev");
});

test("macOS uses Docker, else Podman, else says what to start", () => {
  expect(builderFor(mac("docker", "podman"), "arm64")).toBe("docker");
  expect(builderFor(mac("podman"), "arm64")).toBe("podman");
  expect(() => builderFor(mac(), "arm64")).toThrow("install and start Docker or Podman");
});

test("a requested builder is used or rejected, never replaced", () => {
  expect(builderFor(fedora, "amd64", "podman")).toBe("podman");
  expect(() => builderFor(fedora, "amd64", "docker")).toThrow("install and start docker");
  expect(() => builderFor(mac("docker"), "arm64", "daemonless")).toThrow("needs Linux with glibc");
  expect(() => builderFor(fedora, "amd64", "kaniko")).toThrow("BUILDER must be");
});
