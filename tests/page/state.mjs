// What the page keeps and forgets when its user or its view changes. Prints one line of JSON: what went wrong.
//   node state.mjs URL ROOT_PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';
import {button, check, finish, logIn, password, url} from './checks.mjs';

await check('a tab that becomes another user closes its dialog', async tab => {
  const [first, second] = [await tab('tables/default/notes'), await tab('tables')];
  await logIn(first, 'ann');
  await logIn(second, 'bob');
  await first.getByRole('row', {name: /of ann/}).getByRole('button', {name: 'Open'}).click();
  await first.evaluate(() => {
    const {now} = Date;
    Date.now = () => now() + 48 * 3600e3;  // the token has expired
    addEventListener('click', () => setTimeout(() => { Date.now = now; }), {once: true});
  });
  await first.getByRole('dialog').getByLabel('v (Text)').fill('secret');
  await button(first, 'Save').click();
  await first.locator('.who').getByText('bob').waitFor();
  await first.getByRole('dialog').waitFor({state: 'detached'});
});
await check('USE outlives a look at another view', async tab => {
  const page = await tab('sql');
  await logIn(page, 'root');
  const run = async (text, answer) => {
    await page.locator('.cm-content').fill(text);
    await page.getByRole('button', {name: 'Run'}).click();
    await page.getByText(answer).waitFor();
  };
  await run('USE staging', /Namespace switched/);
  for (const name of ['Tables', 'SQL']) await page.getByRole('link', {name, exact: true}).click();
  await run('DELETE FROM t WHERE id = 1', /Deleted 1/);
});
await check('a rounded key deletes nothing', async tab => {
  const page = await tab('tables/default/far');
  await logIn(page, 'root');
  await button(page, 'Open').first().click();
  await page.getByRole('dialog').waitFor();
  if (await button(page, 'Delete').count() !== 0) throw new Error('it offers Delete');
});
await check('a cell that lies about its size downloads no more than a thumbnail', async tab => {
  const page = await tab('tables/default/lies');
  const answer = page.waitForResponse(/\/v1\/files\//);
  await logIn(page, 'root');
  if ((await answer).status() !== 206) throw new Error('it has downloaded the whole file');
});
await check('a malformed link leaves the list of tables', async tab => {
  const page = await tab('tables/default/%E0');
  await logIn(page, 'root');
  await page.getByRole('navigation', {name: 'Tables'}).getByRole('link', {name: 'notes'}).waitFor();
});
await check('a sort ends with its column', async tab => {
  const page = await tab('tables/default/sorted');
  await logIn(page, 'root');
  await page.getByRole('columnheader', {name: 'gone'}).getByRole('button').click();
  await connect({url, user: 'root', password}).sql("ALTER TABLE sorted DROP COLUMN gone; INSERT INTO sorted VALUES ('afterwards')");
  await page.getByRole('row', {name: /afterwards/}).waitFor();
});
await check('a new password keeps its user inside', async tab => {
  const page = await tab('tables/default/notes');
  await logIn(page, 'ann');
  await page.getByRole('row', {name: /of ann/}).waitFor();
  // The new login waits until the closed socket has found the old one ended.
  const ended = page.waitForResponse(response => response.url().endsWith('/auth/refresh') && response.status() === 401);
  await page.route('**/auth/login', route => ended.then(() => route.continue()));
  const entered = page.waitForResponse('**/auth/login');
  await button(page, 'Password').click();
  await page.getByLabel('Old password').fill(password);
  await page.getByLabel('New password').fill(`${password}-new`);
  await button(page, 'Change').click();
  await entered;
  await page.getByRole('dialog').waitFor({state: 'detached'});
  await page.getByRole('row', {name: /of ann/}).waitFor();
});
await finish();
