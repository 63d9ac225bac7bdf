// @sandbox: these tests change process.env, and the cloud SDKs cache what they read from it.
import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { newCertificate } from "../tls/authority.ts";
import { authorityOf, thisHour } from "../tls/testing/certificates.ts";
import { CloudScene, rejection, reply } from "./testing/cloud-scene.ts";
import { serviceAccountKey } from "./testing/service-account.ts";
import { TOKEN_LIFETIME_MS } from "./testing/token-endpoint.ts";

let scene: CloudScene;
beforeEach(() => void (scene = new CloudScene()));
afterEach(() => scene.close());

const bearers = () => scene.requests.map(({ headers }) => headers.authorization!.replace("Bearer ", ""));
const EXCHANGES = {
  azure: (token: string) => ({
    path: "/tenant/oauth2/v2.0/token",
    grant_type: "client_credentials",
    client_id: "client",
    client_assertion: token,
    client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    scope: "https://storage.azure.com/.default",
  }),
  gcs: (token: string) => ({
    path: "/v1/token",
    grant_type: "urn:ietf:params:oauth:grant-type:token-exchange",
    audience: "identitynamespace:pool:provider",
    subject_token: token,
  }),
};

describe.each(["azure", "gcs"] as const)("workload identity of %s", (cloud) => {
  test("shares one exchange between calls, and reads the token file for every exchange", async () => {
    const issuer = await scene.startIssuer();
    const store = await scene.open(cloud, reply(200));
    await Promise.all([store.get("a"), store.get("b")]);
    scene.write("token", "SECRET-2");
    await scene.clock.advance(TOKEN_LIFETIME_MS);
    await store.get("a");
    expect(issuer.exchanges).toMatchObject([EXCHANGES[cloud]("SECRET-1"), EXCHANGES[cloud]("SECRET-2")]);
    expect(bearers()).toEqual([issuer.issued[0], ...issuer.issued]);
  });

  test("retries a denied request once with a new token, and does not flood the issuer", async () => {
    const issuer = await scene.startIssuer();
    const store = await scene.open(cloud, rejection(403, "Denied"));
    await expect(store.get("a")).rejects.toThrow(/denies access \(Denied, status 403\)$/);
    expect(bearers()).toEqual(issuer.issued);
    await expect(store.get("a")).rejects.toMatchObject({ reason: "AccessDenied" });
    expect(issuer.exchanges).toHaveLength(2);
  });

  test.each([
    [400, '{"error":"invalid_grant","error_description":"SECRET-1"}', "AccessDenied", "invalid_grant"],
    [401, '{"error":"invalid_client","error_codes":[700024]}', "AccessDenied", "AADSTS700024"],
    [503, "SECRET-1", "Unavailable", "status 503"],
    [200, "<html/>", "Unavailable", "the proxy"],
  ])("reports the issuer's status %d without the token, and recovers", async (status, body, reason, cause) => {
    const issuer = await scene.startIssuer();
    const store = await scene.open(cloud, reply(200));
    issuer.failure = { status, body };
    const error = await store.get("a").catch((thrown) => thrown);
    expect([error.reason, error.message]).toEqual([reason, expect.stringContaining(cause)]);
    expect(error.message).not.toMatch(/SECRET|\n/);
    issuer.failure = null;
    await store.get("a");
    expect(bearers()).toEqual(issuer.issued);
  });

  test("gives no advice for an unknown error of the issuer", async () => {
    const issuer = await scene.startIssuer();
    const store = await scene.open(cloud, reply(200));
    issuer.failure = { status: 400, body: '{"error":"novel"}' };
    await expect(store.get("a")).rejects.toThrow(/\(novel, status 400\)$/);
  });

  test("reports an untrusted certificate of the issuer", async () => {
    const ca = await authorityOf("proxy");
    const { certificate, key } = await newCertificate(ca, {
      name: "issuer",
      hosts: ["127.0.0.1"],
      validity: thisHour(),
    });
    await scene.issuer({ ca: ca.certificate, cert: certificate, key });
    await scene.startIssuer();
    const store = await scene.open(cloud, reply(200));
    await expect(store.get("a")).rejects.toThrow(/cannot get credentials .* certificate is not trusted/);
  });

  test("obtains no token for an endpoint without TLS", async () => {
    const issuer = await scene.startIssuer();
    await expect((await scene.open(cloud, reply(200), "http")).get("a")).rejects.toThrow("requires TLS");
    expect(issuer.exchanges).toEqual([]);
  });

  test("names an empty token file, and sends no request", async () => {
    const issuer = await scene.startIssuer();
    scene.write("token", "");
    await expect((await scene.open(cloud, reply(200))).get("a")).rejects.toThrow("token is missing or empty");
    expect([...issuer.exchanges, ...scene.requests]).toEqual([]);
  });
});

test("a pod without Azure's client id is told which annotation it needs", async () => {
  await scene.startIssuer();
  process.env["AZURE_CLIENT_ID"] = "";
  await expect((await scene.open("azure", reply(200))).get("a")).rejects.toThrow("azure.workload.identity/client-id");
});

test("a Secret changes from a SAS token to an account key without a restart", async () => {
  const store = await scene.open("azure", reply(200));
  await store.get("a");
  scene.write("AZURE_STORAGE_SAS_TOKEN", "");
  scene.write("AZURE_STORAGE_KEY", "a2V5\n");
  await scene.clock.advance(1000);
  await store.get("a");
  expect(scene.requests.map(({ url, headers }) => [url, headers.authorization?.split(":")[0]])).toEqual([
    ["/bucket/p/a?sv=2020-12-06&sig=SECRET&api-version=2026-02-06", undefined],
    ["/bucket/p/a", "SharedKey account"],
  ]);
});

const claimsOf = ({ assertion = "" }: Record<string, string>) =>
  JSON.parse(Buffer.from(assertion.split(".")[1]!, "base64url").toString());

test("the key of a service account is exchanged once, and not at its token_uri", async () => {
  const { url, exchanges, issued } = await scene.issuer();
  scene.write("credentials.json", JSON.stringify({ ...JSON.parse(serviceAccountKey()), token_uri: `${url}/other` }));
  const store = await scene.open("gcs", reply(200));
  await store.get("a");
  await scene.clock.advance(1000);
  await store.get("a");
  expect(exchanges).toMatchObject([{ path: "/v1/token", grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer" }]);
  expect(claimsOf(exchanges[0]!).aud).toBe("https://oauth2.googleapis.com/token");
  expect(bearers()).toEqual([issued[0], issued[0]]);
});

test("a revoked key is reported with its remedy", async () => {
  (await scene.issuer()).failure = { status: 400, body: '{"error":"invalid_grant"}' };
  await expect((await scene.open("gcs", reply(200))).get("a")).rejects.toThrow(/invalid_grant.*key is active/);
});

test("a key is not exchanged for an endpoint without TLS", async () => {
  await expect((await scene.open("gcs", reply(200), "http")).get("a")).rejects.toThrow("is unreachable");
  expect((await scene.issuer()).exchanges).toEqual([]);
});

test("the key of a service account rotates without a restart", async () => {
  const store = await scene.open("gcs", reply(200));
  await store.get("a");
  scene.write("credentials.json", serviceAccountKey("second"));
  await scene.clock.advance(1000);
  await store.get("a");
  const { exchanges, issued } = await scene.issuer();
  expect(bearers()).toEqual(issued);
  const claims = exchanges.map(claimsOf);
  expect(claims).toMatchObject([{ iss: "SECRET@example.test" }, { iss: "second@example.test" }]);
});

test.each([
  ["azure", "has both", { AZURE_STORAGE_KEY: "SECRET" }],
  ["azure", "has neither", { AZURE_STORAGE_SAS_TOKEN: "" }],
  ["azure", "the query of a SAS URL", { AZURE_STORAGE_SAS_TOKEN: "https://127.0.0.1/c?sv=1&sig=SECRET" }],
  ["azure", "not a connection string", { AZURE_STORAGE_SAS_TOKEN: "", AZURE_STORAGE_KEY: "AccountKey=SECRET;" }],
  ["gcs", "is missing", { "credentials.json": "" }],
  ["gcs", "must be the JSON key", { "credentials.json": "SECRET" }],
  ["gcs", "of a service account", { "credentials.json": '{"type":"external_account","audience":"SECRET"}' }],
  ["gcs", "valid private_key", { "credentials.json": '{"client_email":"a","private_key":"SECRET"}' }],
] as const)("an invalid Secret for %s is explained, not quoted: %s", async (cloud, message, files) => {
  for (const [name, text] of Object.entries(files)) scene.write(name, text);
  const error = await (await scene.open(cloud, reply(200))).get("a").catch((thrown) => thrown);
  expect([error.reason, error.message]).toEqual(["AccessDenied", expect.stringContaining(message)]);
  expect(error.message).not.toContain("SECRET");
  expect(scene.requests).toEqual([]);
});
