import { createDecipheriv, pbkdf2Sync, scryptSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { scryptSync as plainScrypt } from 'ethers/crypto';
import { getBytes, toBeHex, toBigInt } from 'ethers/utils';
import { isKeystoreJson, Wallet } from 'ethers/wallet';
import { equal } from '../base/bytes.js';
import { keccak } from '../base/crypto.js';
import { demand, describe, Fatal } from '../base/errors.js';

interface Sealed {
  cipher: string;
  cipherparams: { iv: string };
  ciphertext: string;
  kdf: string;
  kdfparams: { salt: string; n: number; r: number; p: number; c: number; prf: string };
  mac: string;
}

/** UTF-8, or what a byte order mark says. PowerShell writes UTF-16. */
const readText = (file: string): string => legacyHookDecode(readFileSync(file), 'utf-8');
const bytesOf = (hex: string): Buffer => Buffer.from(hex.replace(/^0x/, ''), 'hex');

/** Some writers store a key or an IV as a number: without leading zeros, or with a sign byte. Ethers rejects those. */
function padded(number: Uint8Array, length: number): string {
  const value = toBigInt(number);
  demand(value < 1n << BigInt(8 * length), `its key or IV has more than ${length} bytes`);
  return toBeHex(value, length);
}

function derive({ kdf, kdfparams: { salt, n, r, p, c, prf } }: Sealed, password: Buffer): Uint8Array {
  if (kdf === 'pbkdf2') return pbkdf2Sync(password, bytesOf(salt), c, 32, prf.replace('hmac-', ''));
  demand(kdf === 'scrypt', 'its key derivation is neither scrypt nor pbkdf2');
  // OpenSSL's is several times faster, but rejects a large N with r = 1, which old keystores have.
  return r === 1
    ? getBytes(plainScrypt(password, bytesOf(salt), n, r, p, 32))
    : scryptSync(password, bytesOf(salt), 32, { N: n, r, p, maxmem: 2 ** 31 });
}

function decrypt(json: string, password: string): Wallet {
  // A parser's message would quote the file, which may be a bare key.
  demand(isKeystoreJson(json), 'it is no keystore of version 3');
  const file = JSON.parse(json) as { address?: string; crypto?: Sealed; Crypto?: Sealed };
  const sealed = file.crypto ?? file.Crypto;
  demand(sealed?.cipher === 'aes-128-ctr', 'its cipher is not aes-128-ctr');
  const ciphertext = bytesOf(sealed.ciphertext);
  // The MAC does not cover the IV, so only the address tells a short one from a damaged one.
  demand(bytesOf(sealed.cipherparams.iv).length === 16 || !!file.address, 'its IV has not 16 bytes');
  // Geth encrypts with a password's bytes, and ethers with those of its NFKC. No file says which.
  for (const form of new Set([password, password.normalize('NFKC')])) {
    const derived = derive(sealed, Buffer.from(form));
    if (!equal(keccak(Buffer.concat([derived.subarray(16), ciphertext])), bytesOf(sealed.mac))) continue;
    const iv = bytesOf(padded(bytesOf(sealed.cipherparams.iv), 16));
    const key = createDecipheriv('aes-128-ctr', derived.subarray(0, 16), iv).update(ciphertext);
    const wallet = new Wallet(padded(key, 32));
    demand(!file.address || equal(bytesOf(file.address), bytesOf(wallet.address)), 'it has the key of another address');
    return wallet;
  }
  throw new Error(`incorrect password${/\s$/.test(password) ? '; it ends with a blank, which is a part of it' : ''}`);
}

export function openKeystore(file: string, passwordFile: string | undefined): Wallet {
  try {
    const password = passwordFile === undefined
      ? process.env.PRECONF_KEY_PASSWORD?.replace(/\r+$/, '')
      : readText(passwordFile).replace(/[\r\n]*\n$/, '');
    demand(password !== undefined, 'give --password-file, or set PRECONF_KEY_PASSWORD');
    return decrypt(readText(file), password);
  } catch (error) {
    const reason = (error as { shortMessage?: string }).shortMessage ?? describe(error);
    throw new Fatal(`The keystore ${file} cannot be opened: ${reason}`);
  }
}
