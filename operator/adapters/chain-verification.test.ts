import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { chainRejection } from "./chain-verification.ts";

const directory = mkdtempSync(path.join(tmpdir(), "chain-"));
afterAll(() => rmSync(directory, { recursive: true }));

function certificate(name: string, { issuer = "", subject = name, usage = "" } = {}): string {
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", `${name}.key`];
  const signer = issuer === "" ? [] : ["-CA", `${issuer}.crt`, "-CAkey", `${issuer}.key`];
  const extension = usage === "" ? [] : ["-addext", `extendedKeyUsage=${usage}`];
  const args = ["req", "-x509", ...key, ...signer, ...extension, "-subj", `/CN=${subject}`, "-out", `${name}.crt`];
  execFileSync("openssl", args, { cwd: directory, stdio: "pipe" });
  return readFileSync(path.join(directory, `${name}.crt`), "utf8");
}

test("a chain is accepted only if it reaches a trusted CA and is for servers", () => {
  const root = certificate("root");
  const namesake = certificate("namesake", { subject: "root" });
  const intermediate = certificate("intermediate", { issuer: "root" });
  const leaf = certificate("leaf", { issuer: "intermediate", usage: "serverAuth" });
  const client = certificate("client", { issuer: "root", usage: "clientAuth" });
  expect(chainRejection({ chain: leaf + intermediate, trusted: namesake + root })).toBeNull();
  expect(chainRejection({ chain: leaf, trusted: intermediate })).toBeNull();
  expect(chainRejection({ chain: leaf, trusted: "" })).toBeNull();
  expect(chainRejection({ chain: leaf, trusted: root })).toContain("lacks an intermediate");
  expect(chainRejection({ chain: leaf + intermediate + root, trusted: namesake })).toContain("not signed by a CA");
  expect(chainRejection({ chain: client, trusted: root })).toContain("serverAuth");
});
