// Runs checks of the page in a browser. A script that uses it takes the arguments URL and ROOT_PASSWORD.
import {createRequire} from 'node:module';

const require = createRequire(process.env.PACKAGES + '/');
const {chromium} = require('playwright-core');
export const [url, password] = process.argv.slice(2);
const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox']});
const problems = [];
export const button = (page, name) => page.getByRole('button', {name, exact: true});
export const logIn = async (page, user) => {
  await page.getByLabel('User').fill(user);
  await page.getByLabel('Password').fill(password);
  await button(page, 'Log in').click();
  await page.getByRole('navigation', {name: 'Views'}).waitFor();
};
/** Runs `steps` in a browser of its own. They get a function that opens a tab at the login form. */
export const check = async (what, steps) => {
  const context = await browser.newContext();
  context.setDefaultTimeout(15000);
  await steps(async (path, base = url) => {
    const page = await context.newPage();
    page.on('pageerror', error => problems.push(error.message));
    await page.goto(`${base}/ui/${path}`);
    await page.getByLabel('User').waitFor();
    return page;
  }).catch(error => problems.push(`${what}: ${error.message.split('\n').slice(0, 3).join(' ')}`));
  await context.close();
};

/** Prints one line of JSON: what went wrong. */
export async function finish() {
  await browser.close();
  console.log(JSON.stringify(problems));
  process.exit();
}
