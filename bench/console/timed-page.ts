import { type Browser, chromium, type Page } from "playwright-core";
import { chromiumPath } from "../../test/harness/chromium.ts";

/** Runs in the page before its own scripts. A message that is posted during a frame arrives after it is painted. */
const PROBES = `
  let longestTaskMs = 0;
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) longestTaskMs = Math.max(longestTaskMs, duration);
  }).observe({ type: "longtask" });
  window.takeLongestTaskMs = () => [longestTaskMs, (longestTaskMs = 0)][0];
  window.whenPainted = (selector) => new Promise((resolve) => {
    const check = () => {
      if (document.querySelector(selector) === null) return;
      observer.disconnect();
      requestAnimationFrame(() => {
        const { port1, port2 } = new MessageChannel();
        port1.onmessage = () => resolve(performance.now());
        port2.postMessage(null);
      });
    };
    const observer = new MutationObserver(check);
    observer.observe(document, { subtree: true, childList: true, attributes: true });
    check();
  });
  window.overviewPainted = whenPainted(".page:has(.summary-good) .map canvas");
`;

const WAIT_MS_MAX = 60_000;

export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({ executablePath: chromiumPath(), args: ["--disable-gpu", "--no-proxy-server"] });

/** A page with an empty profile and cache. The page takes the times itself, so they exclude the driver's delays. */
export class TimedPage implements AsyncDisposable {
  readonly page: Page;

  private constructor(page: Page) {
    this.page = page;
  }

  static async open(browser: Browser): Promise<TimedPage> {
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    await page.addInitScript(PROBES);
    return new TimedPage(page);
  }

  /** Logs in, and returns the time from the start of the navigation until the summary and the map are painted. */
  async showOverview(address: string): Promise<number> {
    await this.page.goto(address, { waitUntil: "commit" });
    return this.#result("overviewPainted");
  }

  /** Follows a link, and returns the time until an element of `selector` is painted. */
  follow(path: string, selector: string): Promise<number> {
    return this.#result(`(async () => {
      const startMs = performance.now();
      document.querySelector(${JSON.stringify(`a[href="${path}"]`)}).click();
      return (await whenPainted(${JSON.stringify(selector)})) - startMs;
    })()`);
  }

  /** Returns the time from the call of `cause` until an element of `selector` is painted. */
  async timeUntil(selector: string, cause: () => void): Promise<number> {
    await this.page.evaluate(`void (window.awaited = whenPainted(${JSON.stringify(selector)}).then(() => Date.now()))`);
    const startMs = Date.now();
    cause();
    return (await this.#result("awaited")) - startMs;
  }

  /** The longest task since the last call. Browsers report none below 50 ms, so 0 stands for those. */
  takeLongestTaskMs(): Promise<number> {
    return this.#result("takeLongestTaskMs()");
  }

  #result(expression: string): Promise<number> {
    const timeout = `new Promise((_, reject) => setTimeout(reject, ${WAIT_MS_MAX}, new Error("nothing was painted")))`;
    return this.page.evaluate<number>(`Promise.race([${expression}, ${timeout}])`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.page.close();
  }
}
