"""`kalam mcp` as the official SDK of the Model Context Protocol sees it: on both transports, with a session and without."""
import asyncio
import contextlib
import json
import urllib.parse
import warnings

from assistants import McpCase
from models import KEY, Models


FACTS = ["My daughter's birthday is on the 3rd of May.", "The deployment uses PostgreSQL and runs on Kubernetes.",
         "I am allergic to peanuts and shellfish.", "Our dog is called Bruno.", "The flight to Lisbon leaves at seven."]
# No question has a word of its answer but for small ones.
QUESTIONS = {"which food makes me sick": FACTS[2], "name of the puppy": FACTS[3], "airplane departure": FACTS[4], "what database server": FACTS[1]}


class TestMcpSdk(McpCase):
    @contextlib.asynccontextmanager
    async def connect(self, transport, mode, user, *options):
        """The SDK's client; `self.notifications` gets what the server sends unasked."""
        import httpx2
        import mcp
        from mcp.client.streamable_http import streamable_http_client
        self.notifications = asyncio.Queue()
        env = {"KALAM_EMBEDDINGS_KEY": KEY}
        async with contextlib.AsyncExitStack() as stack:
            await stack.enter_async_context(asyncio.timeout(60))
            if transport == "stdio":
                command = self.stdio_command(*options, user=user.user)
                server = mcp.StdioServerParameters(command=command[0], args=command[1:], env=self.environment(**env))
            else:
                http = httpx2.AsyncClient(headers={"Authorization": "Bearer " + user.token}, timeout=60, trust_env=False)
                server = streamable_http_client(self.serve_http(*options, env=env).url, http_client=await stack.enter_async_context(http))
            yield await stack.enter_async_context(mcp.Client(server, mode=mode, message_handler=self.notifications.put))

    async def call(self, client, name, **arguments):
        result = await client.call_tool(name, arguments)
        self.assertFalse(result.is_error, result)
        self.assertEqual(json.loads(result.content[0].text), result.structured_content)
        return result.structured_content

    async def lists_queries_and_subscribes(self, transport, mode, version):
        self.bob.sql("INSERT INTO app.notes (id, body) VALUES (1, 'of bob')")
        async with self.connect(transport, mode, self.ann) as client:
            self.assertEqual((client.protocol_version, client.server_info.name), (version, "kalamdb"))
            tools = {tool.name: tool.annotations.read_only_hint for tool in (await client.list_tools()).tools}
            self.assertEqual(tools, {"list_tables": True, "describe_table": True, "query": True, "execute": False, "wait_for_changes": True,
                                     "remember": False, "recall": True, "forget": False})
            self.assertEqual(await self.call(client, "list_tables", namespace="app"), {"tables": [{"name": "app.notes", "type": "user"}]})
            columns = (await self.call(client, "describe_table", table="app.notes"))["columns"]
            self.assertEqual([(c["name"], c.get("primary_key")) for c in columns], [("id", True), ("body", None), ("at", None)])
            self.assertIn("kalam://table/app.notes", [str(r.uri) for r in (await client.list_resources()).resources])
            self.assertIn("kalam://query/{sql}", [t.uri_template for t in (await client.list_resource_templates()).resource_templates])

            written = await self.call(client, "execute", sql="INSERT INTO app.notes VALUES ($1, $2, $3)", params=[1, "it's ann's", "2025-03-01 12:00:00"])
            self.assertEqual(written["row_count"], 1)
            self.assertEqual(await self.call(client, "query", sql="SELECT * FROM app.notes WHERE id = $1", params=[1]),
                             {"columns": ["id", "body", "at"], "rows": [[1, "it's ann's", "2025-03-01T12:00:00.000Z"]]})
            self.assertTrue((await client.call_tool("query", {"sql": "SELECT * FROM app.secrets"})).is_error)

            uri = "kalam://query/" + urllib.parse.quote("SELECT id FROM app.notes WHERE id > 1", safe="")
            cursor = (await self.call(client, "wait_for_changes", sql="SELECT id, body FROM app.notes", timeout_seconds=0))["cursor"]
            waiting = asyncio.ensure_future(self.call(client, "wait_for_changes", sql="SELECT id, body FROM app.notes", cursor=cursor))
            if mode == "legacy":
                with warnings.catch_warnings(action="ignore"):  # that a later revision does it otherwise
                    await client.subscribe_resource(uri)
                    self.ann.sql("INSERT INTO app.notes (id, body) VALUES (2, 'new')")
                    self.assertEqual(str((await self.notifications.get()).params.uri), uri)
                    await client.unsubscribe_resource(uri)
            else:
                async with client.listen(resource_subscriptions=[uri]) as subscription:
                    self.ann.sql("INSERT INTO app.notes (id, body) VALUES (2, 'new')")
                    self.assertEqual((await anext(subscription)).uri, uri)
            self.assertEqual(json.loads((await client.read_resource(uri)).contents[0].text)["rows"], [[2]])
            self.assertEqual((await waiting)["changes"], [{"type": "written", "row": {"id": 2, "body": "new"}}])

    def test_stdio_with_a_session(self):
        asyncio.run(self.lists_queries_and_subscribes("stdio", "legacy", "2025-11-25"))

    def test_stdio_without_a_session(self):
        asyncio.run(self.lists_queries_and_subscribes("stdio", "auto", "2026-07-28"))

    def test_http_with_a_session(self):
        asyncio.run(self.lists_queries_and_subscribes("http", "legacy", "2025-11-25"))

    def test_http_without_a_session(self):
        asyncio.run(self.lists_queries_and_subscribes("http", "auto", "2026-07-28"))

    def test_memories_are_found_by_meaning_and_by_their_owner_only(self):
        options = ("--embeddings-url", self.enterContext(Models()).url, "--embeddings-model", "wordllama")

        async def recall(client, text, **more):
            return [memory["text"] for memory in (await self.call(client, "recall", text=text, **more))["memories"]]

        async def run():
            async with self.connect("stdio", "auto", self.ann, *options) as ann, self.connect("http", "auto", self.bob, *options) as bob:
                self.assertEqual(await recall(ann, "anything"), [])
                ids = [(await self.call(ann, "remember", text=fact, tag="work" if fact == FACTS[1] else "home"))["id"] for fact in FACTS]
                await self.call(bob, "remember", text="Bob's cat is grey.")
                for question, fact in QUESTIONS.items():
                    self.assertEqual(await recall(ann, question, limit=1), [fact], question)
                self.assertEqual((await self.call(ann, "recall", text=FACTS[0]))["memories"][0]["similarity"], 1)
                self.assertEqual(await recall(ann, "name of the puppy", tag="work"), [FACTS[1]])
                self.assertEqual(await recall(bob, "name of the puppy"), ["Bob's cat is grey."])
                self.assertTrue((await bob.call_tool("forget", {"id": ids[3]})).is_error)
                await self.call(ann, "forget", id=ids[3])
                self.assertEqual(sorted(await recall(ann, "name of the puppy")), sorted(FACTS[:3] + FACTS[4:]))

        asyncio.run(run())
