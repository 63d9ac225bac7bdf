import type { IncomingHttpHeaders } from "node:http";
import { get } from "node:https";
import { expect, test } from "@jest/globals";
import { listenApi } from "#adapters/api-listener.ts";
import { type KeyPair, newCertificate } from "#adapters/tls/authority.ts";
import { credentialsOf } from "#adapters/tls/credentials.ts";
import { clientCertificateOf, Handshakes } from "#adapters/tls/handshakes.ts";
import { always, authorityOf, processFiles, thisHour } from "#adapters/tls/testing/certificates.ts";
import { silent } from "#base/logging.ts";
import { passwordChanges, saltFrom } from "#contract/verifier.ts";
import { Authentication, type ListenerLogins } from "../../security/authentication.ts";
import { httpCertificateRules } from "../../security/http-logins.ts";
import type { IssuerRules } from "../../security/oauth/token-issuer.ts";
import { TokenMaker } from "../../security/testing/token-maker.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { isApiError } from "./api-error.ts";
import { CallerAuthenticator } from "./callers.ts";

const [server, partners, staff] = [
  await authorityOf("server"),
  await authorityOf("partners"),
  await authorityOf("staff"),
];
const maker = new TokenMaker();
const keys = { kind: "text", text: maker.jwks() } as const;
const issuer: IssuerRules = { issuer: "i", audience: "orders", userClaim: "sub", isKubernetes: false, keys };
const { context } = new TestBroker();

const iat = context.clock.now() / 1000;
const token = `Bearer ${maker.token({ iss: "i", aud: "orders", sub: "billing", iat, exp: iat + 60 })}`;
const password = `Basic ${btoa("alice:secret")}`;
const sha256 = passwordChanges("alice", "secret", saltFrom("00".repeat(32))).find((one) =>
  one.mechanism.endsWith("256"),
);
const users = new Map([["alice", { name: "alice", verifiers: { "SCRAM-SHA-256": sha256!.verifier! } }]]);

const sasl = (...mechanisms: ListenerLogins["mechanisms"]): ListenerLogins => ({
  mechanisms,
  issuers: mechanisms.includes("OAUTHBEARER") ? [issuer] : [],
});
const mtls = (ca: KeyPair, logins = sasl(), mapping: string[] = []): ListenerLogins => ({
  ...logins,
  certificates: { isRequired: true, mapping, authorities: ca.certificate },
});

/** The user that the HTTPS API of a broker with these listeners sees, or else the status or the TLS alert. */
async function seenAs(
  listeners: readonly ListenerLogins[],
  { authorization, signer }: { authorization?: string; signer?: KeyPair },
): Promise<{ outcome: string; headers?: IncomingHttpHeaders }> {
  const authentication = new Authentication(
    { clock: context.clock, random: { next: () => 0, id: () => "r" }, logger: silent },
    {
      logins: new Map(listeners.map((logins, index) => [`listener ${index}`, logins])),
      security: () => ({ decoyKey: "d", users, acls: new Map() }),
      lifetimeMs: () => 0,
    },
  );
  const rules = { authentication, access: null, mustLogIn: true, certificateOf: clientCertificateOf };
  const callers = new CallerAuthenticator(rules, context.audit, context);
  const asked = httpCertificateRules(listeners);
  const credentials = credentialsOf(
    { ...(await processFiles(server)), authorities: asked?.authorities ?? "" },
    Date.now(),
  );
  const startTls = new Handshakes(silent).with(always(credentials), {
    isBetweenProcesses: false,
    clientCertificates: asked === null ? undefined : asked.isRequired ? "required" : "requested",
  });
  const listener = await listenApi(
    { host: "127.0.0.1", port: 0 },
    (request, response) => {
      void callers.callerOf(request).then((caller) => {
        if (isApiError(caller)) response.writeHead(caller.status, caller.headers).end();
        else response.writeHead(200, { user: caller.user }).end();
      });
    },
    { startTls },
  );
  const own = signer && (await newCertificate(signer, { name: "ops", hosts: [], validity: thisHour() }));
  const options = { ...listener.address, agent: false, ca: server.certificate, cert: own?.certificate, key: own?.key };
  try {
    return await new Promise((resolve) => {
      get({ ...options, headers: authorization === undefined ? {} : { authorization } }, ({ statusCode, headers }) =>
        resolve({ outcome: String(headers["user"] ?? statusCode), headers }),
      ).on("error", ({ code = "" }: NodeJS.ErrnoException) => resolve({ outcome: code.replace(/^.*_ALERT_/, "") }));
    });
  } finally {
    await listener.close(0);
  }
}

const tokensAndMtlsPasswords = [sasl("OAUTHBEARER"), mtls(staff, sasl("SCRAM-SHA-256"))];
const twoCas = [mtls(partners, sasl(), ["RULE:^CN=(.*)$/partner-$1/"]), mtls(staff, sasl("OAUTHBEARER"))];

test.each<[string, readonly ListenerLogins[], Parameters<typeof seenAs>[1], string]>([
  ["a password where only tokens are allowed", [sasl("OAUTHBEARER")], { authorization: password }, "401"],
  ["a token where only passwords are allowed", [sasl("PLAIN")], { authorization: token }, "401"],
  ["a password where PLAIN is allowed", [sasl("PLAIN")], { authorization: password }, "alice"],
  ["a password of a SCRAM mechanism that is off", [sasl("SCRAM-SHA-512")], { authorization: password }, "401"],
  ["no certificate where all listeners require one", twoCas, { authorization: token }, "CERTIFICATE_REQUIRED"],
  ["a password where only certificates are allowed", [mtls(staff)], { authorization: password, signer: staff }, "401"],
  ["a certificate alone", twoCas, { signer: partners }, "partner-ops"],
  ["a certificate alone, of a listener that also requires SASL", twoCas, { signer: staff }, "401"],
  ["a token with its listener's certificate", twoCas, { authorization: token, signer: staff }, "billing"],
  ["a token with another listener's certificate", twoCas, { authorization: token, signer: partners }, "401"],
  ["a token whose listener needs no certificate", tokensAndMtlsPasswords, { authorization: token }, "billing"],
  ["a password without its listener's certificate", tokensAndMtlsPasswords, { authorization: password }, "401"],
  ["a password with that certificate", tokensAndMtlsPasswords, { authorization: password, signer: staff }, "alice"],
])("the HTTP API decides as the listeners do on %s", async (_, listeners, credentials, outcome) => {
  expect((await seenAs(listeners, credentials)).outcome).toBe(outcome);
});

test("the challenge offers only the schemes that a listener accepts", async () => {
  const { headers } = await seenAs([sasl("OAUTHBEARER")], {});
  expect(headers?.["www-authenticate"]).toBe('Bearer realm="Tidemark"');
});

test("a token gets 503 while the broker has no key of its issuer", async () => {
  const unreachable = { ...issuer, keys: { kind: "file", path: "missing" } } as const;
  const listener = { mechanisms: ["OAUTHBEARER"], issuers: [unreachable] } as const;
  expect(await seenAs([listener], { authorization: token })).toMatchObject({
    outcome: "503",
    headers: { "retry-after": "1" },
  });
});
