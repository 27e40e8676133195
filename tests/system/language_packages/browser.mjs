// Drives Chromium through its DevTools protocol over a pipe, so that the tests need no npm package.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const kTimeout_ms = 20_000;

// Keep the browser offline: it would contact its vendor's servers, and a faulty page could reach others.
const kOfflineFlags = [
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-proxy-server',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
];

export class Page {
  /** The page's errors and console messages, and its requests to other servers. */
  problems = /** @type {string[]} */ ([]);

  #last = 0;
  #session = /** @type {string | undefined} */ (undefined);
  #profile = mkdtempSync(join(tmpdir(), 'eventlog-browser-'));
  #answers = new Map();
  #browser;
  #url;

  /** @param {string} program @param {string} url */
  constructor(program, url) {
    this.#url = url;
    const sandbox = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
    this.#browser = spawn(
      program,
      [
        '--headless=new',
        '--remote-debugging-pipe',
        '--disable-gpu',
        `--user-data-dir=${this.#profile}`,
        ...kOfflineFlags,
        ...sandbox,
      ],
      { stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'], env: { ...process.env, TMPDIR: this.#profile } },
    );
    let text = '';
    const read = /** @type {import('node:stream').Readable} */ (this.#browser.stdio[4]);
    read.setEncoding('utf8').on('data', (more) => {
      const messages = (text + more).split('\0');
      text = messages.pop() ?? '';
      for (const message of messages) this.#take(JSON.parse(message));
    });
  }

  /** Opens an empty page. */
  async start() {
    const { targetId } = await this.#send('Target.createTarget', { url: 'about:blank' });
    this.#session = (await this.#send('Target.attachToTarget', { targetId, flatten: true })).sessionId;
    for (const domain of ['Page', 'Runtime', 'Log', 'Network']) await this.#send(domain + '.enable');
    await this.resize(1280, 800);
  }

  async close() {
    const ended = new Promise((done) => this.#browser.on('exit', done));
    void this.#send('Browser.close'); // after a signal, its other processes would keep writing to the profile
    await ended;
    rmSync(this.#profile, { recursive: true, maxRetries: 10 });
  }

  /** @param {string} hash */
  async open(hash) {
    await this.#send('Page.navigate', { url: this.#url + hash });
  }

  /** @param {number} width @param {number} height */
  async resize(width, height) {
    await this.#send('Emulation.setDeviceMetricsOverride', { width, height, deviceScaleFactor: 1, mobile: false });
  }

  /** @param {'dark' | 'light'} value */
  async prefer(value) {
    await this.#send('Emulation.setEmulatedMedia', { features: [{ name: 'prefers-color-scheme', value }] });
  }

  /**
   * Calls the function in the page, and returns its result.
   * @template T
   * @template {any[]} Arguments
   * @param {(...args: Arguments) => T} what
   * @param {Arguments} args
   * @returns {Promise<Awaited<T>>}
   */
  async run(what, ...args) {
    const expression = `(${what})(...${JSON.stringify(args)})`;
    const parameters = { expression, awaitPromise: true, returnByValue: true };
    const { result, exceptionDetails } = await this.#send('Runtime.evaluate', parameters);
    if (exceptionDetails) throw new Error(`${what}: ${exceptionDetails.exception?.description}`);
    return result.value;
  }

  /**
   * Like run, but repeats until the result is truthy, and returns it.
   * @template T
   * @template {any[]} Arguments
   * @param {(...args: Arguments) => T} what
   * @param {Arguments} args
   */
  async until(what, ...args) {
    for (const begin = Date.now(); Date.now() - begin < kTimeout_ms; await sleep(50)) {
      const result = await this.run(what, ...args);
      if (result) return result;
    }
    const shown = await this.run(() => document.body.innerText);
    throw new Error(`timed out waiting for: ${what}\n${JSON.stringify(args)}\n${this.problems.join('\n')}\n${shown}`);
  }

  /**
   * Clicks an element as soon as it is visible and nothing covers it, such as a modal dialog that has yet to close.
   * @param {string} selector
   * @param {() => Promise<unknown>} [whilePressed] runs between the press and the release of the mouse button
   */
  async click(selector, whilePressed) {
    const place = await this.until((wanted) => {
      const node = document.querySelector(wanted);
      if (!node) return null;
      node.scrollIntoView({ block: 'nearest', inline: 'nearest' });
      const box = node.getBoundingClientRect();
      const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
      return node.contains(document.elementFromPoint(x, y)) && { x, y };
    }, selector);
    const event = { ...place, button: 'left', clickCount: 1 };
    await this.#send('Input.dispatchMouseEvent', { ...event, type: 'mousePressed' });
    await whilePressed?.();
    await this.#send('Input.dispatchMouseEvent', { ...event, type: 'mouseReleased' });
  }

  /** @param {string} text typed into the focused element, followed by Enter */
  async type(text) {
    await this.#send('Input.insertText', { text });
    await this.press('Enter');
  }

  /** @param {'Enter' | 'ArrowDown' | 'ArrowUp'} key */
  async press(key) {
    const code = { Enter: 13, ArrowUp: 38, ArrowDown: 40 }[key];
    for (const type of ['keyDown', 'keyUp']) {
      const text = key === 'Enter' && type === 'keyDown' ? '\r' : '';
      await this.#send('Input.dispatchKeyEvent', { type, key, text, windowsVirtualKeyCode: code });
    }
  }

  /** @param {string} file */
  async takePicture(file) {
    const { data } = await this.#send('Page.captureScreenshot');
    writeFileSync(file, data, 'base64');
  }

  /** @param {string} method @param {object} [params] @returns {Promise<any>} */
  #send(method, params = {}) {
    const id = ++this.#last;
    const write = /** @type {import('node:stream').Writable} */ (this.#browser.stdio[3]);
    write.write(JSON.stringify({ id, method, params, sessionId: this.#session }) + '\0');
    return new Promise((resolve, reject) => this.#answers.set(id, { method, resolve, reject }));
  }

  /** @param {any} message */
  #take({ id, result, error, method, params }) {
    const answer = this.#answers.get(id);
    this.#answers.delete(id);
    if (error) answer?.reject(new Error(`${answer.method}: ${error.message}`));
    else answer?.resolve(result);
    if (method === 'Runtime.exceptionThrown') this.problems.push(params.exceptionDetails.exception?.description);
    if (method === 'Runtime.consoleAPICalled') this.problems.push(JSON.stringify(params.args));
    if (method === 'Log.entryAdded') this.problems.push(params.entry.text);
    if (method === 'Page.javascriptDialogOpening') this.problems.push('dialog: ' + params.message);
    const url = method === 'Network.requestWillBeSent' ? params.request.url : this.#url;
    if (!url.startsWith(this.#url) && !url.startsWith('data:')) this.problems.push('request: ' + url);
  }
}
