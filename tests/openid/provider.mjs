// An OpenID provider with clients `kalamdb` and `another`; whoever asks is let in under the name that they type.
//   node provider.mjs PORT REDIRECT_URI     prints "ready" when it answers; signs with a new key each time
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { pathToFileURL } from 'node:url';

const [port, redirect] = process.argv.slice(2);
console.warn = console.info = () => {};  // that this is no provider for real use
const { default: Provider } = await import(pathToFileURL(`${process.env.PACKAGES}/node_modules/oidc-provider/lib/index.js`));
const jwk = (...kind) => ({ ...generateKeyPairSync(...kind).privateKey.export({ format: 'jwk' }), kid: randomUUID(), use: 'sig' });
const client = (client_id, algorithm) => ({
  client_id, token_endpoint_auth_method: 'none', redirect_uris: [redirect], id_token_signed_response_alg: algorithm,
});
const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [client('kalamdb', 'RS256'), client('another', 'RS256'), client('curves', 'ES256'), client('salted', 'PS384')],
  jwks: { keys: [jwk('rsa', { modulusLength: 2048 }), jwk('ec', { namedCurve: 'P-256' })] },
  enabledJWA: { idTokenSigningAlgValues: ['RS256', 'ES256', 'PS384'] },
  claims: { openid: ['sub', 'jti'], email: ['email', 'email_verified'] },
  conformIdTokenClaims: false,
  cookies: { keys: [randomUUID()] },
  // Without a jti, two tokens for one person within a second would be the same token.
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, jti: randomUUID(), email: `${id}@example.org`, email_verified: true }) }),
});
provider.listen(Number(port), '127.0.0.1', () => console.log('ready'));
