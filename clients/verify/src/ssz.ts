// The SSZ form of the flashblock stream's frames, and the hash that links them.
import {
  BooleanType, ByteListType, ByteVectorType, ContainerType, ListBasicType, ListCompositeType, UintBigintType,
  type Type,
} from '@chainsafe/ssz';

export type Base = {
  parent_beacon_block_root: string; parent_hash: string; fee_recipient: string; prev_randao: string;
  extra_data: string; block_number: string; gas_limit: string; timestamp: string; base_fee_per_gas: string;
};
export type Diff = {
  state_root: string; receipts_root: string; logs_bloom: string; gas_used: string; block_hash: string;
  transactions: string[]; withdrawals_root: string; blob_gas_used?: string | undefined;
};
export type Frame = {
  version: string; payload_id: string; parent_flash_hash: string | null; index: number; base?: Base | undefined;
  diff: Diff; is_last: boolean;
  metadata: {
    block_number: number; prev_flashblock_id?: string; receipts?: Record<string, object>;
    new_account_balances?: Record<string, string>;
  };
};

export const version = '0x00000001';

const maxItems = 2 ** 20;
const uint8 = new UintBigintType(1);
const uint64 = new UintBigintType(8);
const uint256 = new UintBigintType(32);
const address = new ByteVectorType(20);
const bytes32 = new ByteVectorType(32);
const bytes = new ByteListType(2 ** 30);
const optionalUint64 = new ListBasicType(uint64, 1);

const base = new ContainerType({
  parent_beacon_block_root: bytes32, parent_hash: bytes32, fee_recipient: address, prev_randao: bytes32,
  block_number: uint64, gas_limit: uint64, timestamp: uint64, extra_data: new ByteListType(32),
  base_fee_per_gas: uint256,
});
const withdrawal = new ContainerType({ index: uint64, validatorIndex: uint64, address, amount: uint64 });
const diff = new ContainerType({
  state_root: bytes32, receipts_root: bytes32, logs_bloom: new ByteVectorType(256), gas_used: uint64,
  block_hash: bytes32, transactions: new ListCompositeType(bytes, maxItems),
  withdrawals: new ListCompositeType(withdrawal, 16), withdrawals_root: bytes32, blob_gas_used: optionalUint64,
});
const account = new ContainerType({
  address, balance: new ListBasicType(uint256, 1), nonce: uint64, code: new ListCompositeType(bytes, 1),
  storage_slots: new ListCompositeType(new ContainerType({ key: bytes32, value: bytes32 }), maxItems),
});
const result = new ContainerType({
  status: uint8, gas_used: uint64, contract_address: new ListCompositeType(address, 1),
});
const log = new ContainerType({ address, topics: new ListCompositeType(bytes32, 4), data: bytes });
const receipt = new ContainerType({
  hash: bytes32, type: uint8, status: uint8, cumulativeGasUsed: uint64, logs: new ListCompositeType(log, maxItems),
  depositNonce: optionalUint64, depositReceiptVersion: optionalUint64,
});
const metadata = new ContainerType({
  accounts: new ListCompositeType(account, maxItems),
  transactions: new ListCompositeType(result, maxItems),
  new_account_balances: new ListCompositeType(new ContainerType({ address, balance: uint256 }), maxItems),
  receipts: new ListCompositeType(receipt, maxItems),
  prev_flashblock_id: bytes,
});
const signed = new ContainerType({
  chain_id: uint64, rollup: address, slot: uint64, producer: address, chunk: uint64, block_number: uint64,
  previous: bytes32, is_last: new BooleanType(), timestamp_ms: uint64, signed_index: optionalUint64,
  signed_transactions: optionalUint64, signature: new ByteVectorType(65),
});
const payload = new ContainerType({
  version: new ByteVectorType(4), payload_id: new ByteVectorType(8),
  parent_flash_hash: new ListCompositeType(bytes32, 1), index: uint64, static: new ListCompositeType(base, 1),
  diff, metadata, signed: new ListCompositeType(signed, 1),
});

type Payload = ReturnType<typeof payload.defaultValue>;

const hexOf = (data: Uint8Array): string => `0x${Buffer.from(data).toString('hex')}`;

/** A list of at most one element is an optional value. */
function valueOf(type: Type<unknown>, json: unknown): unknown {
  if (type instanceof ContainerType) {
    const fields = Object.entries(type.fields as Record<string, Type<unknown>>);
    return Object.fromEntries(fields.map(([key, field]) => [key, valueOf(field, (json as never)[key])]));
  }
  if (type instanceof ListBasicType || type instanceof ListCompositeType) {
    const items = json === undefined || json === null ? [] : type.limit === 1 ? [json] : (json as unknown[]);
    return items.map((item) => valueOf(type.elementType as Type<unknown>, item));
  }
  return type instanceof UintBigintType ? BigInt(json as string) : type.fromJson(json);
}

function jsonOf(type: Type<unknown>, value: unknown): unknown {
  if (type instanceof ContainerType) {
    const fields = Object.entries(type.fields as Record<string, Type<unknown>>);
    return Object.fromEntries(fields.map(([key, field]) => [key, jsonOf(field, (value as never)[key])]));
  }
  if (type instanceof ListBasicType || type instanceof ListCompositeType) {
    const items = (value as unknown[]).map((item) => jsonOf(type.elementType as Type<unknown>, item));
    return type.limit === 1 ? items[0] : items;
  }
  return typeof value === 'bigint' ? `0x${value.toString(16)}` : type.toJson(value);
}

function payloadOf(frame: Frame): Payload {
  const { new_account_balances: balances = {}, receipts = {}, prev_flashblock_id: previous = '' } = frame.metadata;
  return valueOf(payload, {
    ...frame,
    static: frame.base,
    signed: frame,
    metadata: {
      ...frame.metadata,
      new_account_balances: Object.entries(balances).map(([key, balance]) => ({ address: key, balance })),
      receipts: Object.entries(receipts).map(([hash, fields]) => ({ hash, ...fields })),
      prev_flashblock_id: hexOf(Buffer.from(previous)),
    },
  }) as Payload;
}

/** What the next frame of the chunk has as its parent_flash_hash. */
export function flashHash(frame: Frame): string {
  return hexOf(payload.hashTreeRoot({ ...payloadOf(frame), metadata: metadata.defaultValue() }));
}

export function encodeFrame(frame: Frame): Uint8Array {
  return payload.serialize(payloadOf(frame));
}

/** Gives a frame with the keys of the JSON form. */
export function decodeFrame(encoded: Uint8Array): Frame {
  const value = payload.deserialize(encoded);
  const { static: fields, signed: part, ...frame } =
    jsonOf(payload, value) as Frame & { static?: Base; signed: object };
  const { new_account_balances: balances, receipts, prev_flashblock_id: previous } = value.metadata;
  return {
    ...frame,
    ...part,
    parent_flash_hash: frame.parent_flash_hash ?? null,
    index: Number(value.index),
    base: fields,
    metadata: {
      ...frame.metadata,
      block_number: Number(value.signed[0]?.block_number),
      new_account_balances:
        Object.fromEntries(balances.map((one) => [hexOf(one.address), `0x${one.balance.toString(16)}`])),
      receipts: Object.fromEntries(receipts.map((one) => [hexOf(one.hash), jsonOf(receipt, one) as object])),
      prev_flashblock_id: Buffer.from(previous).toString(),
    },
  };
}
