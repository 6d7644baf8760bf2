// Opens every view of the page as an administrator and as an ordinary user, light and dark, with a server full of hostile text.
// Prints one line of JSON: what axe-core found, what the console said, and what ran that must not.
//   node walk.mjs URL ROOT_PASSWORD [DIRECTORY]     DIRECTORY: for pictures
import {createRequire} from 'node:module';

const require = createRequire(process.env.PACKAGES + '/');
const {chromium} = require('playwright-core');
const axe = require.resolve('axe-core/axe.min.js');
const [url, password, pictures] = process.argv.slice(2);

const problems = [];
let refusal = false;  // the server is about to refuse something, which browsers log
const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox']});

async function look(page, where) {
  // The debugger may evaluate a script in a page with this policy. To preload styles axe would write into the page.
  const {violations} = await page.evaluate(`${require('fs').readFileSync(axe, 'utf8')}; axe.run(document, {preload: false})`);
  for (const {id, help, nodes} of violations) problems.push(`${where}: ${id}: ${help}: ${nodes[0].html.slice(0, 200)}`);
  if (await page.evaluate('window.hacked')) problems.push(`${where}: text of a user ran as a script`);
  if (pictures) await page.screenshot({path: `${pictures}/${where.replaceAll(/[^\w]+/g, '-')}.png`, fullPage: true});
}

async function walk(user, secret, scheme, size, views) {
  const context = await browser.newContext({colorScheme: scheme, viewport: size});
  const page = await context.newPage();
  const name = `${user} ${scheme} ${size.width}`;
  page.setDefaultTimeout(15000);
  page.on('console', message => { if (message.type() === 'error' && !refusal) problems.push(`${name}: console: ${message.text().slice(0, 200)} at ${page.url()} ${message.location().url}:${message.location().lineNumber}`); });
  page.on('pageerror', error => problems.push(`${name}: ${error.message}`));
  await page.goto(url);
  await page.getByLabel('User').waitFor();
  await look(page, `${name} login`);
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill(secret);
  await page.getByRole('button', {name: 'Log in'}).click();
  for (const [view, shows] of views) {
    await page.getByRole('navigation', {name: 'Views'}).getByRole('link', {name: view, exact: true}).click();
    await page.getByText(shows, {exact: false}).first().waitFor();
    await look(page, `${name} ${view}`);
  }
  return {context, page, name};
}

const desk = {width: 1280, height: 900}, phone = {width: 390, height: 800};
const views = [['Tables', 'Choose a table'], ['SQL', 'Run'], ['Overview', 'Up for'], ['Activity', 'Sessions'], ['Users', 'Create'], ['Topics', 'app.changes'], ['Storage', 'local'], ['Cluster', 'leader'], ['Logs', 'Audit']];
try {
  for (const [scheme, size] of [['light', desk], ['dark', phone]]) {
    const {context, page, name} = await walk('root', password, scheme, size, views);
    // A table whose rows change while it is open, and one of them by hand.
    await page.getByRole('link', {name: 'Tables', exact: true}).click();
    await page.getByRole('link', {name: 'notes', exact: true}).click();
    await page.getByRole('cell', {name: 'first', exact: true}).waitFor();
    await look(page, `${name} table`);
    await page.getByRole('button', {name: 'New row'}).click();
    await page.getByLabel(/^id/).fill(String(size.width));
    await page.getByLabel(/^body/).fill(`written on ${size.width}`);
    await look(page, `${name} dialog`);
    await page.getByRole('button', {name: 'Save'}).click();
    await page.getByRole('cell', {name: `written on ${size.width}`}).waitFor();
    await page.getByLabel('WHERE').fill("body LIKE 'written%'");
    await page.getByRole('button', {name: 'Filter'}).click();
    await page.getByRole('cell', {name: 'first', exact: true}).waitFor({state: 'detached'});
    // The rows that somebody else has.
    await page.getByRole('link', {name: 'Tables', exact: true}).click();
    await page.getByRole('link', {name: 'diary', exact: true}).click();
    await page.getByLabel('Rows of the user').fill('ann');
    await page.getByRole('button', {name: 'Show', exact: true}).click();
    await page.getByRole('cell', {name: 'dear diary'}).waitFor();
    await look(page, `${name} rows of a user`);
    // What a message holds.
    await page.getByRole('link', {name: 'Topics', exact: true}).click();
    await page.getByRole('button', {name: 'Messages'}).first().click();
    await page.getByRole('row', {name: /<script>/}).getByRole('button', {name: 'Open'}).first().waitFor();
    await look(page, `${name} messages`);
    await page.getByRole('row', {name: /<script>/}).getByRole('button', {name: 'Open'}).first().click();
    await page.getByRole('dialog').getByText('"_table": "app.notes"').waitFor();
    await look(page, `${name} message`);
    await page.getByRole('button', {name: 'Close'}).click();
    // The editor runs what is written.
    await page.getByRole('link', {name: 'SQL', exact: true}).click();
    await page.getByLabel('SQL', {exact: true}).click();
    await page.keyboard.press('Control+A');
    // Enter is a new line, whatever the list of words offers.
    await page.keyboard.type('SELECT 40 + 2 AS answ');
    await page.waitForTimeout(300);
    await page.keyboard.press('Enter');
    await page.keyboard.type('WHERE tru');
    await page.locator('.cm-tooltip-autocomplete li[aria-selected]').waitFor();
    await look(page, `${name} offered words`);
    await page.keyboard.press('Enter');
    await page.keyboard.press('Backspace');
    await page.keyboard.type('e');
    await page.keyboard.press('Control+Enter');
    await page.getByRole('cell', {name: '42'}).waitFor();
    await look(page, `${name} result`);
    // A login outlives the page, and ends with a click.
    await page.reload();
    await page.getByRole('button', {name: 'Log out'}).click();
    await page.getByLabel('User').waitFor();
    await context.close();
  }
  const {page} = await walk('ann', 'pw-of-ann-12', 'light', desk, views.slice(0, 2));
  if (await page.getByRole('link', {name: 'Users'}).count()) problems.push('an ordinary user is offered the accounts');
  await page.getByRole('button', {name: 'Password'}).click();
  refusal = true;
  await page.getByLabel('Old password').fill('wrong');
  await page.getByLabel('New password').fill('another-pw-of-ann');
  await page.getByRole('button', {name: 'Change'}).click();
  await page.getByRole('alert').waitFor();
  refusal = false;
  await look(page, 'password');
  await page.getByLabel('Old password').fill('pw-of-ann-12');
  await page.getByRole('button', {name: 'Change'}).click();
  await page.getByLabel('Old password').waitFor({state: 'detached'});
  await page.getByRole('button', {name: 'Log out'}).click();
  await page.getByLabel('User').fill('ann');
  await page.getByLabel('Password').fill('another-pw-of-ann');
  await page.getByRole('button', {name: 'Log in'}).click();
  await page.getByRole('navigation', {name: 'Views'}).waitFor();
} catch (error) {
  problems.push(error.message.split('\n').slice(0, 6).join(' '));
}
await browser.close();
console.log(JSON.stringify(problems));
