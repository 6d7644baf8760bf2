// Looks at the files of the table app.t, some of which hold scripts, and uploads a picture. Prints one line of JSON: what went wrong.
//   node files.mjs URL ROOT_PASSWORD
import {readFileSync} from 'node:fs';
import {createRequire} from 'node:module';

const require = createRequire(process.env.PACKAGES + '/');
const {chromium} = require('playwright-core');
const [url, password] = process.argv.slice(2);
const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox']});
const problems = [];
try {
  // Without the page's policy, which would hide that a file runs.
  const context = await browser.newContext({bypassCSP: true});
  for (const page of [await browser.newPage(), await context.newPage()]) {
    page.setDefaultTimeout(15000);
    await page.bringToFront();
    page.on('pageerror', error => problems.push(error.message));
    await page.goto(`${url}/ui/tables/app/t`);
    await page.getByLabel('User').fill('root');
    await page.getByLabel('Password').fill(password);
    await page.getByRole('button', {name: 'Log in'}).click();
    const dialog = page.getByRole('dialog');
    const open = name => page.getByRole('button', {name}).click();
    const close = () => dialog.getByRole('button', {name: 'Close'}).click();
    const drawn = async () => dialog.locator('img').evaluate(image => image.decode());
    if (page.context() === context) {
      // "Open image in new tab"
      for (const name of ['drawing.svg', 'false.png']) {
        await open(name);
        const tab = await context.newPage();
        await tab.goto(await dialog.locator('img').getAttribute('src')).catch(() => {});  // a download is no page
        await tab.close();
        await close();
      }
      await open('false.pdf');
      await dialog.locator('iframe').waitFor();
      await close();
    } else {
      await page.getByRole('button', {name: 'New row'}).click();
      await page.getByLabel('id (Int)').fill('5');
      const picture = await page.screenshot({clip: {x: 0, y: 0, width: 40, height: 40}});
      await page.getByLabel('Upload to f').setInputFiles({name: 'shot.png', mimeType: 'image/png', buffer: picture});
      await page.getByRole('button', {name: 'Save'}).click();
      await page.getByRole('button', {name: 'shot.png'}).locator('img').waitFor();
      await open('shot.png');
      await drawn();
      const [saved] = await Promise.all([page.waitForEvent('download'), dialog.getByRole('button', {name: 'Download'}).click()]);
      if (!readFileSync(await saved.path()).equals(picture)) problems.push('the download is not the upload');
      await close();
      await open('drawing.svg');
      await drawn();
      await close();
    }
    await open('page.html');
    await dialog.getByText('<script>').waitFor();
    if (await page.evaluate('localStorage.hacked')) problems.push('a file ran as a script');
  }
} catch (error) {
  problems.push(error.message.split('\n').slice(0, 6).join(' '));
}
await browser.close();
console.log(JSON.stringify(problems));
