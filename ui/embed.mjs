// Compresses what the server has for browsers and writes it as a part of the program: the bytes for the assembler, and a
// table for src/routes/assets.cc.
//   node embed.mjs SITE OUT     SITE: the page as Vite built it; OUT: a directory
import {createHash} from 'node:crypto';
import {globSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {extname, join} from 'node:path';
import {gzipSync} from 'node:zlib';
import {minifySync} from 'vite';

const [site, out] = process.argv.slice(2);
const sdk = join(import.meta.dirname, '../sdk/javascript');
const types = {
  '.html': 'text/html; charset=utf-8', '.js': 'text/javascript; charset=utf-8', '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml', '.ts': 'text/plain; charset=utf-8'
};

const files = [
  ...['kalam.js', 'kalam.d.ts', 'react.js'].map(name => [`/${name}`, join(sdk, name)]),
  ...globSync('**/*.*', {cwd: site}).sort().map(name => [`/ui/${name}`, join(site, name)])
];

// The style sheet stands in the page itself, which is seen a round trip earlier. The policy of the page names its digest.
let styleDigest = '';
const withStyle = page => page.toString().replace(/<link rel="stylesheet"[^>]*href="\/ui\/([^"]+)">/, (_, name) => {
  const style = readFileSync(join(site, name), 'utf8').trim();
  styleDigest = createHash('sha256').update(style).digest('base64');
  return `<style>${style}</style>`;
});

function minified(path) {
  const {code, errors} = minifySync(path, readFileSync(path, 'utf8'), {module: true, compress: {target: 'es2022'}});
  if (errors.length) throw new Error(`${path}: ${errors[0].message}`);
  return code;
}

const bytes = ['  .section .rodata', '  .balign 16'], table = [];
mkdirSync(out, {recursive: true});
files.forEach(([url, path], i) => {
  const type = types[extname(path)];
  if (!type) throw new Error(`no type for ${path}`);
  let content = readFileSync(path);
  // Vite has made its own files small; comments of the library are for who reads its source.
  if (path.startsWith(sdk) && extname(path) === '.js') content = minified(path);
  if (url === '/ui/index.html') content = withStyle(content);
  const packed = gzipSync(content, {level: 9});
  packed[9] = 255;  // the same on every system
  writeFileSync(join(out, `${i}.gz`), packed);
  bytes.push(`  .globl kdb_asset_${i}, kdb_asset_${i}_end`, `kdb_asset_${i}: .incbin "${join(out, `${i}.gz`)}"`, `kdb_asset_${i}_end:`);
  const tag = createHash('sha256').update(packed).digest('hex').slice(0, 16);
  table.push(`ASSET(${i}, ${JSON.stringify(url)}, ${JSON.stringify(type)}, "\\"${tag}\\"")`);
});
bytes.push('  .section .note.GNU-stack,"",%progbits');
writeFileSync(join(out, 'assets.S'), bytes.join('\n') + '\n');
if (!styleDigest) throw new Error('the page has no style sheet');
table.unshift(`#define KDB_STYLE_DIGEST "sha256-${styleDigest}"`);
writeFileSync(join(out, 'assets.inc'), table.join('\n') + '\n');
