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

test("the development image is published under its own tag, from its own archives", () => {
  const steps = pushSteps({ version: "1.0.0", registry: "r.io", architectures: ["arm64"] });
  expect(steps.filter((step) => /^docker.*-dev/.test(step))).toEqual([
    "docker load -i tidemark-1.0.0-image-dev-arm64.tar",
    "docker push r.io/tidemark:1.0.0-dev-arm64",
    "docker manifest create r.io/tidemark:1.0.0-dev r.io/tidemark:1.0.0-dev-arm64",
    "docker manifest push r.io/tidemark:1.0.0-dev",
  ]);
});

test("without a registry, no step publishes to a public default", () => {
  const pushes = pushSteps({ version: "1.0.0", registry: "", architectures: ["arm64"] }).filter((step) =>
    / (?:push|publish) /.test(step),
  );
  expect(pushes.map((step) => step.includes("REGISTRY"))).toEqual(Array(8).fill(true));
});
