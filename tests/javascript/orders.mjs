// Live rows beside those of ORDER BY, for values that JavaScript would order differently. Prints the differences as JSON.
//   node orders.mjs URL
import {connect} from '../../sdk/javascript/kalam.js';

const db = connect({url: process.argv[2], user: 'reader', password: 'pw-of-the-reader'});
const add = (id, ...cells) => db.sql('INSERT INTO js.odd VALUES ($1, $2, $3)', [id, ...cells]);
await add(1, null, '\u{1f600}');
await add(2, null, '\uff5e');
await add(3, 7, 'z');
await add(4, 1, '\ud7ff');
const queries = [['d', {first: 3}], ['d', {last: 3}], ['d', {first: 6}], ['t', {}], ['t', {last: 2}]].map(([orderBy, window]) => {
  const query = {orderBy, ...window};
  db.live('SELECT * FROM js.odd', rows => { query.shown = `${rows.map(row => row.id)}`; }, {orderBy, ...window});
  return query;
});
const problems = [];
for (const change of [() => {}, () => add(5, -1, '\u{10000}'), () => db.sql('UPDATE js.odd SET d = NULL WHERE id = 3')]) {
  await change();
  const until = Date.now() + 10000;
  for (const query of queries) {
    const ids = (await db.sql(`SELECT id FROM js.odd ORDER BY ${query.orderBy}, id LIMIT 6`)).map(row => row.id);
    const wanted = `${query.last ? ids.slice(-query.last) : ids.slice(0, query.first)}`;
    while (query.shown !== wanted && Date.now() < until) await new Promise(resolve => setTimeout(resolve, 10));
    if (query.shown !== wanted) problems.push({...query, wanted});
  }
}
// A full window with a null in it is read once, and not again when another null comes.
let requests = 0, shown;
const {fetch} = globalThis;
globalThis.fetch = (...args) => (++requests, fetch(...args));
const shows = async ids => { while (shown !== ids) await new Promise(resolve => setTimeout(resolve, 10)); };
db.live('SELECT* FROM js.odd WHERE id < 3', rows => { shown = `${rows.map(row => row.id)}`; }, {orderBy: 'd', first: 2});
await shows('1,2');
await add(0, null, '');
await shows('0,1');
if (requests !== 2) problems.push({requests});
const cut = [(await db.sql('SELECT id FROM js.odd')).truncated, (await db.sql('SELECT id FROM js.odd LIMIT 2')).truncated];
console.log(JSON.stringify({problems, cut}));
process.exit();
