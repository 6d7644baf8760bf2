// The examples, as two people use them. Prints one line of JSON: what went wrong.
//   node examples.mjs notes|chat|shared-list|dashboard|agent PAGE_URL
import {createRequire} from 'node:module';

const require = createRequire(process.env.PACKAGES + '/');
const {chromium} = require('playwright-core');
const [example, url] = process.argv.slice(2);
const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox']});
const problems = [];

async function open(user, button) {
  const page = await (await browser.newContext()).newPage();
  page.setDefaultTimeout(15000);
  page.on('pageerror', error => problems.push(error.message));
  await page.goto(url);
  await page.getByLabel('Name').fill(user);
  await page.getByLabel('Password').fill(`the password of ${user}`);
  await page.getByRole('button', {name: button}).click();
  return page;
}

async function write(page, label, text, button) {
  await page.getByLabel(label).fill(text);
  await page.getByRole('button', {name: button}).click();
}

const uses = {
  async notes() {
    const one = await open('ann', 'I am new');
    await one.getByLabel('New note').waitFor();
    const other = await open('ann', 'Log in'), ben = await open('ben', 'I am new');
    await other.getByLabel('New note').waitFor();
    await ben.getByLabel('New note').waitFor();
    await write(one, 'New note', '<b>buy milk</b>', 'Add');
    await other.getByText('<b>buy milk</b>').click();
    await one.locator('li.done').waitFor();
    if (await ben.locator('li').count()) problems.push("ben sees ann's notes");
  },
  async chat() {
    const enter = async (user, room) => {
      const page = await open(user, 'I am new');
      await write(page, 'Room', room, 'Enter');
      await page.getByLabel('Message').waitFor();
      return page;
    };
    const ann = await enter('ann', "Ann's"), ben = await enter('ben', "Ann's"), cid = await enter('cid', 'another');
    await write(ann, 'Message', "it's <b>me</b>", 'Send');
    await ben.getByText("ann: it's <b>me</b>").waitFor();
    await write(ben, 'Message', 'hello ann', 'Send');
    await ann.getByText('ben: hello ann').waitFor();
    await write(cid, 'Message', 'anybody here?', 'Send');
    await cid.getByText('cid: anybody here?').waitFor();
    if (await cid.locator('li').count() !== 1) problems.push('cid sees another room');
  },
  async 'shared-list'() {
    const ann = await open('ann', 'I am new');
    await write(ann, 'New item', 'milk', 'Add');
    await ann.getByText('milk').waitFor();
    await ann.getByLabel('New item').evaluate(input => { input.value = 'te\0a'; input.form.requestSubmit(); input.form.requestSubmit(); });
    await ann.getByText('tea').waitFor();
    const ben = await open('ben', 'I am new');
    await ben.getByText('milk').waitFor();
    await ben.reload();  // he stays logged in
    await ben.getByText('milk').click();
    await ann.locator('li.done', {hasText: 'milk'}).waitFor();
    await write(ben, 'New item', 'bread', 'Add');
    await ann.getByText('bread').waitFor();
    if (await ann.locator('li').count() !== 3) problems.push('an item was added twice');
  },
  async dashboard() {
    const ann = await open('ann', 'I am new');
    const points = () => ann.locator('polyline').first().evaluate(line => (line.getAttribute('points') ?? '').split(' ').length);
    await ann.locator('#busy', {hasText: '%'}).waitFor();
    const before = await points();
    await ann.waitForFunction(n => document.querySelector('polyline').getAttribute('points').split(' ').length > n, before);
  },
  async agent() {
    const ann = await open('ann', 'I am new');
    await write(ann, 'Question', 'how are you?', 'Ask');
    await ann.locator('li.assistant:not(.growing)', {hasText: 'You said: how are you?'}).waitFor();
    const ben = await open('ben', 'I am new');
    await ben.getByLabel('Question').waitFor();
    if (await ben.locator('li').count()) problems.push("ben sees ann's conversation");
  }
};
try {
  await uses[example]();
} catch (error) {
  problems.push(error.message.split('\n').slice(0, 6).join(' '));
}
await browser.close();
console.log(JSON.stringify(problems));
