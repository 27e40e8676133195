// Routing: shows the view that the URL selects, and refreshes it periodically.

/**
 * @typedef {{ stop(): void, refresh(): void, wants(): { topic?: string, group?: string } }} View
 *   `wants`: the topic or group whose details the view needs
 */

/** @type {View | undefined} */
let view;

/** @param {unknown} error */
const reasonOf = (error) => (error instanceof TypeError ? 'no connection' : /** @type {Error} */ (error).message);
/** @param {unknown} error */
const fail = (error) => showState(reasonOf(error));

async function refresh() {
  if (!view) return; // `route` is switching views and fetches the state itself
  await fetchLog(view.wants()).catch(fail);
  view?.refresh();
}

async function route() {
  const { hash } = location;
  const { kind, name, wanted } = here();
  const field = document.activeElement?.getAttribute('name');
  view?.stop();
  view = undefined;
  /** @type {HTMLDialogElement} */ ($('ask')).close();
  openMenu(false);
  await fetchLog(kind === 'store' ? {} : { [kind]: name }).catch(fail);
  if (hash !== location.hash) return;
  document.title = (name && name + ' – ') + 'eventlog';
  $('main').scrollTo(0, 0);
  if (kind === 'store') view = new StoreView(name, wanted);
  else view = kind === 'group' ? new GroupView(name, wanted) : new RecordsView(name, wanted);
  if (field) /** @type {HTMLElement | null} */ (document.querySelector(`main [name="${field}"]`))?.focus();
}

/** @param {boolean} open */
function openMenu(open) {
  document.body.classList.toggle('menu', open);
  $('menu').setAttribute('aria-expanded', String(open));
}

async function refreshForEver() {
  for (;;) {
    await sleep(2000);
    if (!document.hidden) await refresh();
  }
}

$('menu').addEventListener('click', () => openMenu(!document.body.classList.contains('menu')));
$('find').addEventListener('input', () => void refresh());
addEventListener('hashchange', () => void route());
addEventListener('keydown', (event) => {
  const isWriting = /INPUT|SELECT/.test(document.activeElement?.tagName ?? '');
  if (event.key !== '/' || isWriting) return;
  event.preventDefault();
  /** @type {HTMLElement | null} */ (document.querySelector('input[name=search]'))?.focus();
});
void route();
void refreshForEver();
