// Changes and deletes rows of the tables pairs, blobs and instants in the row editor. Prints one line of JSON: what went wrong.
//   node editor.mjs URL ROOT_PASSWORD
import {createRequire} from 'node:module';

const require = createRequire(process.env.PACKAGES + '/');
const {chromium} = require('playwright-core');
const [url, password] = process.argv.slice(2);
const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox']});
const problems = [];
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(15000);
  page.on('pageerror', error => problems.push(error.message));
  page.on('dialog', question => question.accept());
  await page.goto(`${url}/ui/tables/default/pairs`);
  await page.getByLabel('User').fill('root');
  await page.getByLabel('Password').fill(password);
  await page.getByRole('button', {name: 'Log in'}).click();
  const dialog = page.getByRole('dialog');
  const open = text => page.getByRole('row', {name: text}).getByRole('button', {name: 'Open'}).click();
  const finish = async name => {
    await dialog.getByRole('button', {name, exact: true}).click();
    await dialog.waitFor({state: 'detached'});
  };
  for (const row of [/mixed/, /lone/]) {
    await open(row);
    const field = dialog.getByLabel('v (Text)');
    await field.fill(`${await field.inputValue()}!`);
    await finish('Save');
  }
  await open(/first/);
  await dialog.getByLabel('v (Text)').fill('two\u00e9');
  await finish('Save');
  await open(/second/);
  await finish('Delete');

  await page.getByRole('link', {name: 'blobs', exact: true}).click();
  await open(/x00ff/);
  await dialog.getByLabel('ok (Boolean)').fill('perhaps');
  await dialog.getByRole('button', {name: 'Save'}).click();
  await dialog.getByRole('alert').waitFor();
  await dialog.getByLabel('ok (Boolean)').fill('TRUE');
  await dialog.getByLabel('b (Bytes)').fill('\\x00fe');
  await dialog.getByRole('button', {name: 'Set note to NULL'}).click();
  await finish('Save');

  await page.getByRole('link', {name: 'instants', exact: true}).click();
  await open(/exact/);
  await dialog.getByLabel('v (Text)').fill('found');
  await finish('Save');
} catch (error) {
  problems.push(error.message.split('\n').slice(0, 6).join(' '));
}
await browser.close();
console.log(JSON.stringify(problems));
