// What the page does when answers are lost, late or refused. Prints one line of JSON: what went wrong.
//   node faults.mjs URL ROOT_PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';
import {proxyTo} from '../javascript/proxy.mjs';
import {button, check, finish, logIn, password, url} from './checks.mjs';

const root = connect({url, user: 'root', password});
const withTable = async (tab, table, base) => {
  await root.sql(`CREATE TABLE ${table} (id INT PRIMARY KEY, v TEXT, n INT); INSERT INTO ${table} VALUES (1, 'first', 0)`);
  const page = await tab(`tables/default/${table}`, base);
  await logIn(page, 'root');
  await button(page, 'Open').click();
  return page;
};
/** Holds back the requests that contain `word`, until the function that it returns refuses them. */
const hold = async (page, word) => {
  let refuse;
  const refused = new Promise(done => { refuse = done; });
  await page.route('**/api/sql', route => route.request().postData().includes(word) ? refused.then(() => route.fulfill({status: 503})) : route.continue());
  return refuse;
};
const run = async (page, text) => {
  await page.locator('.cm-content').fill(text);
  await page.getByRole('button', {name: 'Run'}).click();
};

await check('a request that the browser repeats runs once', async tab => {
  await root.sql('CREATE TABLE counter (id INT PRIMARY KEY, n INT); INSERT INTO counter VALUES (1, 0)');
  const count = async () => (await root.sql('SELECT n FROM counter'))[0].n;
  let arrivals = 0;
  const proxy = await proxyTo(url, data => {
    if (data.includes('UPDATE counter') && ++arrivals === 1) proxy.silence();
    return true;
  });
  const page = await tab('sql', proxy.url);
  await logIn(page, 'root');
  await run(page, 'UPDATE counter SET n = n + 1 WHERE id = 1');
  while (await count() === 0);
  proxy.connections.forEach(end => end());
  await page.getByText(/Updated 1|was lost|cannot be reached/).waitFor();
  if (await count() !== 1) throw new Error('it has run twice');
});
await check('a login outlives a reload while the server cannot renew it', async tab => {
  const page = await tab('sql');
  await logIn(page, 'root');
  await page.route('**/auth/refresh', route => route.fulfill({status: 503}));
  await page.reload();
  await page.getByLabel('User').waitFor();
  await page.unroute('**/auth/refresh');
  await page.getByRole('navigation', {name: 'Views'}).waitFor();
});
await check('a logout of the library reaches the other tabs that share the login', async tab => {
  const open = async login => {
    const page = await tab('');
    await page.evaluate(async password => {
      window.db = (await import('/kalam.js')).connect({});
      await (password ? db.login('root', password) : db.token());
    }, login);
    return page;
  };
  const [first, second] = [await open(password), await open()];
  if (await second.evaluate(async () => (await db.sql("CREATE TABLE tabs (id INT PRIMARY KEY); INSERT INTO tabs VALUES (7); SELECT id FROM tabs"))[0]?.id) !== 7) {
    throw new Error('the rows of the last statement are missing');
  }
  if (await second.evaluate(async () => (await db.sql('SELECT 1; USE default')).namespace) !== 'default') throw new Error('the namespace is missing');
  const own = await open(password);
  await first.evaluate(() => db.logout());
  await second.waitForFunction(() => db.user === null);
  if (await own.evaluate(async () => (await db.sql('SELECT 1 AS one')).length && db.user?.id) !== 'root') throw new Error('a login of its own has ended');
});
await check('rows come by SQL while no WebSocket opens', async tab => {
  await root.sql("CREATE TABLE polled (id TEXT PRIMARY KEY); INSERT INTO polled VALUES ('by sql')");
  const proxy = await proxyTo(url, data => !data.includes('GET /v1/ws') || proxy.connections.forEach(end => end()));
  const page = await tab('tables/default/polled', proxy.url);
  await logIn(page, 'root');
  await page.getByRole('row', {name: /by sql/}).waitFor();
  await page.getByText('1 rows', {exact: true}).waitFor();
});
await check('a dialog stays until its save has ended', async tab => {
  const page = await withTable(tab, 'slow');
  const refuse = await hold(page, 'UPDATE');
  await page.getByLabel('n (Int)').fill('1');
  await button(page, 'Save').click();
  await page.keyboard.press('Escape');
  refuse();
  await page.getByRole('dialog').getByText('HTTP 503').waitFor();
});
await check('a change of a column that was renamed meanwhile is refused', async tab => {
  const page = await withTable(tab, 'renamed');
  await page.getByLabel('v (Text)').fill('second');
  await page.getByLabel('n (Int)').fill('1');
  await root.sql('ALTER TABLE renamed RENAME COLUMN v TO other');
  await page.locator('th', {hasText: 'other'}).waitFor({state: 'attached'});
  await button(page, 'Save').click();
  await page.getByRole('dialog').getByRole('alert').waitFor();
});
await check('a pasted text keeps its lines', async tab => {
  const page = await withTable(tab, 'pasted');
  await page.getByLabel('v (Text)').evaluate(input => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text', 'one\ntwo');
    input.select();
    input.dispatchEvent(new ClipboardEvent('paste', {clipboardData}));
  });
  await page.keyboard.type('!');
  await button(page, 'Save').click();
  await page.getByRole('dialog').waitFor({state: 'detached'});
  if ((await root.sql('SELECT v FROM pasted'))[0].v !== 'one\ntwo!') throw new Error('it has lost them');
});
await check('the outcome of a statement outlives a look at another view', async tab => {
  const page = await tab('sql');
  await logIn(page, 'root');
  const refuse = await hold(page, 'SELECT 42');
  await run(page, 'SELECT 42');
  await page.getByRole('link', {name: 'Tables', exact: true}).click();
  refuse();
  await page.getByRole('link', {name: 'SQL', exact: true}).click();
  await page.getByText('HTTP 503').waitFor();
});
await check('a view that cannot be loaded says so', async tab => {
  const page = await tab('tables');
  await logIn(page, 'root');
  await page.route('**/ui/**/*.js', route => route.abort());
  await page.getByRole('link', {name: 'SQL', exact: true}).click();
  await page.getByRole('alert').getByText('Reload the page').waitFor();
});
await check('a query that ends in a comment can be followed', async tab => {
  await root.sql("CREATE TABLE noted (id TEXT PRIMARY KEY); INSERT INTO noted VALUES ('a -- b')");
  const page = await tab('sql');
  await logIn(page, 'root');
  await page.locator('.cm-content').fill("SELECT * FROM default.noted WHERE id = 'a -- b'; -- note");
  await button(page, 'Follow').click();
  await page.getByRole('row', {name: /a -- b/}).waitFor();
});
await check('a table of the default namespace can be followed by its name alone', async tab => {
  await root.sql("CREATE TABLE plain (id TEXT PRIMARY KEY); INSERT INTO plain VALUES ('found')");
  const page = await tab('sql');
  await logIn(page, 'root');
  await page.locator('.cm-content').fill('SELECT * FROM plain');
  await button(page, 'Follow').click();
  await page.getByRole('row', {name: /found/}).waitFor();
});
await finish();
