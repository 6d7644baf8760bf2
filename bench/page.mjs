// The browser of page.py: prints the milliseconds to the first view of each address, as JSON.
import {createRequire} from 'node:module';

const {chromium} = createRequire(process.env.PACKAGES + '/')('playwright-core');
const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox']});
const page = await browser.newPage();
await page.addInitScript(() => {
  window.firstView = new Promise(done => new MutationObserver(() => {
    if (document.querySelector('input[type=password]')) requestAnimationFrame(() => done(performance.now()));
  }).observe(document, {childList: true, subtree: true}));
});
const times = [];
for (const url of process.argv.slice(2)) {
  await page.goto(url, {waitUntil: 'networkidle'});
  times.push(await page.evaluate(() => window.firstView));
}
console.log(JSON.stringify(times));
await browser.close();
