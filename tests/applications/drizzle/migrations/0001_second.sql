ALTER TYPE "public"."role" ADD VALUE 'editor';--> statement-breakpoint
ALTER TABLE "posts" ALTER COLUMN "title" SET NOT NULL;--> statement-breakpoint
ALTER TABLE "posts" ALTER COLUMN "views" SET DATA TYPE bigint;--> statement-breakpoint
ALTER TABLE "posts" ADD COLUMN "order" smallint DEFAULT 1 NOT NULL;--> statement-breakpoint
CREATE UNIQUE INDEX "one_title" ON "posts" USING btree (lower("title"));--> statement-breakpoint
ALTER TABLE "users" ADD CONSTRAINT "users_mail_unique" UNIQUE("mail");--> statement-breakpoint
ALTER TABLE "posts" ADD CONSTRAINT "seen" CHECK ("posts"."views" >= 0);