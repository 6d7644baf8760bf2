// Migrates and asks. libpq's environment says where the database is.
const assert = require("node:assert/strict");
const { count, eq, ilike, sql } = require("drizzle-orm");
const { drizzle } = require("drizzle-orm/node-postgres");
const { migrate } = require("drizzle-orm/node-postgres/migrator");
const { Pool } = require("pg");
const schema = require("./schema.js");

const { users, posts, likes } = schema;
const refused = (query, code) => assert.rejects(async () => await query, (error) => error.cause.code === code);

async function main() {
  const db = drizzle(new Pool(), { schema });
  // The second run finds nothing to do.
  for (let run = 0; run < 2; run++) await migrate(db, { migrationsFolder: __dirname + "/migrations" });

  const [ann, bob] = await db.insert(users).values([{ mail: "ann@x", role: "editor" }, { mail: "bob@x" }]).returning();
  assert.deepEqual([ann.id, bob.id, bob.role, bob.settings], [1, 2, "reader", { dark: false }]);
  assert.ok(Math.abs(ann.createdAt - Date.now()) < 60000);
  await db.transaction(async (tx) => {
    const [post] = await tx.insert(posts).values([{ author: 1, title: "One" }, { author: 1, title: "Two" }]).returning();
    await tx.insert(likes).values({ user: bob.id, post: post.id });
  });
  await db.insert(likes).values({ user: 2, post: 1 }).onConflictDoNothing();
  await db.insert(users).values({ mail: "bob@x" }).onConflictDoUpdate({ target: users.mail, set: { role: "writer" } });
  await db.update(posts).set({ views: sql`${posts.views} + 1` }).where(ilike(posts.title, "one"));
  await refused(db.insert(posts).values({ author: 1, title: "ONE" }), "23505");
  await refused(db.insert(posts).values({ author: 9, title: "Three" }), "23503");
  await refused(db.update(posts).set({ views: -1 }), "23514");

  assert.deepEqual(
    await db.select({ role: users.role, n: count(posts.id) }).from(users).leftJoin(posts, eq(posts.author, users.id)).groupBy(users.role).orderBy(count(posts.id)),
    [{ role: "writer", n: 0 }, { role: "editor", n: 2 }]);
  assert.deepEqual(
    await db.query.users.findMany({ columns: { id: true }, orderBy: users.id, with: { posts: { columns: { title: true, views: true }, orderBy: posts.id } } }),
    [{ id: 1, posts: [{ title: "One", views: 1 }, { title: "Two", views: 0 }] }, { id: 2, posts: [] }]);
  // Relations with a limit are lateral subqueries, whose LIMIT is a parameter. Their rows travel as JSON.
  for (const limit of [1, 2]) {
    const found = await db.query.users.findFirst({ orderBy: users.id, with: { posts: { limit, orderBy: posts.id } } });
    assert.equal(found.posts.length, limit);
  }
  await db.delete(users).where(eq(users.id, 1));
  assert.equal(await db.$count(likes), 0);
  await db.$client.end();
}

main();
