CREATE TYPE "public"."role" AS ENUM('reader', 'writer');--> statement-breakpoint
CREATE TABLE "users" (
	"id" serial PRIMARY KEY NOT NULL,
	"mail" varchar(200) NOT NULL,
	"role" "role" DEFAULT 'reader' NOT NULL,
	"token" uuid DEFAULT gen_random_uuid(),
	"settings" jsonb DEFAULT '{"dark":false}'::jsonb,
	"createdAt" timestamp with time zone DEFAULT now() NOT NULL
);
--> statement-breakpoint
CREATE TABLE "posts" (
	"id" integer PRIMARY KEY GENERATED ALWAYS AS IDENTITY (sequence name "posts_id_seq" INCREMENT BY 1 MINVALUE 1 MAXVALUE 2147483647 START WITH 1 CACHE 1),
	"author" integer NOT NULL,
	"title" text,
	"views" integer DEFAULT 0
);
--> statement-breakpoint
CREATE TABLE "likes" (
	"user" integer,
	"post" integer,
	CONSTRAINT "likes_user_post_pk" PRIMARY KEY("user","post")
);
--> statement-breakpoint
ALTER TABLE "posts" ADD CONSTRAINT "posts_author_users_id_fk" FOREIGN KEY ("author") REFERENCES "public"."users"("id") ON DELETE cascade ON UPDATE no action;--> statement-breakpoint
ALTER TABLE "likes" ADD CONSTRAINT "likes_user_users_id_fk" FOREIGN KEY ("user") REFERENCES "public"."users"("id") ON DELETE no action ON UPDATE no action;--> statement-breakpoint
ALTER TABLE "likes" ADD CONSTRAINT "likes_post_posts_id_fk" FOREIGN KEY ("post") REFERENCES "public"."posts"("id") ON DELETE cascade ON UPDATE no action;--> statement-breakpoint
CREATE INDEX "by_author" ON "posts" USING btree ("author","id" DESC NULLS LAST);