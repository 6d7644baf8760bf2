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
console.log(JSON.stringify(seen));
process.exit();
