// One array; every text is a file as it is written.
#include "cli/agent_templates.h"

namespace kalamdb::cli {
namespace {

constexpr std::string_view kPackageJson = R"({
  "name": "{{NAME}}",
  "version": "0.1.0",
  "private": true,
  "type": "module",
  "engines": { "node": ">=26" },
  "scripts": {
    "setup": "sh setup.sh",
    "start": "set -a && . ./.env && exec node src/agent.ts",
    "check": "tsc"
  },
  "devDependencies": {
    "@types/node": "26.6.13",
    "typescript": "7.1.2"
  }
}
)";

constexpr std::string_view kTsConfig = R"({
  "compilerOptions": {
    "target": "ESNext",
    "lib": ["ESNext"],
    "module": "NodeNext",
    "types": ["node"],
    "strict": true,
    "skipLibCheck": true,
    "noEmit": true,
    "allowImportingTsExtensions": true,
    "erasableSyntaxOnly": true,
    "verbatimModuleSyntax": true
  },
  "include": ["src"]
}
)";

constexpr std::string_view kEnvExample =
    R"(# Copy this to .env, which is never committed. The shell reads it, so keep values in quotes.
KALAMDB_URL='http://localhost:8080'
# Setup needs the role dba or system. The agent itself also runs with the role service.
KALAMDB_USER='root'
KALAMDB_PASSWORD=''
KALAMDB_TOPIC={{TOPIC}}
KALAMDB_GROUP={{GROUP}}
# Any OpenAI-compatible API. Without a key the agent takes the first sentences instead of asking a
# model; for a local server that wants no key, any text will do.
OPENAI_API_KEY=''
OPENAI_BASE_URL='https://api.openai.com/v1'
OPENAI_MODEL='gpt-4o-mini'
)";

constexpr std::string_view kGitIgnore = R"(node_modules/
.env
)";

constexpr std::string_view kSetupSql = R"(-- What the agent works on. setup.sh runs this once.
CREATE NAMESPACE IF NOT EXISTS {{NAMESPACE}};

CREATE TABLE IF NOT EXISTS {{TABLE}} (
  {{ID}} BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(),
  {{INPUT}} TEXT NOT NULL
) WITH (TYPE = 'SHARED');
ALTER TABLE {{TABLE}} ADD COLUMN IF NOT EXISTS {{OUTPUT}} TEXT;
ALTER TABLE {{TABLE}} ADD COLUMN IF NOT EXISTS agent_input_hash TEXT;

CREATE TABLE IF NOT EXISTS {{TABLE}}_agent_failures (
  run_key TEXT PRIMARY KEY,
  row_id TEXT,
  error TEXT,
  failed_at TIMESTAMP DEFAULT NOW()
) WITH (TYPE = 'SHARED');

CREATE TOPIC {{TOPIC}};
ALTER TOPIC {{TOPIC}} ADD SOURCE {{TABLE}} ON INSERT WITH (payload = 'full');
ALTER TOPIC {{TOPIC}} ADD SOURCE {{TABLE}} ON UPDATE WITH (payload = 'full');

-- An example. Remove it if the table is one of your own.
INSERT INTO {{TABLE}} ({{INPUT}}) VALUES
  ('KalamDB gives every user a private live database. Changes arrive as they happen. This row is an example.');
)";

constexpr std::string_view kSetupSh = R"sh(#!/bin/sh
# Makes the tables and the topic, unless the topic exists. Needs the program kalam and a running server.
set -eu
cd "$(dirname "$0")"
if [ ! -f .env ]; then
  (umask 077 && cp .env.example .env)
  echo "Put the server's address and a password into .env, then run this again." >&2
  exit 1
fi
set -a
. ./.env
set +a
sql() { kalam --url "$KALAMDB_URL" --user "$KALAMDB_USER" "$@"; }
found=$(sql --jsonl --command "SELECT routes FROM system.topics WHERE topic_id = '{{TOPIC}}'")
case "$found" in
  '') sql --file setup.sql ;;
  *'"insert'*'"update'* | *'"update'*'"insert'*) ;;
  *) echo "The topic {{TOPIC}} lacks a source. Run the ADD SOURCE statements of setup.sql, then run this again." >&2; exit 1 ;;
esac
echo "Ready. Start the agent with: npm run start"
)sh";

constexpr std::string_view kDatabase = R"ts(// The server's HTTP API, as far as the agent needs it.

/** The server did not answer, or cannot work just now. Trying again later helps. */
export class Unavailable extends Error {}

export interface Message {
  partition_id: number;
  offset: number;
  /** The primary key of the row. */
  key: string;
  /** The owner of the row; absent for SHARED tables. */
  user?: string;
}

export class Database {
  private url: string;
  private account: {user: string; password: string};
  private token = '';

  constructor(url: string, user: string, password: string) {
    this.url = url;
    this.account = {user, password};
  }

  async login(): Promise<void> {
    this.token = (await this.call('auth/login', this.account)).access_token;
  }

  /** The rows as arrays of cells. With an `owner` the statement works on that user's rows. */
  async sql(text: string, params: unknown[], owner?: string): Promise<unknown[][]> {
    const sql = owner ? `EXECUTE AS USER '${owner.replaceAll("'", "''")}' (${text})` : text;
    return (await this.call('sql', {sql, params})).results[0]?.rows ?? [];
  }

  /** Waits a while for the group's next message. It comes again unless it is acknowledged in time. */
  async next(topic: string, group: string, seconds: number, signal: AbortSignal): Promise<Message | undefined> {
    const request = {topic_id: topic, group_id: group, start: 'Earliest', partition_id: 'any', ordered: true,
                     limit: 1, timeout_seconds: 20, visibility_timeout_seconds: seconds};
    return (await this.call('topics/consume', request, signal)).messages[0];
  }

  async acknowledge(topic: string, group: string, message: Message): Promise<void> {
    await this.call('topics/ack', {topic_id: topic, group_id: group, partition_id: message.partition_id, upto_offset: message.offset});
  }

  private async call(path: string, body: object, signal = AbortSignal.timeout(60_000), renewed = false): Promise<any> {
    const headers = {'Content-Type': 'application/json', Authorization: `Bearer ${this.token}`};
    let response, text;
    try {
      response = await fetch(`${this.url}/v1/api/${path}`, {method: 'POST', headers, body: JSON.stringify(body), signal});
      text = await response.text();
    } catch (error) {
      throw new Unavailable(`${this.url} does not answer: ${error}`);
    }
    if (response.ok) return JSON.parse(text);
    if (response.status === 401 && path !== 'auth/login' && !renewed) {
      await this.login();
      return this.call(path, body, signal, true);
    }
    throw new (response.status >= 500 || response.status === 429 ? Unavailable : Error)(`${path}: ${response.status} ${text}`);
  }
}
)ts";

constexpr std::string_view kAgent =
    R"ts(// Makes {{OUTPUT}} from {{INPUT}} for every new or changed row of {{TABLE}}.
import {createHash} from 'node:crypto';
import {setTimeout as pause} from 'node:timers/promises';
import {Database, Unavailable, type Message} from './database.ts';

const env = (name: string, fallback = ''): string => process.env[name] || fallback;

const SYSTEM_PROMPT = {{PROMPT}};
const TOPIC = env('KALAMDB_TOPIC', '{{TOPIC}}');
const GROUP = env('KALAMDB_GROUP', '{{GROUP}}');
const ATTEMPTS = 3;
const MODEL_SECONDS = 30;

const db = new Database(env('KALAMDB_URL'), env('KALAMDB_USER'), env('KALAMDB_PASSWORD'));

async function think(input: string): Promise<string> {
  if (!env('OPENAI_API_KEY')) return input.split(/(?<=[.!?])\s+/).slice(0, 2).join(' ');
  const response = await fetch(`${env('OPENAI_BASE_URL')}/chat/completions`, {
    method: 'POST',
    headers: {'Content-Type': 'application/json', Authorization: `Bearer ${env('OPENAI_API_KEY')}`},
    body: JSON.stringify({
      model: env('OPENAI_MODEL'),
      messages: [{role: 'system', content: SYSTEM_PROMPT}, {role: 'user', content: input}],
    }),
    signal: AbortSignal.timeout(MODEL_SECONDS * 1000),
  }).catch(error => {
    // A timeout may be the fault of this row, so it counts as an attempt.
    throw error.name === 'TimeoutError' ? error : new Unavailable(`the model does not answer: ${error}`);
  });
  if (!response.ok) throw new ([429, 502, 503].includes(response.status) ? Unavailable : Error)(`the model answered with status ${response.status}`);
  return (await response.json() as any).choices[0].message.content;
}

async function work({key, user}: Message): Promise<void> {
  // The row may have changed again since the message, so read it as it is now.
  const [row] = await db.sql('SELECT {{INPUT}}, agent_input_hash FROM {{TABLE}} WHERE {{ID}} = $1', [key], user);
  if (!row?.[0]) return;
  const input = String(row[0]);
  const hash = createHash('sha256').update(input).digest('hex');
  // The update below comes back as a message, and any message can come twice.
  if (row[1] === hash) return;
  await db.sql('UPDATE {{TABLE}} SET {{OUTPUT}} = $1, agent_input_hash = $2 WHERE {{ID}} = $3', [await think(input), hash, key], user);
  console.log(`row ${key} is done`);
}

async function handle(message: Message): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work(message);
    } catch (error) {
      if (error instanceof Unavailable) throw error;
      if (attempt < ATTEMPTS) {
        await pause(300 * attempt);
        continue;
      }
      console.error(`row ${message.key} failed: ${error}`);
      await db.sql('INSERT INTO {{TABLE}}_agent_failures (run_key, row_id, error) VALUES ($1, $2, $3) ON CONFLICT (run_key) DO NOTHING',
                   [`{{NAME}}:${TOPIC}:${message.partition_id}:${message.offset}`, message.key, String(error)]);
      return;
    }
  }
}

const stop = new AbortController();
process.on('SIGINT', () => stop.abort());
process.on('SIGTERM', () => stop.abort());

await db.login();
console.log(`{{NAME}} ready (topic ${TOPIC}, group ${GROUP})`);
// The message is kept while the server or the model is away: the group would get it again only much later.
let message: Message | undefined;
while (!stop.signal.aborted) {
  try {
    message ??= await db.next(TOPIC, GROUP, (ATTEMPTS + 1) * MODEL_SECONDS, stop.signal);
    if (!message) continue;
    await handle(message);
    await db.acknowledge(TOPIC, GROUP, message);
    message = undefined;
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    if (stop.signal.aborted) break;
    console.error(error.message);
    await pause(1000);
  }
}
)ts";

constexpr std::string_view kReadme = R"(# {{NAME}}

Reads every inserted or changed row of `{{TABLE}}` from the topic `{{TOPIC}}`, makes `{{OUTPUT}}` from `{{INPUT}}`, and writes it back.

It needs Node 26 or later, which runs the TypeScript as it is.

```sh
install -m 600 .env.example .env   # then put in the server's address, a password and, if you like, OPENAI_API_KEY
npm run setup                      # makes the tables and the topic (setup.sql); needs the program kalam
npm run start                      # runs until Ctrl+C
```

Rows that are written while the agent is stopped are handled at its next start. Rows that fail three times are
listed in `{{TABLE}}_agent_failures`. What the model is told is in `src/agent.ts`. `npm install` and `npm run check` check the types.
)";

constexpr AgentTemplate kTemplates[] = {
    {"package.json", kPackageJson}, {"tsconfig.json", kTsConfig},   {".env.example", kEnvExample},
    {".gitignore", kGitIgnore},     {"setup.sql", kSetupSql},       {"setup.sh", kSetupSh, true},
    {"src/agent.ts", kAgent},       {"src/database.ts", kDatabase}, {"README.md", kReadme},
};

}  // namespace

std::span<const AgentTemplate> AgentTemplates() { return kTemplates; }

}  // namespace kalamdb::cli
