// Uploads a file, downloads it whole and in part, and after its row is gone. Prints what it saw as JSON.
//   node files.mjs URL ROOT_PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';

const db = connect({url: process.argv[2], user: 'root', password: process.argv[3], namespace: 'js'});
const insert = options => db.sql('INSERT INTO photos VALUES ($1, FILE("cat")) RETURNING image', [1], {files: {cat: new Blob(['meow'])}, ...options});
const [{image}] = await insert();
const seen = [await (await db.file('photos', image)).text(), await (await db.file('js.photos', image, {headers: {range: 'bytes=2-'}})).text()];
seen.push(await insert({transaction: 'begin'}).catch(error => error.message));
await db.sql('DELETE FROM photos WHERE id = 1');
seen.push(await db.file('photos', image).catch(error => `${error.code}: ${error.message}`));
const [{image: bytes}] = await insert({files: {cat: Buffer.from([0, 255, 128, 1]).subarray(1, 3)}});
seen.push([...new Uint8Array(await (await db.file('photos', bytes)).arrayBuffer())]);
seen.push((await db.sql('SELECT $1 AS v', [new Float32Array([1, 0.5])]))[0].v);
await db.sql('CREATE TABLE blobs (id INT PRIMARY KEY, b BYTES)');
const [{b}] = await db.sql('INSERT INTO blobs VALUES (1, $1) RETURNING b', [Buffer.from([0, 255])]);
seen.push([...(await db.sql('INSERT INTO blobs VALUES (2, $1) RETURNING b', [b]))[0].b]);
for (const wrong of [() => insert({files: {cat: undefined}}), () => db.sql('SELECT $1', [new Blob([])]), () => db.file('photos', null)]) {
  seen.push(await wrong().catch(error => error.message));
}
console.log(JSON.stringify(seen));
process.exit();
