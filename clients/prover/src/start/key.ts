import { scryptSync as nativeScrypt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { scryptSync } from 'ethers/crypto';
import { decryptKeystoreJsonSync, isKeystoreJson, Wallet } from 'ethers/wallet';
import { describe, Fatal } from '../base/errors.js';

// OpenSSL's is several times faster, but rejects a large N with r = 1, which old keystores have.
scryptSync.register((password, salt, N, r, p, length) => r === 1
  ? scryptSync._(password, salt, N, r, p, length)
  : nativeScrypt(password, salt, length, { N, r, p, maxmem: 2 ** 31 }));

export function openKeystore(file: string, passwordFile: string | undefined): Wallet {
  try {
    const password = passwordFile === undefined
      ? process.env.PRECONF_KEY_PASSWORD
      : readFileSync(passwordFile, 'utf8').replace(/[\r\n]+$/, '');
    if (password === undefined) throw new Error('give --password-file, or set PRECONF_KEY_PASSWORD');
    const json = readFileSync(file, 'utf8');
    // A parser's message would quote the file, which may be a bare key.
    if (!isKeystoreJson(json)) throw new Error('it is no keystore of version 3');
    return new Wallet(decryptKeystoreJsonSync(json, Buffer.from(password)).privateKey);
  } catch (error) {
    const reason = (error as { shortMessage?: string }).shortMessage ?? describe(error);
    throw new Fatal(`The keystore ${file} cannot be opened: ${reason}`);
  }
}
