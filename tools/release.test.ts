import { expect, test } from "@jest/globals";
import { isRegistry, pushSteps } from "./release.ts";

test("a registry has a host, and neither a scheme nor a tag", () => {
  const valid = ["ghcr.io/acme", "localhost:5000", "localhost/a/b"];
  expect([...valid, "acme", "acme/a.b", "https://ghcr.io", "ghcr.io/a:1", "ghcr.io/"].filter(isRegistry)).toEqual(
    valid,
  );
});

test("both architectures are published under the tag that the chart installs", () => {
  expect(pushSteps({ version: "1.0.0", registry: "r.io", architectures: ["amd64", "arm64"] })).toContain(
    "docker manifest create r.io/tidemark:1.0.0 r.io/tidemark:1.0.0-amd64 r.io/tidemark:1.0.0-arm64",
  );
});

test("without a registry, no step publishes to a public default", () => {
  const pushes = pushSteps({ version: "1.0.0", registry: "", architectures: ["arm64"] }).filter((step) =>
    / (?:push|publish) /.test(step),
  );
  expect(pushes.map((step) => step.includes("REGISTRY"))).toEqual([true, true, true, true, true]);
});
