import path from "node:path";
import { expect, test } from "@jest/globals";
import { parseStoreOption } from "./store-option.ts";

test("a path or a file URL is a directory", () => {
  expect(parseStoreOption("store/", {})).toEqual({ kind: "directory", path: path.resolve("store") });
  expect(parseStoreOption("file:///mnt/a%20b/", {})).toEqual({ kind: "directory", path: "/mnt/a b" });
});

test("a URL without parameters is a bucket of Amazon S3 in the environment's region", () => {
  expect(parseStoreOption("s3://logs/a/b/", { AWS_REGION: "eu-west-1" })).toEqual({
    ...{ kind: "s3", bucket: "logs", prefix: "a/b", region: "eu-west-1", forcePathStyle: false },
    credentials: { source: "environment" },
  });
});

test("parameters override the environment, and an endpoint implies path-style addressing", () => {
  const url = "s3://logs?endpoint=https://s3.test:9000/&encryption=aws:kms&kmsKeyId=k&credentialsDirectory=/keys";
  expect(parseStoreOption(url, { AWS_ENDPOINT_URL: "http://other.test" })).toMatchObject({
    ...{ endpoint: "https://s3.test:9000", prefix: "", forcePathStyle: true },
    encryption: { type: "aws:kms", kmsKeyId: "k" },
    credentials: { source: "files", directory: "/keys" },
  });
});

test.each([
  ["", "must be a directory"],
  ["https://s3.test/logs", "must be a directory or a URL such as s3://"],
  ["gs://logs", "must be a directory or a URL such as s3://"],
  ["s3:/logs", "the bucket must"],
  ["s3://Logs", "the bucket must"],
  ["s3://id:hunter2@logs", "must not contain credentials"],
  ["s3://logs?secret=hunter2", "unknown parameter"],
  ["s3://logs/a b", "the prefix must"],
  ["s3://logs?endpoint=s3.test:9000", "endpoint must be a URL"],
  ["s3://logs?endpoint=http://id:hunter2@s3.test", "endpoint must be a URL"],
  ["s3://logs?forcePathStyle=yes", "true or false"],
  ["s3://logs?kmsKeyId=k", "needs encryption=aws:kms"],
])("%j is rejected without repeating credentials", (value, message) => {
  expect(() => parseStoreOption(value, {})).toThrow(message);
  expect(() => parseStoreOption(value, {})).not.toThrow("hunter2");
});
