// Emmett's side of `./dev bench library`; ledgers.h describes the work. The last two commands print
// events a second.
//
// usage: emmett.mjs URL fill ACCOUNTS EVENTS_PER_ACCOUNT
//        emmett.mjs URL catch-up EVENTS PAGE_SIZE
//        emmett.mjs URL append RUN WRITERS CONNECTIONS WARM_UP_MS LENGTH_MS

import assert from 'node:assert/strict';

import { dumbo } from '@event-driven-io/dumbo';
import { getPostgreSQLEventStore, readMessagesBatch } from '@event-driven-io/emmett-postgresql';
import pg from 'pg';

const [connectionString, command, ...words] = process.argv.slice(2);

/** @param {number} amount */
const booking = (amount) => ({ type: 'Booked', data: { amount } });

/** @param {number} connections */
function open(connections) {
  const pool = new pg.Pool({ connectionString, max: connections, allowExitOnIdle: true });
  const database = dumbo({ connectionString, pool });
  const store = getPostgreSQLEventStore(connectionString, {
    connectionOptions: { dumbo: database },
    schema: { autoMigration: 'None' },
  });
  return { database, store };
}

/** @param {number[]} numbers */
async function fill([accounts, length]) {
  const { store } = open(2);
  await store.schema.migrate();
  for (let account = 0; account < accounts; account++) {
    const events = Array.from({ length }, (_, i) => booking(account * length + i));
    await store.appendToStream(`account-${account}`, events);
  }
}

/**
 * Reads the pages as Emmett's consumer does, but without its pauses and its stored checkpoints.
 * @param {number[]} numbers
 */
async function catchUp([events, batchSize]) {
  const { database } = open(1);
  const readAll = async () => {
    let read = 0;
    for (let after = 0n, hasMore = true; hasMore; ) {
      const page = await readMessagesBatch(database.execute, { after, batchSize });
      for (const { data } of page.messages) {
        assert.equal(data.amount, read++, 'Emmett delivered an event out of order');
      }
      after = page.currentGlobalPosition;
      hasMore = page.areMessagesLeft;
    }
    assert.equal(read, events, 'Emmett did not deliver every event');
  };
  await readAll(); // This warms Node.js up.
  const start = performance.now();
  await readAll();
  console.log(String((events * 1000) / (performance.now() - start)));
}

/** @param {number[]} numbers */
async function append([run, writers, connections, warmUpMs, lengthMs]) {
  const { store } = open(connections);
  const accounts = Array.from({ length: writers }, (_, i) => ({
    name: `account-${run}.${i}`,
    balance: 0,
    events: 0,
  }));
  /** @param {number} ms */
  const writeFor = async (ms) => {
    const start = performance.now();
    let appends = 0;
    const loops = accounts.map(async (account) => {
      do {
        const amount = account.balance < 30 ? 100 : -30;
        await store.appendToStream(account.name, [booking(amount)], {
          expectedStreamVersion: BigInt(account.events),
        });
        account.balance += amount;
        account.events++;
        appends++;
      } while (performance.now() < start + ms);
    });
    await Promise.all(loops);
    return (appends * 1000) / (performance.now() - start);
  };
  await writeFor(warmUpMs);
  const rate = await writeFor(lengthMs);
  for (const account of accounts) {
    const { events } = await store.readStream(account.name);
    assert.equal(events.length, account.events, `Emmett lost or added events of ${account.name}`);
  }
  console.log(String(rate));
}

const action = { fill, append, 'catch-up': catchUp }[command];
assert.ok(action, `unknown command: ${command}`);
await action(words.map(Number));
