import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { text } from "node:stream/consumers";
import { inspect } from "node:util";
import { afterAll, beforeAll, beforeEach, expect, test } from "@jest/globals";
import { authorityOf, processFiles } from "#adapters/tls/testing/certificates.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { RegistrySession } from "../../../client/schemas/registry/registry-session.ts";
import type { TokenLogin } from "../../../client/security.ts";
import { clientConfigIn } from "../client-security.ts";
import { endpointOf } from "../registry-endpoints.ts";
import { sharedToken } from "./shared-token.ts";

const { chain, key, authorities } = await processFiles(await authorityOf("issuer"));
const directory = mkdtempSync(path.join(tmpdir(), "token-settings-"));
let requests: string[];
let reply: { status: number; body: object };
let url: string;

/** It records requests, and gives the responses that a real issuer cannot be made to give. */
const server = createServer({ cert: chain, key }, (request, response) => {
  const [scheme, value = ""] = request.headers.authorization?.split(" ") ?? [];
  void text(request).then((form) => {
    requests.push(scheme === "Basic" ? `${atob(value)} ${form}` : value);
    return response.writeHead(reply.status, { location: url }).end(JSON.stringify(reply.body));
  });
});

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/token`;
  writeFileSync(path.join(directory, "issuer.crt"), authorities);
});
beforeEach(() => {
  requests = [];
  reply = { status: 200, body: { access_token: "token", expires_in: 3600 } };
});
afterAll(() => {
  server.close().closeAllConnections();
  rmSync(directory, { recursive: true });
});

const ENDPOINT = "sasl.oauthbearer.token.endpoint.url";
const CLIENT = 'clientId="app" clientSecret="hunter+2"';
const TRUST = 'ssl.truststore.type=PEM ssl.truststore.location="issuer.crt"';
const STRIMZI = "sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler";
const AWS = "software.amazon.msk.auth.iam";
const IAM = "sasl.mechanism=AWS_MSK_IAM";

function loginOf(options: string, ...lines: string[]): TokenLogin {
  const file = path.join(directory, "client.properties");
  const common = ["security.protocol=SASL_SSL", "sasl.mechanism=OAUTHBEARER", `${ENDPOINT}=${url}`];
  writeFileSync(file, [...common, `sasl.jaas.config=OAuthBearerLoginModule required ${options};`, ...lines].join("\n"));
  return clientConfigIn(file, { directory }).security.sasl as TokenLogin;
}

test.each([
  ["", "app:hunter+2", "a+b"],
  ["sasl.oauthbearer.header.urlencode=true", "app:hunter%2B2", "a+b"],
  ["sasl.oauthbearer.client.credentials.client.id=new", "new:hunter+2", "a+b"],
  ["sasl.oauthbearer.client.credentials.client.secret=new", "app:new", "a+b"],
  ["sasl.oauthbearer.scope=api://a/.default", "app:hunter+2", "api%3A%2F%2Fa%2F.default"],
])("all connections share one token request, with the JAAS options and %j", async (line, client, scope) => {
  const { token } = loginOf(`${CLIENT} ${TRUST} scope="a b"`, line);
  expect([...(await Promise.all([token(), token()])), await token()]).toEqual(["token", "token", "token"]);
  expect(requests).toEqual([`${client} grant_type=client_credentials&scope=${scope}`]);
});

test("Strimzi's options are accepted", async () => {
  const options = `token.endpoint.uri="${url}" client.id=app client.secret=s audience=k sasl.extension.a=b ${TRUST}`;
  const { token, extensions } = loginOf(` ${options}`.replaceAll(" ", " oauth."), STRIMZI);
  expect([await token(), extensions]).toEqual(["token", { a: "b" }]);
  expect(requests).toEqual(["app:s grant_type=client_credentials&audience=k"]);
});

test("both forms of MSK's settings select OAUTHBEARER", () => {
  const handler = (kind: string, name: string): string => `sasl.${kind}.callback.handler.class=${AWS}.${name}`;
  const forms = [
    [IAM, `sasl.jaas.config=${AWS}.IAMLoginModule required;`, handler("client", "IAMClientCallbackHandler")],
    ["login", "client"].map((kind) => handler(kind, "IAMOAuthBearerLoginCallbackHandler")),
  ];
  for (const lines of forms) expect(loginOf("", ...lines)).toMatchObject({ mechanism: "OAUTHBEARER", isAwsIam: true });
});

test.each([
  [CLIENT, `${ENDPOINT}=http://localhost/token`, "must be https://HOST/PATH"],
  [CLIENT, `${ENDPOINT}=https://a:b@localhost/token`, "must be https://HOST/PATH"],
  [CLIENT, "sasl.oauthbearer.assertion.file=a.jwt", "assertion.file is not supported"],
  ["clientId=app", "", "client.secret must be set, or the option clientSecret"],
  [`${CLIENT} ssl.truststore.location="../a.crt"`, "", "of sasl.jaas.config must name a file in"],
  [`${CLIENT} oauth.refresh.token=a`, "", "option oauth.refresh.token, which is not supported"],
  ["oauth.client.id=app", STRIMZI, "option oauth.client.secret of sasl.jaas.config must be set"],
  ['awsRoleArn="arn"', IAM, "option awsRoleArn, which is not supported"],
  ["awsProfileName=a", IAM, "option awsProfileName, which is not supported"],
  ["", `${IAM}\nsecurity.protocol=SASL_PLAINTEXT`, "must be SASL_SSL"],
])("the options %j with %j are rejected", (options, line, problem) => {
  expect(() => loginOf(options, line)).toThrow(problem);
});

test.each([
  [401, "invalid_client", /TidemarkError.*invalid_client\); check the client id/],
  [400, "hunter", /TidemarkError.*\(HTTP 400\)/],
  [307, "hunter", /TidemarkError.*redirects are not followed/],
  [200, "hunter", /TidemarkError.*token endpoint/],
  [429, "hunter", /TokenUnavailableError/],
  [503, "hunter", /TokenUnavailableError/],
])("HTTP %d is reported without its body", async (status, code, expected) => {
  reply = { status, body: { error: code, error_description: "hunter" } };
  const failure = await loginOf(`${CLIENT} ${TRUST}`).token().catch(inspect);
  expect(failure).toMatch(expected);
  expect(failure).not.toContain("hunter");
  expect(requests).toHaveLength(1);
});

test.each([
  [404, "other", "TokenUnavailableError"],
  [401, "invalid_client", "TidemarkError"],
])("HTTP %d with the code %s fails a renewal with a %s", async (status, code, name) => {
  const { token, discard } = loginOf(`${CLIENT} ${TRUST}`);
  discard?.(await token());
  reply = { status, body: { error: code } };
  await expect(token()).rejects.toMatchObject({ name });
});

test("the brokers' CA is not trusted for the issuer", async () => {
  const { token } = loginOf(CLIENT, "ssl.truststore.type=PEM", "ssl.truststore.location=issuer.crt");
  await expect(token()).rejects.toThrow("name its CA with the option ssl.truststore.location");
  expect(requests).toEqual([]);
});

test("requests to a failing issuer back off", async () => {
  const clock = new FakeClock();
  let requestCount = 0;
  const { token } = sharedToken(clock, () => Promise.reject(new Error(`request ${++requestCount}`)));
  for (const expected of [1, 2, 2, 3, 3, 3, 3, 4]) {
    await expect(token()).rejects.toThrow(`request ${expected}`);
    await clock.advance(100);
  }
});

test("each request to a schema registry has the current token", async () => {
  const tokens = ["old", "new"];
  const sasl: TokenLogin = { mechanism: "OAUTHBEARER", token: async () => tokens.shift()!, extensions: {} };
  const session = new RegistrySession({ name: url, endpoints: [endpointOf(url, { sasl, tls: { ca: authorities } })] });
  for (let count = 0; count < 2; count++) await session.request({ method: "GET", path: "/" }, () => true);
  session.close();
  expect([...requests, session.quoted("new")]).toEqual(["old", "new", "[hidden]"]);
});
