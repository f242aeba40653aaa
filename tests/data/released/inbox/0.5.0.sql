CREATE TABLE "kafka_inbox" (
    "id" TEXT NOT NULL CONSTRAINT "PK_kafka_inbox" PRIMARY KEY,
    "expires_at" INTEGER NOT NULL
);
INSERT INTO "kafka_inbox" VALUES('EDA65CEE-FD79-9D5C-74B3-DEFF2319DD3F',1798703602325);
CREATE INDEX "IX_kafka_inbox_expires_at" ON "kafka_inbox" ("expires_at");
