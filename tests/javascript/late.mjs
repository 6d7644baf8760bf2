// Answers that come late: of a refresh after a login, of a login after a logout, and of the reading of a window after changes.
// Prints what is true afterwards as JSON.
//   node late.mjs URL ROOT_PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';

const [url, password] = process.argv.slice(2);
const plain = globalThis.fetch;
/** The answer to the next request that `matches` waits until `meanwhile` has run. */
function delay(matches, meanwhile) {
  globalThis.fetch = async (address, request) => {
    if (!matches(`${address} ${request?.body}`)) return plain(address, request);
    globalThis.fetch = plain;
    const response = await plain(address, request);
    await meanwhile();
    return response;
  };
}
const found = {};
const db = connect({url});

await db.login('root', password);
delay(text => text.includes('/auth/refresh'), () => db.login('reader', 'pw-of-the-reader'));
await db.token(true).catch(() => {});
found.afterRefresh = db.user.id;
delay(text => text.includes('/auth/login'), () => db.login('reader', 'pw-of-the-reader'));
await db.login('root', password).catch(() => {});
found.user = (await db.sql('SELECT CURRENT_USER AS id'))[0].id;

delay(text => text.includes('/auth/login'), () => db.logout());
await db.login('root', password).catch(() => {});
found.afterLogout = db.user;

const given = connect({url, user: 'reader', password: 'pw-of-the-reader'});
await given.sql('SELECT 1');
await given.logout();
found.givenAfterLogout = await given.sql('SELECT 1').catch(error => error.message);

await db.login('root', password);
found.sameNames = (await db.sql('SELECT 1::int AS a, 2::int AS a, 3::int AS a_2'))[0];
const rowsOf = (text, options, enough) => new Promise(done => db.live(text, rows => enough(rows) && done(rows), options));
delay(text => text.includes('ORDER BY'), async () => {
  await db.sql('DELETE FROM js.late WHERE id = 5; UPDATE js.late SET last_seq_id = 7 WHERE id = 1');
  await rowsOf('SELECT id FROM js.late', {}, rows => rows.length === 4);  // the window has heard of both by then
});
let shown;
await Promise.race([rowsOf('SELECT * FROM js.late', {last: 2, orderBy: 'id'}, rows => `${shown = rows.map(({id}) => id)}` === '3,4'),
                    new Promise(done => setTimeout(done, 15000))]);
found.window = shown;
found.cell = (await rowsOf('SELECT * FROM js.late WHERE id = 1', {}, () => true))[0].last_seq_id;

const lent = connect({url, token: await db.token()});
await lent.login('reader', 'pw-of-the-reader');
found.afterLentToken = (await lent.sql('SELECT CURRENT_USER AS id'))[0].id;

await db.sql("CREATE USER TABLE js.pairs (a INT, b INT, v TEXT, PRIMARY KEY (a, b)); INSERT INTO js.pairs VALUES (1, 1, 'old'), (1, 2, 'gone')");
let changed;
found.pairs = await rowsOf('SELECT v FROM js.pairs', {}, rows => {
  changed ??= db.sql("DELETE FROM js.pairs WHERE b = 2; UPDATE js.pairs SET v = 'new' WHERE b = 1");
  return rows.some(({v}) => v === 'new');
});

// What one user began does not end as the next user's.
const shared = connect({url});
const asRoot = () => shared.login('root', password), asReader = () => shared.login('reader', 'pw-of-the-reader');
await asRoot();
delay(text => text.includes('ORDER BY'), asReader);
found.windowOfNext = await new Promise(done => shared.live('SELECT * FROM js.pairs', done, {last: 5, orderBy: 'a'}));
shared.close();
await db.sql('ALTER USER reader LOGOUT');
delay(text => text.includes('repeated'), asRoot);
found.repeated = await shared.sql('SELECT CURRENT_USER AS repeated').catch(error => error.message);
const slow = connect({url, token: () => slow.login('reader', 'pw-of-the-reader').then(() => db.token())});
await slow.sql('SELECT 1').catch(() => {});
found.afterCallback = (await slow.sql('SELECT CURRENT_USER AS id'))[0].id;

// The socket has brought an insert, and not yet its delete, when the window is read.
db.close();
let deaf = false;
globalThis.WebSocket = class extends WebSocket {
  constructor(...args) {
    super(...args);
    this.addEventListener('message', event => deaf && event.stopImmediatePropagation());
  }
};
globalThis.fetch = async (address, request) => {
  if (!request?.body?.includes('ORDER BY')) return plain(address, request);
  globalThis.fetch = plain;
  await db.sql('INSERT INTO js.late (id) VALUES (9)');
  await rowsOf('SELECT id FROM js.late', {}, rows => rows.some(({id}) => id === 9));
  deaf = true;
  await db.sql('DELETE FROM js.late WHERE id = 9; INSERT INTO js.late (id) VALUES (6)');
  return plain(address, request);
};
found.afterInsert = (await rowsOf('SELECT * FROM js.late', {last: 2, orderBy: 'id'}, () => true)).map(({id}) => id);

// Shortly before the token expires, the server is too busy for a refresh.
const early = connect({url});
await early.login('root', password);
const {exp} = JSON.parse(Buffer.from((await early.token()).split('.')[1], 'base64url'));
Date.now = () => exp * 1000 - 30000;
globalThis.fetch = (address, request) => address.includes('/auth/') ? new Response('{}', {status: 429}) : plain(address, request);
[{n: found.withOldToken}] = await early.sql('SELECT 1::int AS n');
console.log(JSON.stringify(found));
process.exit();
