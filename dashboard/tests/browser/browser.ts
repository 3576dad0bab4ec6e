import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { chromium, type Browser, type BrowserContextOptions, type Locator, type Page } from 'playwright-core';
import { Scenario } from '../scenario/scenario.js';
import { ScenarioApi, serve } from '../scenario/server.js';

const patienceMs = 60_000;
const built = fileURLToPath(new URL('../../dist', import.meta.url));
const pictures = fileURLToPath(new URL('../../../artifacts/dashboard', import.meta.url));

/**
 * A browser of the system; CHROMIUM names another one. The headless shell comes first, because a full browser without a
 * window sometimes stops drawing after a change of its viewport, and a screenshot then never returns.
 */
const executable = process.env['CHROMIUM'] ?? ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
  .map((name) => `/usr/bin/${name}`).find(existsSync);

export async function launch(): Promise<Browser> {
  if (executable === undefined) {
    throw new Error('No Chromium is installed: apt-get install chromium-headless-shell, or name one in CHROMIUM.');
  }
  const args = ['--no-sandbox', '--disable-gpu', '--force-color-profile=srgb'];
  return chromium.launch({ executablePath: executable, args });
}

export interface Bench {
  api: ScenarioApi;
  url: string;
  page(options?: BrowserContextOptions): Promise<Page>;
  picture(page: Page, name: string): Promise<void>;
  close(): Promise<void>;
}

/** A built dashboard before a scenario whose time only the test moves. What the console complains of ends in `complaints`. */
export async function bench(complaints: string[]): Promise<Bench> {
  if (!existsSync(built)) {
    throw new Error('The dashboard is not built: npm run build.');
  }
  const browser = await launch();
  const api = new ScenarioApi(new Scenario());
  const { url, server } = await serve(api, built);
  await mkdir(pictures, { recursive: true });
  return {
    api,
    url,
    async page(options = {}) {
      const context = await browser.newContext({ viewport: { width: 1280, height: 900 }, reducedMotion: 'reduce', ...options });
      // What tsx puts around named functions is not there in the page.
      await context.addInitScript('globalThis.__name = (named) => named');
      const page = await context.newPage();
      page.setDefaultTimeout(patienceMs);
      page.on('pageerror', (error) => complaints.push(error.message));
      page.on('console', (message) => {
        if (message.type() === 'error' && !/status of (401|404|410|503)|ERR_/.test(message.text())) {
          complaints.push(message.text());
        }
      });
      return page;
    },
    async picture(page, name) {
      await page.screenshot({ path: `${pictures}/${name}.png`, fullPage: true });
    },
    async close() {
      await browser.close();
      api.cut();
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Takes a picture for a desktop and one for a phone, where nothing may stick out. */
export async function checkLayout(desk: Bench, page: Page, name: string): Promise<void> {
  for (const [suffix, width] of [['-phone', phoneWidth], ['', 1280]] as const) {
    await page.setViewportSize({ width, height: 900 });
    await page.evaluate('scrollTo(0, 0)');
    await desk.picture(page, `${name}${suffix}`);
    const excess = await page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');
    assert.ok(excess <= 0, `${name} is ${excess} pixels wider than ${width}`);
  }
}

/** Waits for a condition outside the page. */
export async function until(what: string, holds: () => boolean): Promise<void> {
  for (const end = Date.now() + patienceMs; !holds(); await setTimeout(20)) {
    assert.ok(Date.now() < end, `This did not happen: ${what}.`);
  }
}

/** Waits until all of an element is on the screen. */
export async function onScreen(element: Locator): Promise<void> {
  await element.page().waitForFunction((found) => {
    const { top, bottom } = found.getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight;
  }, await element.elementHandle());
}

/** In pixels. PHONE_WIDTH names another one, for pictures. */
export const phoneWidth = Number(process.env['PHONE_WIDTH'] ?? 360);
