import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MerklePatriciaTrie } from '@ethereumjs/mpt';
import { fixed, toHex, word } from '../dist/base/bytes.js';
import { keccak } from '../dist/base/crypto.js';
import { Store } from '../dist/state/store.js';
import { emptyRoot, Trie, type Changes } from '../dist/state/trie.js';
import { temporaryFolder } from './fixtures.js';

test('the trie has the roots of @ethereumjs/mpt, and leaves no node behind', async (t) => {
  const store = new Store(temporaryFolder(t)).claim();
  const [reference, before] = [new MerklePatriciaTrie(), store.entries];
  // Keys with long common parts and short values give extensions, embedded nodes and equal subtries.
  const keys = Array.from({ length: 32 }, (_, i) => fixed(BigInt(`0x${[...i.toString(2)].join('00')}`), 32));
  let root = emptyRoot;
  for (let round = 0; round <= 150; round++) {
    const changes: Changes = { added: [], removed: [] };
    const trie = new Trie(root, store.preimages, changes);
    for (const [i, die] of keccak(word(round)).entries()) {
      if (die > 80 && round < 150) continue;
      const value = die % 3 === 0 && round < 150 ? Buffer.alloc(die % 2 ? 1 : 40, 7) : undefined;
      trie.set(keys[i]!, value);
      await reference.put(keys[i]!, value ?? null);
    }
    assert.equal(root = trie.commit(), toHex(reference.root()));
    store.write(() => {
      store.retain(changes.added);
      store.release(changes.removed);
    });
  }
  assert.deepEqual([root, store.entries], [emptyRoot, before]);
});

test('a write that fails leaves nothing', (t) => {
  const store = new Store(temporaryFolder(t)).claim();
  assert.throws(() => store.write(() => {
    store.put('name', 1);
    store.release([emptyRoot]);
  }), /is damaged/);
  assert.equal(store.get('name'), undefined);
});

test('of two provers on one folder, the older one ends', (t) => {
  const older = new Store(temporaryFolder(t)).claim();
  new Store(older.folder).claim();
  assert.throws(() => older.write(() => older.put('name', 1)), /Another prover has opened/);
});
