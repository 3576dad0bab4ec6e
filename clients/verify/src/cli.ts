#!/usr/bin/env node
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { isVetoed } from './l1.js';
import { verify, verifyOnL1, type Trust } from './verify.js';

const usage = `Usage: preconf-verify PROOF.json [--l1 URL] [--chain ID] [--rollup ADDRESS] [--committee COMMITMENT] [--slots-per-epoch N] [--allow-revert] [--json]

Checks a proof against L1 (--l1, or the variable PRECONF_L1), or offline against --committee, and names the highest status
that it has checked. Exit code 0: valid; 1: a check fails, or nothing could be checked; 2: no proof, bad arguments, or L1
does not answer; 3: valid, but the transaction has reverted, which --allow-revert makes 0; 4: valid, but a veto on L1 can
take the transaction back.`;

try {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { l1: { type: 'string' }, chain: { type: 'string' }, rollup: { type: 'string' }, committee: { type: 'string' }, 'slots-per-epoch': { type: 'string' }, 'allow-revert': { type: 'boolean' }, json: { type: 'boolean' }, help: { type: 'boolean' } },
  });
  const [file] = positionals;
  if (values.help === true || file === undefined || positionals.length > 1) {
    console.log(usage);
    process.exit(values.help === true ? 0 : 2);
  }
  const trust: Trust = {
    ...(values.chain === undefined ? {} : { chainId: whole(values.chain, '--chain') }), ...(values.rollup === undefined ? {} : { rollup: values.rollup }), ...(values.committee === undefined ? {} : { committee: values.committee }),
    ...(values['slots-per-epoch'] === undefined ? {} : { slotsPerEpoch: whole(values['slots-per-epoch'], '--slots-per-epoch') }),
  };
  const document: unknown = JSON.parse(readText(file));
  // The node takes a list of endpoints in this variable.
  const [l1 = ''] = (values.l1 ?? process.env['PRECONF_L1'] ?? '').trim().split(',');
  const verdict = l1 === '' ? verify(document, trust) : await verifyOnL1(document, l1, trust);
  const isUnderVeto = l1 !== '' && verdict.isValid && verdict.proven !== 'finalized' && await isVetoed(l1, verdict.rollup);
  if (isUnderVeto) {
    console.error('warning: a prover has vetoed a proof, which can take back all that is not finalized');
  }
  if (values.json === true) {
    console.log(JSON.stringify(verdict, null, 2));
  } else {
    console.log(`transaction ${verdict.transaction} of chain ${verdict.chainId}, rollup ${verdict.rollup}`);
    for (const { status, isValid, fault, detail, toConfirm } of verdict.rungs) {
      const need = toConfirm !== null ? 'needs L1' : verdict.committee === null ? 'the proof names no committee' : 'needs L1 or --committee';
      const [mark, text] = isValid ? ['right', detail] : fault === null ? ['unchecked', need] : ['WRONG', `${fault}: ${detail}`];
      console.log(`${mark.padEnd(10)} ${status.padEnd(13)} ${text}`);
    }
    if (verdict.sender !== null) {
      console.log(`sender     ${verdict.sender}`);
    }
    if (verdict.call !== null) {
      console.log(`pays       ${verdict.call.value} wei to ${verdict.call.to ?? 'a new contract'}`);
    }
    for (const log of verdict.logs ?? []) {
      console.log(`log        ${[log.address, ...log.topics, log.data].join(' ')}`);
    }
    if (verdict.isValid && verdict.rungs.find((rung) => rung.status === verdict.proven)!.liable !== null) {
      console.log('note       signing twice costs the producer a penalty, not its whole stake;');
      console.log('           only a second message of the same kind at the same slot and position counts');
    }
    if (verdict.isValid && verdict.succeeded !== true) {
      console.log(verdict.succeeded === null
        ? 'note       this proof has no receipt, so the transaction may have reverted'
        : 'REVERTED   the transaction has paid nothing but its fee');
    }
    const isSound = verdict.rungs.every((rung) => rung.fault === null);
    const shown = verdict.proven === null ? '' : `; shown up to ${verdict.proven}`;
    const why = isSound ? ': nothing is checked; set PRECONF_L1, or give --committee' : shown;
    console.log(verdict.isValid ? `valid: ${verdict.proven}` : `not valid${why}`);
  }
  const hasReverted = verdict.succeeded === false && values['allow-revert'] !== true;
  process.exitCode = !verdict.isValid ? 1 : hasReverted ? 3 : isUnderVeto ? 4 : 0;
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 2;
}

// Editors and PowerShell save text with a byte order mark, also as UTF-16. The decoder drops the mark.
function readText(file: string): string {
  const bytes = readFileSync(file);
  const mark = bytes.subarray(0, 2).toString('hex');
  return new TextDecoder(mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8').decode(bytes);
}

function whole(text: string, option: string): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value) || value === 0) {
    throw new Error(`${option} is "${text}"; a whole number above 0 is expected`);
  }
  return value;
}
