import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { record } from './surface.mjs';

const released = JSON.parse(readFileSync(new URL('released.json', import.meta.url), 'utf8'));

// What is null, or a list without elements, has no keys now; the schemas, which are recorded too, have them.
const isEmpty = (found, path) => {
  for (let end = path.length; end > 0; end = Math.max(path.lastIndexOf('.', end - 1), path.lastIndexOf('[]', end - 1))) {
    const above = path.slice(0, end);
    if (found[above]) return found[above] === 'null' || (found[above] === 'array' && path.startsWith('/api/'));
  }
  return false;
};

test('the released methods, routes, JSON keys, commands and options are there', async () => {
  const found = await record();
  const missing = Object.keys(released).filter((path) => !found[path] && !isEmpty(found, path));
  const changed = Object.keys(released).filter((path) => found[path] && found[path] !== released[path] && ![found[path], released[path]].includes('null'));
  assert.deepEqual({ missing, changed }, { missing: [], changed: [] });
});
