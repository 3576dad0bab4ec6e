import { ungroup } from './input.js';

/** Where the reader is. */
export type Route =
  | { page: 'overview' }
  | { page: 'blocks' }
  | { page: 'slots' }
  | { page: 'slot'; slot: number }
  | { page: 'chunk'; slot: number; chunk: number }
  | { page: 'block'; block: string }
  | { page: 'transaction'; hash: string }
  | { page: 'checkpoints' }
  | { page: 'checkpoint'; checkpoint: string }
  | { page: 'committee' }
  | { page: 'validators' }
  | { page: 'address'; address: string }
  | { page: 'bridge'; withdrawal: string | null }
  | { page: 'incidents' }
  | { page: 'publishers' }
  | { page: 'books' }
  | { page: 'governance' }
  | { page: 'health' }
  | { page: 'search'; query: string }
  | { page: 'missing'; path: string };

const number = /^\d{1,15}$/;
const hash = /^0x[0-9a-f]{64}$/;
const address = /^0x[0-9a-f]{40}$/;

// Wallets and other explorers use these words (EIP-3091).
const otherWords = new Map([
  ['block', 'blocks'], ['slot', 'slots'], ['checkpoint', 'checkpoints'], ['transaction', 'tx'], ['token', 'address'],
  ['account', 'address'],
]);

/** Reads a path. Hex may be written in any case. */
export function parseRoute(path: string, query = ''): Route {
  const parts = decode(path).toLowerCase().split('/').filter((part) => part !== '');
  const [word = '', second, third, fourth] = parts;
  const first = otherWords.get(word) ?? word;
  const rest = parts.length;
  if (rest === 0) {
    return { page: 'overview' };
  }
  if (rest === 1) {
    switch (first) {
      case 'blocks':
      case 'slots':
      case 'checkpoints':
      case 'committee':
      case 'validators':
      case 'incidents':
      case 'publishers':
      case 'books':
      case 'governance':
      case 'health':
        return { page: first };
      case 'bridge':
        return { page: 'bridge', withdrawal: new URLSearchParams(query).get('withdrawal') };
      case 'search':
        return { page: 'search', query: new URLSearchParams(query).get('q')?.trim() ?? '' };
    }
  }
  if (rest === 2 && second !== undefined) {
    if (first === 'slots' && number.test(second)) {
      return { page: 'slot', slot: Number(second) };
    }
    if (first === 'blocks' && (number.test(second) || hash.test(second) || ['pending', 'latest', 'safe', 'finalized'].includes(second))) {
      return { page: 'block', block: second };
    }
    if (first === 'tx' && hash.test(second)) {
      return { page: 'transaction', hash: second };
    }
    if (first === 'checkpoints' && (number.test(second) || hash.test(second))) {
      return { page: 'checkpoint', checkpoint: second };
    }
    if (first === 'address' && address.test(second)) {
      return { page: 'address', address: second };
    }
  }
  if (rest === 4 && first === 'slots' && third === 'chunks' && second !== undefined && fourth !== undefined && number.test(second) && number.test(fourth)) {
    return { page: 'chunk', slot: Number(second), chunk: Number(fourth) };
  }
  return { page: 'missing', path };
}

/** What the gateway is asked for a search, and the kind of match that the text prefers. It may be a page's URL. */
export function readSearch(text: string): { q: string; kind: string | undefined } {
  const [, word, named] = /(?:^|\/)(block|slot|checkpoint|tx|transaction|address|token|account)s?[/ ]+([^?]+?)\/?(?:\?.*)?$/i.exec(text) ?? [];
  const key = named ?? text;
  return {
    q: ungroup(key.replace(/^#/, '').replace('/chunks/', '/')),
    kind: word?.toLowerCase() ?? (key.startsWith('#') ? 'checkpoint' : undefined),
  };
}

/** The path of what a search found. */
export function pathOf(kind: string, key: string): string {
  switch (kind) {
    case 'transaction':
      return `/tx/${key}`;
    case 'block':
      return `/blocks/${key}`;
    case 'slot':
      return `/slots/${key}`;
    case 'chunk':
      return `/slots/${key.replace('/', '/chunks/')}`;
    case 'checkpoint':
      return `/checkpoints/${key}`;
    default:
      return `/address/${key}`;
  }
}

function decode(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}
