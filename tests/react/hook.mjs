// Renders useLive while users and arguments change. Prints as JSON what was rendered for each of them, without repeats.
//   node hook.mjs URL ROOT_PASSWORD
import {copyFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {connect} from '../../sdk/javascript/kalam.js';

const require = createRequire(process.env.PACKAGES + '/');
const {createElement} = require('react'), {create} = require('react-test-renderer');
// It has to find the package `react` beside itself.
copyFileSync(new URL('../../sdk/javascript/react.js', import.meta.url), `${process.env.PACKAGES}/hook.mjs`);
const {useLive} = await import(`${process.env.PACKAGES}/hook.mjs`);

const [url, password] = process.argv.slice(2);
const db = connect({url}), rendered = new Set();
let wanted = [];
const shows = text => new Promise(done => rendered.has(text) ? done() : wanted = [text, done]);
function Notes({room}) {
  const [rows, error] = useLive(db, 'SELECT * FROM js.diary WHERE room = $1', {args: [room]});
  const text = `${db.user?.id} in ${room}: ${error?.message ?? rows?.map(({body}) => body)}`;
  if (rows || error) rendered.add(text);
  if (text === wanted[0]) wanted[1]();
  return null;
}

const page = create(createElement(Notes, {room: 'den'}));
await shows('undefined in den: Not logged in');
await db.login('root', password);
await shows('root in den: of root');
page.update(createElement(Notes, {room: 'hall'}));
await shows('root in hall: ');
page.update(createElement(Notes, {room: 'den'}));
await db.logout();
await db.login('reader', 'pw-of-the-reader');
await shows('reader in den: of the reader');
console.log(JSON.stringify([...rendered]));
process.exit();
