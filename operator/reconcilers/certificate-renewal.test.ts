import { X509Certificate } from "node:crypto";
import { expect, test } from "@jest/globals";
import { certificateIssuer } from "../adapters/certificate-issuer.ts";
import { dataOf } from "../ports/kubernetes.ts";
import { secretText } from "../specs/certificates.ts";
import { userObject, World } from "./testing/world.ts";

const DAY_MS = 86_400_000;
/** Certificates are renewed 30 days before they expire. */
const STEP_DAYS = 29;

const unexpiredIn = (text: string, nowMs: number): X509Certificate[] =>
  (text.match(/-----BEGIN CERTIFICATE.+?END CERTIFICATE-----/gs) ?? [])
    .map((pem) => new X509Certificate(pem))
    .filter(({ validToDate }) => validToDate.getTime() > nowMs);

/** Signing takes real time, so the world's clock waits for it. */
function useRealIssuer({ issuer, clock }: World): void {
  const pending: Promise<unknown>[] = [];
  Object.assign(issuer, certificateIssuer, {
    renewAuthorities: (held, of) => tracked(certificateIssuer.renewAuthorities(held, of)),
    renewCertificate: (held, of) => tracked(certificateIssuer.renewCertificate(held, of)),
  } satisfies Partial<typeof issuer>);
  function tracked<Value>(signing: Promise<Value>): Promise<Value> {
    pending.push(signing);
    return signing;
  }
  const advance = clock.advance.bind(clock);
  clock.advance = async (ms) => {
    await advance(ms);
    while (pending.length > 0) await Promise.all(pending.splice(0)).then(() => advance(0));
  };
}

test("for eleven years, the operator renews all certificates and their CAs before they expire", async () => {
  const world = new World();
  useRealIssuer(world);
  world.clock.jump(Date.UTC(2030, 0));
  await world.start({ listeners: [{ name: "apps", port: 9092, tls: {}, authentication: { certificates: {} } }] });
  world.kubernetes.put(userObject({ authentication: { type: "Certificate" } }));
  await world.pass();
  const secret = (name: string, key: string) => secretText(world.kubernetes.see("Secret", name), key);
  const configMap = (name: string) => Object.values(dataOf(world.kubernetes.see("ConfigMap", name))).join();
  for (let days = 0; days < 11 * 365; days += STEP_DAYS) {
    const uses = {
      internal: [secret("shop-internal-tls", "tls.crt"), secret("shop-internal-tls", "ca.crt")],
      listener: [secret("shop-listener-tls", "apps.tls.crt"), configMap("shop-ca")],
      "listener, for the User": [secret("shop-listener-tls", "apps.tls.crt"), secret("billing-kafka", "ca.crt")],
      user: [secret("billing-kafka", "tls.crt"), configMap("shop-config").replaceAll(/\\+n/g, "\n")],
    };
    world.clock.jump(STEP_DAYS * DAY_MS);
    for (const [use, texts] of Object.entries(uses)) {
      const [[own] = [], cas = []] = texts.map((text) => unexpiredIn(text ?? "", world.clock.now()));
      const isTrusted = cas.some(({ publicKey }) => own?.verify(publicKey) === true);
      expect({ days, use, isTrusted }).toEqual({ days, use, isTrusted: true });
    }
    await world.pass(1000);
  }
});
