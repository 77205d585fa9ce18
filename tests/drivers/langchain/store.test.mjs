// LangChain's MariaDBStore, as npm has it, stores documents and finds them again. Its own tests need Docker.
import assert from "node:assert/strict";
import { test } from "node:test";
import { MariaDBStore } from "@langchain/community/vectorstores/mariadb";

const vectors = { east: [1, 0, 0], far: [9, 1, 0], north: [0, 1, 0], up: [0, 0, 1], between: [0.7, 0.7, 0.7] };
const embeddings = { embedQuery: async (text) => vectors[text], embedDocuments: async (texts) => texts.map((text) => vectors[text]) };
const documents = Object.keys(vectors).map((text, n) => ({ pageContent: text, metadata: { n, even: n % 2 ? "no" : "yes" } }));
const connectionOptions = { host: "127.0.0.1", port: Number(process.env.PORT), user: "root", database: "test", connectionLimit: 2 };

async function open(t, config) {
  const store = await MariaDBStore.initialize(embeddings, { connectionOptions, dimensions: 3, ...config });
  t.after(() => store.end());
  return store;
}

const search = async (store, text, k, filter) => (await store.similaritySearch(text, k, filter)).map((d) => d.pageContent);

test("cosine", async (t) => {
  const store = await open(t, { tableName: "cosine" });
  await store.addDocuments(documents);
  assert.deepEqual(await search(store, "east", 3), ["east", "far", "between"]);
  const [[found, distance]] = await store.similaritySearchWithScore("north", 1);
  assert.deepEqual([found.metadata, distance], [{ n: 2, even: "yes" }, 0]);
  assert.match(found.id, /^[0-9a-f]{8}-[0-9a-f]{4}-7/);
});

test("euclidean", async (t) => {
  const store = await open(t, { tableName: "euclidean", distanceStrategy: "EUCLIDEAN" });
  await store.addDocuments(documents);
  assert.deepEqual(await search(store, "east", 2), ["east", "between"]);
  await assert.rejects(store.similaritySearchVectorWithScore([1, 2], 1), /dimensions/);
});

test("filters", async (t) => {
  const store = await open(t, { tableName: "filters" });
  await store.addDocuments(documents);
  assert.deepEqual(await search(store, "east", 2, { even: "no" }), ["far", "up"]);
  assert.deepEqual(await search(store, "east", 9, { n: { $gt: 2 }, even: { $in: ["yes"] } }), ["between"]);
  await store.delete({ filter: { even: "yes" } });
  assert.deepEqual(await search(store, "east", 9), ["far", "up"]);
});

test("ids", async (t) => {
  const store = await open(t, { tableName: "ids" });
  const ids = documents.map(() => crypto.randomUUID());
  await store.addDocuments(documents, { ids });
  await store.delete({ ids: ids.slice(0, 2) });
  assert.equal((await store.similaritySearch("east", 1))[0].id, ids[4]);
});

test("collections", async (t) => {
  const pool = (await import("mariadb")).default.createPool({ ...connectionOptions, connectionLimit: 1 });
  t.after(() => pool.end());
  const config = { pool, dimensions: 3, tableName: "shared", collectionTableName: "collections" };
  const first = await MariaDBStore.initialize(embeddings, { ...config, collectionName: "first" });
  const second = await MariaDBStore.initialize(embeddings, { ...config, collectionName: "second" });
  await first.addDocuments(documents.slice(0, 2));
  await second.addDocuments(documents.slice(2));
  assert.deepEqual(await search(second, "east", 1), ["between"]);
});
