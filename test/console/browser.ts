/* Chromium, for tests and screenshots of the console. */
import { mkdirSync } from "node:fs";
import path from "node:path";
import { AxeBuilder } from "@axe-core/playwright";
import { type Browser, chromium, type Locator, type Page } from "playwright-core";
import { chromiumPath } from "../harness/chromium.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";

const WIDE = { width: 1440, height: 900 };
/** The wide window at 200 % zoom. */
const ZOOMED = { width: WIDE.width / 2, height: WIDE.height / 2 };
const NARROW = { width: 390, height: 844 };
/** Only a failure waits this long. */
const WAIT_MS = 90_000;
/** A name that no console accepts. The browser resolves it to 127.0.0.1, without DNS. */
export const FOREIGN_HOST = "foreign.test";

interface OpenOptions {
  /** Below the base path, without a leading slash. */
  readonly path?: string;
  /** Entered into the login form. Without it, the page is opened with a new token. */
  readonly user?: { readonly username: string; readonly password: string };
  /** Default: UTC. */
  readonly timezoneId?: string;
}

export class TestBrowser {
  readonly #browser: Browser;
  /** Uncaught errors, violations of the content security policy, and requests to other hosts. */
  readonly #faults: string[] = [];

  private constructor(browser: Browser) {
    this.#browser = browser;
  }

  static async launch(): Promise<TestBrowser> {
    const resolver = `--host-resolver-rules=MAP ${FOREIGN_HOST} 127.0.0.1`;
    const args = ["--disable-gpu", "--no-proxy-server", "--font-render-hinting=none", resolver];
    return new TestBrowser(await chromium.launch({ executablePath: chromiumPath(), args }));
  }

  /** Loads `address` with an empty browser profile. The page may also request `otherOrigins`. */
  async visit(address: string, otherOrigins: readonly string[] = [], timezoneId = "UTC"): Promise<Page> {
    const context = await this.#browser.newContext({
      viewport: WIDE,
      // Test servers have their own CAs.
      ignoreHTTPSErrors: otherOrigins.length > 0,
      timezoneId,
      reducedMotion: "reduce",
      permissions: ["clipboard-read", "clipboard-write"],
    });
    context.setDefaultTimeout(WAIT_MS);
    context.on("weberror", (fault) => void this.#faults.push(String(fault.error().stack)));
    context.on("console", (message) => {
      if (/Content Security Policy|Trusted/.test(message.text())) this.#faults.push(message.text());
    });
    const origins = [new URL(address).origin, ...otherOrigins];
    context.on("request", (request) => {
      if (!origins.includes(new URL(request.url()).origin)) this.#faults.push(`requested ${request.url()}`);
    });
    const page = await context.newPage();
    await page.goto(address);
    return page;
  }

  /** Opens a page of a console, and logs in. */
  async open(running: RunningConsole, { path: below = "", user, timezoneId }: OpenOptions = {}): Promise<Page> {
    const token = user === undefined ? new URL(running.newAddress()).hash : "";
    const page = await this.visit(running.url + below + token, [], timezoneId);
    if (user !== undefined) {
      await page.getByLabel("Username").fill(user.username);
      await page.getByLabel("Password", { exact: true }).fill(user.password);
      await page.getByRole("button", { name: "Log in" }).click();
    }
    await page.locator(".shell").waitFor();
    return page;
  }

  /** For `afterEach`. @throws Error if a page had a fault. */
  async closePages(): Promise<void> {
    await Promise.all(this.#browser.contexts().map((context) => context.close()));
    const faults = this.#faults.splice(0);
    if (faults.length > 0) throw new Error(`faults in the browser:\n${faults.join("\n")}`);
  }

  async close(): Promise<void> {
    try {
      await this.closePages();
    } finally {
      await this.#browser.close();
    }
  }
}

/** Waits until `text` is visible. On failure, the error has the text of the whole page. */
export async function expectText(scope: Page | Locator, text: string | RegExp): Promise<void> {
  try {
    await scope.getByText(text).filter({ visible: true }).first().waitFor();
  } catch {
    const page = "page" in scope ? scope.page() : scope;
    throw new Error(`${String(text)} is not shown in:\n${(await page.locator("body").innerText()).slice(0, 3000)}`);
  }
}

async function axeFindings(page: Page, rules?: string[]): Promise<string[]> {
  // Legacy mode needs no second page, and differs only for frames, of which the console has none.
  const axe = new AxeBuilder({ page }).setLegacyMode().options({ resultTypes: ["violations"] });
  const { violations } = await (rules === undefined ? axe : axe.withRules(rules)).analyze();
  return violations.flatMap(({ id, nodes }) =>
    nodes.slice(0, 3).map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)} ${failureSummary}`),
  );
}

/**
 * Checks that axe has no findings in either theme, and that the page does not scroll sideways at a phone's width
 * or at 200 % zoom. With CONSOLE_SHOTS=DIR, also writes `DIR/NAME-{light,dark}-{wide,narrow}.png`.
 */
export async function inspect(page: Page, name: string): Promise<void> {
  const directory = process.env["CONSOLE_SHOTS"];
  const findings: string[] = [];
  const shoot = async (suffix: string): Promise<void> => {
    if (directory === undefined) return;
    mkdirSync(directory, { recursive: true });
    await page.screenshot({ path: path.join(directory, `${name}-${suffix}.png`) });
  };
  const painted = (): Promise<unknown> =>
    page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
  findings.push(...(await axeFindings(page)));
  await shoot("light-wide");
  await page.emulateMedia({ colorScheme: "dark" });
  await painted();
  // A theme changes only colours.
  findings.push(...(await axeFindings(page, ["color-contrast", "link-in-text-block"])));
  await shoot("dark-wide");
  await page.setViewportSize(NARROW);
  await painted();
  await shoot("dark-narrow");
  await page.emulateMedia({ colorScheme: "light" });
  await shoot("light-narrow");
  for (const size of [NARROW, ZOOMED]) {
    await page.setViewportSize(size);
    await painted();
    const widthPx = await page.evaluate<number>("document.documentElement.scrollWidth");
    if (widthPx > size.width) findings.push(`the page is ${widthPx} px wide in a window of ${size.width} px`);
  }
  await page.setViewportSize(WIDE);
  if (findings.length > 0) throw new Error(`${name}:\n${findings.join("\n")}`);
}
