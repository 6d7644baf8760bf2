// An S3 server with one bucket, which refuses requests that are not signed with its key.
//   node server.js PORT DIRECTORY     prints "ready" when it answers
// A test may POST to /fault a JSON object that says how to answer from then on: {} as usual, else {prefix, status, body} for all
// requests whose address holds the prefix. Without a status they get no answer. `method` and `header` narrow the choice of requests.
const crypto = require('crypto');
const fs = require('fs');
const http = require('http');
const { Readable } = require('stream');
const aws4 = require('aws4');
const S3rver = require('s3rver');

const [port, directory] = process.argv.slice(2);
const credentials = { accessKeyId: 'S3RVER', secretAccessKey: 'S3RVER' };  // those that s3rver knows
const store = new S3rver({ silent: true, directory, configureBuckets: [{ name: 'history' }] });

// s3rver reads the header and compares nothing.
function isSigned(request) {
  const header = request.headers.authorization || '';
  const parts = /Credential=[^/]+\/\d{8}\/([^/]+)\/s3\/aws4_request,\s*SignedHeaders=([^,]+),\s*Signature=\w+$/.exec(header);
  if (!parts) return false;
  const headers = Object.fromEntries(parts[2].split(';').map((name) => [name, request.headers[name]]));
  const again = aws4.sign({ service: 's3', region: parts[1], method: request.method, path: request.url, headers }, credentials);
  return again.headers.Authorization.split('Signature=')[1] === header.split('Signature=')[1];
}

store.configureBuckets().then(() => {
  const answer = store.callback();
  let fault = {};
  http.createServer(async (request, response) => {
    const end = (status, text) => response.writeHead(status, { 'content-type': 'application/xml' }).end(text);
    const body = Buffer.concat(await request.toArray().catch(() => []));
    if (request.url === '/fault') {
      fault = JSON.parse(body);
      return end(200);
    }
    const path = decodeURIComponent(request.url);
    const chosen = (!fault.method || fault.method === request.method) && (!fault.header || fault.header in request.headers);
    if (fault.prefix && path.includes(fault.prefix) && chosen) return fault.status && end(fault.status, fault.body);
    if (!isSigned(request)) return end(403, '<Error><Code>SignatureDoesNotMatch</Code><Message>The signature is wrong</Message></Error>');
    // S3 also takes a PUT without this hash, and then cannot notice damage.
    if (request.method === 'PUT' && request.headers['x-amz-content-sha256'] !== crypto.createHash('sha256').update(body).digest('hex')) {
      return end(400, '<Error><Code>XAmzContentSHA256Mismatch</Code></Error>');
    }
    // s3rver has no conditional writes.
    if (request.method === 'PUT' && request.headers['if-none-match'] === '*' && fs.existsSync(`${directory}${path}._S3rver_object`)) {
      return end(412, '<Error><Code>PreconditionFailed</Code></Error>');
    }
    const { method, url, headers, socket } = request;
    answer(Object.assign(Readable.from([body], { objectMode: false }), { method, url, headers, socket }), response);
  }).listen(Number(port), '127.0.0.1', () => console.log('ready'));
});
