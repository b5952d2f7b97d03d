// Recovers from failed requests for scripts and styles by reloading the page. A reload is necessary because a browser
// never fetches a failed module again within the same page. Files that had already arrived come from the HTTP cache
// after the reload. The server inlines this script in the HTML, so it needs no request of its own.

const pageLoader = (() => {
  const RELOADS_MAX = 4;
  const RELOADS_EXPIRY_MS = 60_000;
  const IMPORT_ATTEMPTS = 3;
  const BACKOFF_MIN_MS = 250;
  const BACKOFF_MAX_MS = 8_000;

  // Loading counts as stalled if no request has completed for this long.
  const STALL_MS = 15_000;

  // Prefetching ends after this many consecutive rounds without progress.
  const IDLE_ROUNDS_MAX = 5;

  const SLOW = 'Loading is taking longer than usual.';
  const UNREACHABLE = 'The server cannot be reached. Trying again…';
  const FAILED = 'Some files of Holdfast did not load. Check your connection, and reload.';

  const backOff = attempt =>
    new Promise(resolve => setTimeout(resolve, Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** attempt)));

  // Returns the number of recent automatic reloads. The count is kept in `window.name`, which survives a reload even if
  // storage is blocked.
  function recentReloads() {
    const [, count, time] = /^reloads (\d+) (\d+)$/.exec(window.name) ?? [];
    return Date.now() - Number(time) < RELOADS_EXPIRY_MS ? Number(count) : 0;
  }

  async function isAvailable(url, signal = AbortSignal.timeout(STALL_MS)) {
    try {
      const response = await fetch(url, { signal });
      await response.arrayBuffer();
      return response.ok;
    } catch {
      return false;
    }
  }

  // Downloads the page's scripts and styles into the HTTP cache, retrying those that fail. Retries help during a
  // rolling upgrade, when only some of the servers behind a shared address have the files that this page needs.
  async function prefetch() {
    const signal = AbortSignal.timeout(STALL_MS);
    const elements = [document, ...[...document.querySelectorAll('template')].map(each => each.content)].flatMap(
      root => [...root.querySelectorAll('script[src], link[href^="/assets/"]')],
    );
    let missing = elements.map(each => each.getAttribute('src') ?? each.getAttribute('href'));
    for (let idle = 0; missing.length > 0 && idle < IDLE_ROUNDS_MAX;) {
      const results = await Promise.all(missing.map(url => isAvailable(url, signal)));
      idle = results.includes(true) ? 0 : idle + 1;
      missing = missing.filter((_, i) => !results[i]);
    }
  }

  /**
   * Watches a download that the user is waiting for. Reloads the page if the download stalls or `fail()` is called.
   *
   * @param {(problem: string) => void} show
   */
  function watch(show, { mayReload = true } = {}) {
    let isStopped = false;
    let isRecovering = false;
    let timer;
    const recover = async isStalled => {
      if (isStopped || isRecovering) return;
      const reloads = recentReloads();
      const isFinal = !mayReload || reloads >= RELOADS_MAX;
      if (isStalled || isFinal) show(isStalled ? SLOW : FAILED);
      if (!isStalled) stopTimer();
      if (isFinal) return;
      isRecovering = true;
      // Wait until a server responds. Reloading earlier would replace this page with the browser's error page.
      for (let attempt = reloads; ; attempt++) {
        await backOff(attempt);
        const isReachable = !isStopped && (await isAvailable(location.pathname));
        if (isStopped) return;
        if (isReachable) break;
        show(UNREACHABLE);
      }
      if (!isStalled) await prefetch();
      if (isStopped) return;
      window.name = `reloads ${reloads + 1} ${Date.now()}`;
      location.reload();
    };
    const restartTimer = () => {
      clearTimeout(timer);
      timer = setTimeout(() => recover(true), STALL_MS);
    };
    const progress = new PerformanceObserver(list => {
      if (list.getEntries().some(({ name }) => name.includes('/assets/'))) restartTimer();
    });
    const stopTimer = () => {
      progress.disconnect();
      clearTimeout(timer);
    };
    progress.observe({ type: 'resource' });
    restartTimer();
    return {
      fail: () => recover(false),
      stop() {
        isStopped = true;
        stopTimer();
      },
    };
  }

  function showInPage(problem) {
    const app = document.getElementById('app');
    if (!app) return void addEventListener('DOMContentLoaded', () => isStarted || showInPage(problem));
    const element = (tag, properties) => Object.assign(document.createElement(tag), properties);
    const section = element('section', { className: 'empty whole-page' });
    section.append(
      element('p', { textContent: problem, role: 'alert' }),
      element('button', { textContent: 'Reload', className: 'button', onclick: () => location.reload() }),
    );
    app.replaceChildren(section);
  }

  // Tests the newest features that the web client needs. They determine the versions that the HTML pages and
  // docs/GUIDE.md name. Without the class `supported`, a page shows only those versions.
  function hasFeatures() {
    try {
      new RegExp('(?<=a)'); // Safari 16.4
      new Intl.Segmenter(); // Firefox 125
      return CSS.supports('color', 'color-mix(in srgb, red, red)'); // Chrome 111
    } catch {
      return false;
    }
  }

  const isSupported = document.documentElement.classList.toggle('supported', hasFeatures());
  let isStarted = false;
  let hasFailed = !isSupported;
  const firstScreen = watch(showInPage);
  if (!isSupported) firstScreen.stop();

  // Handles errors during startup. If an import fails to load, the error fires on the importing script element.
  function onError(event) {
    if (isStarted) return;
    if (event.target.matches?.('script[src^="/assets/"], link[rel=stylesheet][href^="/assets/"]')) {
      hasFailed = true;
      firstScreen.fail();
    } else if (event.filename?.includes('/assets/')) {
      firstScreen.stop();
      showInPage(`Holdfast could not start. Update your browser, and reload. (${event.message})`);
    }
  }
  addEventListener('error', onError, true);

  let retries = 0;

  const isChat = location.pathname === '/';

  async function probe() {
    const begin = performance.now();
    const signal = AbortSignal.timeout(STALL_MS);
    const { status, headers } = await fetch('/readyz', { cache: 'no-store', credentials: 'omit', signal });
    return { status, roundTrip: performance.now() - begin, isSelfSigned: headers.has('Holdfast-Certificate') };
  }

  return {
    watch,

    /** The chat's first WebSocket. It is opened here, so that its handshake overlaps the loading of the scripts. */
    socket: isChat ? new WebSocket(`${location.origin.replace(/^http/, 'ws')}/ws`) : null,

    /** The first probe of the page's server, sent here for the same reason. Its status is 0 without a response. */
    probe: isChat ? probe().catch(() => ({ status: 0, roundTrip: 0, isSelfSigned: false })) : null,

    /** Runs the page's main function, unless a file is missing or the browser is too old. */
    start(main) {
      if (hasFailed) return;
      firstScreen.stop();
      document.getElementById('app').replaceChildren();
      main();
      isStarted = true;
    },

    /**
     * Calls `load` until it succeeds, each time with a new suffix for the URL that it imports.
     *
     * @template T
     * @param {(suffix: string) => Promise<T>} load
     * @returns {Promise<T>}
     */
    async retry(load, attempts = IMPORT_ATTEMPTS) {
      for (let attempt = 0; ; attempt++) {
        try {
          return await load(attempt === 0 ? '' : `?retry=${++retries}`);
        } catch (error) {
          if (attempt + 1 >= attempts) throw error;
          await backOff(attempt);
        }
      }
    },
  };
})();
