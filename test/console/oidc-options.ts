import type { OidcOptions } from "../../console/server/options.ts";
import { AUDIENCE, CLIENT, type TestIssuer } from "../harness/oidc/issuer.ts";

/** Single sign-on at the test issuer, for a console at `url`. */
export const oidcOptionsFor = (issuer: TestIssuer, url: string): OidcOptions => ({
  url,
  issuer: issuer.url,
  audience: AUDIENCE,
  authorities: issuer.ca,
  proxyUrl: null,
  clientId: CLIENT.id,
  clientSecret: () => CLIENT.secret,
  scopes: [],
  parameters: {},
  token: "Access",
});
