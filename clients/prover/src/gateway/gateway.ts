import { fromHex, quantity, type Hex } from '../base/bytes.js';
import { demand } from '../base/errors.js';
import { Refused, type Server } from '../base/http.js';
import { decodeBlock, decodeHeader, type Block, type Header } from '../rules/header.js';
import { listRoot, preimagesOf, type Preimages } from '../state/trie.js';

function strings(value: unknown): string[] {
  demand(Array.isArray(value) && value.every((item) => typeof item === 'string'), 'a list of bytes is expected');
  return value;
}

/** What the prover reads from a gateway, which it does not trust. */
export class Gateway {
  constructor(readonly server: Pick<Server, 'name' | 'call'>) {}

  async header(id: bigint | 'committed'): Promise<Header> {
    return decodeHeader(await this.raw('debug_getRawHeader', id));
  }

  async block(number: bigint): Promise<Block> {
    return decodeBlock(await this.raw('debug_getRawBlock', number));
  }

  /** Its trie nodes and codes. The prover has the headers itself, and needs no keys. */
  async witness({ hash }: Header): Promise<string[]> {
    const witness = await this.server.call<{ state: unknown; codes: unknown } | null>('debug_executionWitness', hash);
    return [...strings(witness?.state), ...strings(witness?.codes)];
  }

  async receipts({ number, receiptsRoot }: Header): Promise<Uint8Array[]> {
    const receipts = strings(await this.server.call('debug_getRawReceipts', quantity(number))).map(fromHex);
    demand(listRoot(receipts) === receiptsRoot, "the gateway's receipts do not give the block's receiptsRoot");
    return receipts;
  }

  /** The trie nodes that lead to an account and some of its slots. */
  async proof({ number }: Header, address: Hex, positions: Hex[]): Promise<Preimages> {
    const answer = await this.server.call<{ accountProof: unknown; storageProof: { proof: unknown }[] }>(
      'eth_getProof', address, positions, quantity(number));
    const lists = [answer.accountProof, ...answer.storageProof.map(({ proof }) => proof)];
    return preimagesOf(lists.flatMap(strings).map(fromHex));
  }

  private async raw(method: string, id: bigint | string): Promise<Uint8Array> {
    const bytes = await this.server.call(method, typeof id === 'string' ? id : quantity(id));
    if (bytes === null) throw new Refused(`${this.server.name} lacks block ${id}`, 200);
    return fromHex(bytes);
  }
}
