// A minimal block builder without an EVM: first come, first served. See docs/reference/builder-api.md.
// Usage: tsx builder.ts PORT SECRET_FILE CHAIN_ID. It prints each call of the Engine API as a line of JSON.
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { keccak256, type Hex } from "viem";
import { WebSocketServer } from "ws";

type Call = { id: number; method: string; params: unknown[] };
type Attributes = {
  parentBeaconBlockRoot: Hex;
  suggestedFeeRecipient: Hex;
  prevRandao: Hex;
  gasLimit: Hex;
  timestamp: Hex;
  transactions: Hex[];
  chunk: { blockNumber: Hex; extraData: Hex; baseFeePerGas: Hex; intervalMs: Hex };
};

const [port = "", secretFile = "", chainId = ""] = process.argv.slice(2);
const secret = Buffer.from(readFileSync(secretFile, "utf8").trim(), "hex");
const waiting = new Set<Hex>();
let open: { id: string; timer: NodeJS.Timeout } | undefined;

function isAuthorized(request: IncomingMessage): boolean {
  const token = (request.headers.authorization ?? "").slice("Bearer ".length);
  const [header = "", claims = "", signature = ""] = token.split(".");
  const expected = createHmac("sha256", secret).update(`${header}.${claims}`).digest();
  const given = Buffer.from(signature, "base64url");
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return false;
  const { iat } = JSON.parse(Buffer.from(claims, "base64url").toString()) as { iat: number };
  return Math.abs(iat - Date.now() / 1000) <= 60;
}

function begin(parent: Hex, attributes: Attributes): string {
  const id = `0x${randomBytes(8).toString("hex")}`;
  const base = {
    parent_hash: parent,
    parent_beacon_block_root: attributes.parentBeaconBlockRoot,
    fee_recipient: attributes.suggestedFeeRecipient,
    prev_randao: attributes.prevRandao,
    gas_limit: attributes.gasLimit,
    timestamp: attributes.timestamp,
    block_number: attributes.chunk.blockNumber,
    extra_data: attributes.chunk.extraData,
    base_fee_per_gas: attributes.chunk.baseFeePerGas,
  };
  let index = 0;
  const send = () => {
    const transactions = [...(index === 0 ? attributes.transactions : []), ...waiting];
    const frame = JSON.stringify({ payload_id: id, index, base: index === 0 ? base : null, diff: { transactions } });
    stream.clients.forEach((client) => client.send(frame));
    waiting.clear();
    index++;
  };
  clearInterval(open?.timer);
  open = { id, timer: setInterval(send, Math.min(50, Number(attributes.chunk.intervalMs))) };
  send();
  return id;
}

function answer({ id, method, params }: Call) {
  if (method.startsWith("engine_")) console.log(JSON.stringify({ method, params }));
  switch (method) {
    case "eth_chainId":
      return { jsonrpc: "2.0", id, result: `0x${BigInt(chainId).toString(16)}` };
    case "eth_sendRawTransaction":
      waiting.add(params[0] as Hex);
      return { jsonrpc: "2.0", id, result: keccak256(params[0] as Hex) };
    case "engine_forkchoiceUpdatedV3": {
      const [{ headBlockHash }, attributes] = params as [{ headBlockHash: Hex }, Attributes];
      const payloadStatus = { status: "VALID", latestValidHash: headBlockHash };
      return { jsonrpc: "2.0", id, result: { payloadStatus, payloadId: begin(headBlockHash, attributes) } };
    }
    case "engine_getPayloadV4":
      // Without an EVM there is no payload to give. The proposer only needs the frames to stop.
      if (open?.id === params[0]) clearInterval(open?.timer);
      return { jsonrpc: "2.0", id, error: { code: -38001, message: "Unknown payload" } };
    default:
      return { jsonrpc: "2.0", id, error: { code: -32601, message: "Method not found" } };
  }
}

const server = createServer((request, response) => {
  if (!isAuthorized(request)) return void response.writeHead(401).end();
  response.setHeader("content-type", "application/json");
  json(request)
    .then((body) => response.end(JSON.stringify(Array.isArray(body) ? body.map(answer) : answer(body as Call))))
    .catch(() => response.writeHead(400).end());
});
const stream = new WebSocketServer({ server, verifyClient: ({ req }: { req: IncomingMessage }) => isAuthorized(req) });
server.listen(Number(port), "127.0.0.1");
