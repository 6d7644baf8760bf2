// Follows queries over connections that break all the time, while rows change, and compares what is shown at the end with what
// the table has. Prints one line of JSON. Before that, a line "restart" asks for a restart of the server, and waits for a line.
//   node follow.mjs URL ROOT_PASSWORD BREAKS [chromium]
// With the last word the queries are followed in a browser; PACKAGES has playwright-core then.
import {once} from 'node:events';
import {createRequire} from 'node:module';
import {connect} from '../../sdk/javascript/kalam.js';
import {proxyTo} from './proxy.mjs';

const [url, password, breaks, place] = process.argv.slice(2);
const root = connect({url, user: 'root', password});
let seed = Number(process.env.SEED ?? Date.now() % 1e6);
const start = seed;
const random = most => {  // mulberry32
  seed = (seed + 0x6d2b79f5) | 0;
  let t = Math.imul(seed ^ (seed >>> 15), 1 | seed);
  t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
  return ((t ^ (t >>> 14)) >>> 0) % most;
};
const pause = ms => new Promise(done => setTimeout(done, ms));

// Connections are cut in either direction's middle.
const {url: through, connections} = await proxyTo(url);

const queries = [
  {text: 'SELECT * FROM js.items', options: {}, order: 'id'},
  {text: 'SELECT id, n FROM js.items WHERE n > $1', options: {args: [50], orderBy: 'n'}, order: 'n, id'},
  {text: 'SELECT id, n, body FROM js.items', options: {orderBy: 'n', last: 20}, order: 'n DESC, id DESC LIMIT 20', reverse: true},
  {text: "SELECT * FROM js.items WHERE body LIKE '%a%';", options: {orderBy: 'n', first: 7}, order: 'n, id LIMIT 7'},
  {text: 'SELECT * FROM js.big', options: {last: 5}, order: '_seq DESC LIMIT 5', reverse: true}
];

// Runs here or in a page, and leaves what the queries show in globalThis.seen.
async function follow({library, url, queries}) {
  const {connect} = await import(library);
  const db = connect({url, user: 'reader', password: 'pw-of-the-reader', onStatus() {}});
  const seen = globalThis.seen = {calls: 0, problems: [], rows: []};
  const patched = queries.map(() => new Map());  // by `changes` alone
  queries.forEach(({text, options}, i) => db.live(text, (rows, changes) => {
    ++seen.calls;
    seen.rows[i] = rows;
    if (new Set(rows.map(row => row.id)).size !== rows.length) seen.problems.push(`a row is shown twice in ${text}`);
    for (const {type, row} of changes) {
      if (patched[i].has(row.id) === (type === 'insert')) seen.problems.push(`a wrong ${type} in ${text}`);
      if (type === 'delete') patched[i].delete(row.id);
      else patched[i].set(row.id, JSON.stringify(row));
    }
    if (patched[i].size !== rows.length || rows.some(row => patched[i].get(row.id) !== JSON.stringify(row))) seen.problems.push(`the changes miss rows in ${text}`);
  }, {...options, onError: error => seen.problems.push(`${text}: ${error.message}`)}));
}

let look = read => read();
if (place === 'chromium') {
  const {chromium} = createRequire(process.env.PACKAGES + '/')('playwright-core');
  const browser = await chromium.launch({executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox']});
  const page = await browser.newPage();
  await page.goto(`${through}/kalam.js`);  // any page of the server
  await page.evaluate(follow, {library: '/kalam.js', url: through, queries});
  look = read => page.evaluate(read);
} else {
  await follow({library: '../../sdk/javascript/kalam.js', url: through, queries});
}

let id = Number((await root.sql('SELECT COALESCE(MAX(id), 0) AS id FROM js.items'))[0].id), writing = true;
const unlessAway = error => { if (error.code !== 'UNREACHABLE' && error.status !== 503) throw error; };
const write = async () => {
  while (writing) {
    const n = random(100), old = random(Math.max(1, id));
    const body = ['a', 'b', "it's", 'ä'][random(4)];
    const [text, args] = [
      ['INSERT INTO js.items VALUES ($1, $2, $3)', [++id, n, body]], ['UPDATE js.items SET n = $1 WHERE id = $2', [n, old]],
      ['DELETE FROM js.items WHERE id = $1', [old]], ['INSERT INTO js.big (body) VALUES ($1)', [body]]
    ][random(4)];
    await root.sql(text, args).catch(unlessAway);
    await pause(random(4));
  }
};
const writer = write();
for (let i = 0; i < Number(breaks); ++i) {
  await pause(random(400));
  for (const end of [...connections]) if (random(3)) end();
  if (i % 10 === 9) await root.sql("ALTER USER 'reader' LOGOUT");  // its tokens are worth nothing any more
  if (i % 20 === 13) {
    console.log('restart');
    await once(process.stdin, 'data');
  }
}
writing = false;
await writer;

const expected = async ({text, options, order, reverse}) => {
  const names = text.match(/^SELECT (.*?) FROM/)[1] === '*' ? '*' : text.match(/^SELECT (.*?) FROM/)[1];
  const rows = await root.sql(`SELECT ${names} ${text.replace(/^SELECT .*? FROM/, 'FROM').replace(/;$/, '')} ORDER BY ${order}`, options.args);
  const plain = rows.map(({_deleted, ...row}) => row);
  return JSON.stringify(reverse ? plain.reverse() : plain);
};
const deadline = Date.now() + 60000;
const wrong = [];
for (const [i, query] of queries.entries()) {
  const wanted = await expected(query);
  const shown = async () => JSON.stringify((await look(() => globalThis.seen.rows))[i]);
  while (await shown() !== wanted && Date.now() < deadline) await pause(20);
  if (await shown() !== wanted) wrong.push(`${query.text} ${JSON.stringify(query.options)} shows ${(await shown())?.slice(0, 300)}, not ${wanted.slice(0, 300)}`);
}
const {calls, problems: told} = await look(() => globalThis.seen);
const problems = [...told, ...wrong];
console.log(JSON.stringify({seed: start, place: place ?? 'node', calls, written: id, problems}));
process.exit(problems.length ? 1 : 0);
