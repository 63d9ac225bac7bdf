import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { authorityOf } from "#adapters/tls/testing/certificates.ts";
import { registrySettings } from "./registry-options.ts";

const directory = mkdtempSync(path.join(tmpdir(), "tidemark-registry-"));
afterAll(() => rmSync(directory, { recursive: true }));

const schemaRegistry = "https://schemas.example";

function fileOf(content: string | Buffer): string {
  const file = path.join(directory, "file");
  writeFileSync(file, content);
  return file;
}

test("the registry's URL keeps its path, without a final slash", () => {
  expect(registrySettings({})).toBeNull();
  expect(registrySettings({ schemaRegistry: "http://LOCALHOST:8080/apis/ccompat/v7/" })).toEqual({
    url: "http://localhost:8080/apis/ccompat/v7",
    authorization: null,
    ca: null,
  });
});

test.each([
  ["localhost:8081", "must be an http or https URL, such as http://localhost:8081"],
  ["https://alice:secret@schemas.example", "must not contain credentials; use --schema-registry-auth-file"],
  ["https://schemas.example?token=secret", "must not have a query or a fragment"],
  ["http://a:8081,http://b:8081", "must be a single URL"],
])("the URL %s is rejected without being quoted", (url, problem) => {
  expect(() => registrySettings({ schemaRegistry: url })).toThrow(new RegExp(`^--schema-registry ${problem}$`));
});

test.each([
  ["alice:pä:ss\n", "Basic YWxpY2U6cMOkOnNz"],
  [Buffer.from("\ufeffalice:pä:ss\r\n", "utf16le"), "Basic YWxpY2U6cMOkOnNz"],
  ["Bearer a.b:c\n", "Bearer a.b:c"],
])("credentials are read from a file (%#)", (content, authorization) => {
  expect(registrySettings({ schemaRegistry, schemaRegistryAuthFile: fileOf(content) })).toMatchObject({
    authorization,
  });
});

test("a file without credentials is rejected without being quoted", () => {
  expect(() => registrySettings({ schemaRegistry, schemaRegistryAuthFile: fileOf("secret") })).toThrow(
    /file: the first line must be USER:PASSWORD or Bearer TOKEN$/,
  );
});

test("the CA file must hold a certificate, for an https URL", async () => {
  const schemaRegistryCaFile = fileOf((await authorityOf("registry")).certificate);
  expect(registrySettings({ schemaRegistry, schemaRegistryCaFile })?.ca).toContain("BEGIN CERTIFICATE");
  expect(() => registrySettings({ schemaRegistry: "http://a", schemaRegistryCaFile })).toThrow("requires an https URL");
  expect(() => registrySettings({ schemaRegistryCaFile })).toThrow("requires --schema-registry");
  expect(() => registrySettings({ schemaRegistry, schemaRegistryCaFile: fileOf("") })).toThrow("no PEM certificate");
});
