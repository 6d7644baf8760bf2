const { relations, sql } = require("drizzle-orm");
const pg = require("drizzle-orm/pg-core");

const role = pg.pgEnum("role", ["reader", "writer", "editor"]);
const users = pg.pgTable("users", {
  id: pg.serial().primaryKey(),
  mail: pg.varchar({ length: 200 }).notNull().unique(),
  role: role().notNull().default("reader"),
  token: pg.uuid().defaultRandom(),
  settings: pg.jsonb().default({ dark: false }),
  createdAt: pg.timestamp({ withTimezone: true }).notNull().defaultNow(),
});
const posts = pg.pgTable("posts", {
  id: pg.integer().primaryKey().generatedAlwaysAsIdentity(),
  author: pg.integer().notNull().references(() => users.id, { onDelete: "cascade" }),
  title: pg.text().notNull(),
  views: pg.bigint({ mode: "number" }).default(0),
  order: pg.smallint().notNull().default(1),
}, (t) => [
  pg.index("by_author").on(t.author, t.id.desc()),
  pg.uniqueIndex("one_title").on(sql`lower(${t.title})`),
  pg.check("seen", sql`${t.views} >= 0`),
]);
const likes = pg.pgTable("likes", {
  user: pg.integer().references(() => users.id),
  post: pg.integer().references(() => posts.id, { onDelete: "cascade" }),
}, (t) => [pg.primaryKey({ columns: [t.user, t.post] })]);
const ofUsers = relations(users, ({ many }) => ({ posts: many(posts) }));
const ofPosts = relations(posts, ({ one }) => ({ by: one(users, { fields: [posts.author], references: [users.id] }) }));

module.exports = { role, users, posts, likes, ofUsers, ofPosts };
