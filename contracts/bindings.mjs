// Writes the C# bindings of the contracts from their artifacts: node bindings.mjs [--check].
// It writes only the members that the product names. See "Bindings" in README.md.
import { hash } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));

// A number is read as a ulong, so a larger one is malformed. Results and fields with these names may be larger.
const wide = new Set([
  'allowance', 'amount', 'approvals', 'balance', 'balanceOf', 'dailyLimit', 'deposits', 'due', 'nonce', 'owed',
  'refilled', 'requiredStake', 'reserve', 'reward', 'rollBackVotes', 'seats', 'share', 'stake', 'surplus', 'target',
  'term', 'toAll', 'toKeys', 'unbackedEther', 'value', 'redirectableAt', 'MessagePassed.gasLimit',
  'Payout.challengedUntil', 'Payout.pausedUntil',
]);

const pascal = (name) => (name === name.toUpperCase() ? name.toLowerCase() : name)
  .replace(/(?:^|_+)(.?)/g, (_, first) => first.toUpperCase());
const list = (items, each) => items.map(each).join(', ');
const typeOf = (one) => (one.components ? `(${typesOf(one.components)})${one.type.slice('tuple'.length)}` : one.type);
const typesOf = (all) => all.map(typeOf).join(',');
const digestOf = (entry) => hash('keccak-256', `${entry.name}(${typesOf(entry.inputs)})`);
const selectorOf = (entry) => `0x${digestOf(entry).slice(0, 8)}`;
const elementOf = (array) => ({ ...array, type: array.type.slice(0, -2) });
const isArray = (one) => one.type.endsWith('[]');
const isDynamic = (one) => isArray(one) || ['bytes', 'string'].includes(one.type) || !!one.components?.some(isDynamic);
const abiOf = (file) => JSON.parse(readFileSync(file, 'utf8')).abi;
const plain = { address: 'Address', bool: 'Boolean', bytes: 'Bytes', bytes32: 'Hash', string: 'Bytes' };
const aliases = { Boolean: 'bool', Hash: 'Hash256', UInt64: 'ulong' };
const structs = new Map();

function struct(one, fields, members = '') {
  const name = /(\w+)(\[\])?$/.exec(one.internalType)[1];
  const head = `public readonly record struct ${name}(${list(one.components, fields(name))})`;
  const known = structs.get(name) ?? { head };
  if (known.head !== head) throw new Error(`Two structs are named ${name}: ${known.head} and ${head}`);
  structs.set(name, { head, members: known.members || members });
  return `Solidity.${name}`;
}

/** The C# type of an argument. The contract judges the range of a number, as it does for any other caller. */
function argument(one) {
  if (isArray(one)) return `IEnumerable<${argument(elementOf(one))}>`;
  if (one.components) {
    const members = `object[] IAbiStruct.Fields => [${list(one.components, ({ name }) => pascal(name))}];`;
    return struct(one, () => (field) => `${argument(field)} ${pascal(field.name)}`, members);
  }
  if (one.type.startsWith('uint')) return one.type.slice('uint'.length) <= 64 ? 'ulong' : 'UInt256';
  return one.type === 'string' ? one.type : aliases[plain[one.type]] ?? plain[one.type];
}

/** The C# type of a result, and the expression that reads it. */
function result(one, owner, reader = 'r') {
  if (isArray(one)) {
    const { type, read } = result(elementOf(one), owner);
    return { type: `ImmutableArray<${type}>`, read: `${reader}.Array(static (ref r) => ${read})` };
  }
  if (one.components) {
    const type = struct(one, (name) => (field) => `${result(field, name).type} ${pascal(field.name)}`);
    const read = (from) => `new ${type}(${list(one.components, (f) => result(f, type.split('.')[1], from).read)})`;
    return { type, read: isDynamic(one) ? `${reader}.Dynamic(static (ref r) => ${read('r')})` : read(reader) };
  }
  const isWide = one.type.slice('uint'.length) > 64
    && (wide.has(one.name || owner) || wide.has(`${owner}.${one.name}`));
  const method = one.type.startsWith('uint') ? `UInt${isWide ? 256 : 64}` : plain[one.type];
  return { type: aliases[method] ?? method, read: `${reader}.${method}()` };
}

function results(all, owner, readerOf = () => 'r') {
  const each = all.map((one) => result(one, owner, readerOf(one)));
  return all.length === 1 ? each[0] : {
    type: `(${list(each, ({ type }, i) => `${type} ${pascal(all[i].name)}`)})`,
    read: `(${list(each, ({ read }) => read)})`,
  };
}

/** A later version may append fields to a struct. Those are left out, so that every version's answer can be read. */
function outputsOf(entry, contract) {
  const older = globSync(`contracts/released/${contract}.*.json`).flatMap(abiOf)
    .filter((other) => other.type === 'function' && digestOf(other) === digestOf(entry));
  const [only, ...more] = entry.outputs;
  if (more.length > 0 || only.type !== 'tuple') return entry.outputs;
  const common = Math.min(...[entry, ...older].map(({ outputs }) => outputs[0].components.length));
  return [{ ...only, components: only.components.slice(0, common) }];
}

function call(entry, contract, member) {
  const names = entry.inputs.map(({ name }, i) => name.replace(/_$/, '').replace(/^lock$/, '@lock') || `key${i + 1}`);
  const inputs = names.length === 0 ? '' : `(${list(entry.inputs, (one, i) => `${argument(one)} ${names[i]}`)})`;
  const values = `"${typesOf(entry.inputs).replace(/uint\d+/g, 'uint256')}", [${names.join(', ')}]`;
  if (entry.type === 'constructor') return `public static Bytes ${member}${inputs} => AbiCall.Encode(${values});`;
  const data = inputs ? `AbiCall.Encode(${selectorOf(entry)}, ${values})` : `AbiCall.Selector(${selectorOf(entry)})`;

  // The judge's views are the evidence that the rollup is sent. The treasury's distribution is simulated first.
  const isView = ['view', 'pure'].includes(entry.stateMutability) && !contract.startsWith('FaultJudge');
  if (!isView && entry.name !== 'distribute') return `public static Bytes ${member}${inputs} => ${data};`;
  const { type, read } = results(outputsOf(entry, contract), entry.name);
  return `public static ContractView<${type}> ${member}${inputs} => new(${data}, static (ref r) => ${read});`;
}

function readCall(entry, member) {
  const { type, read } = results(entry.inputs, entry.name);
  return `public static ${type}? ${member}(Bytes call) => `
    + `AbiReader.ReadCall(call, ${selectorOf(entry)}, static (ref r) => ${read});`;
}

function readEvent(entry, member) {
  const { type, read } = results(entry.inputs, entry.name, ({ indexed }) => (indexed ? 'key' : 'r'));
  return `public static ${type}? ${member}(ImmutableArray<Hash256> topics, Bytes data) => `
    + `AbiReader.ReadEvent(topics, data, ${entry.name}Topic, static (ref key, ref r) => ${read});`;
}

/** Everything that a contract's class can have, by name. */
function* offers(abi, contract) {
  for (const entry of abi) {
    const name = pascal(entry.name ?? entry.type);
    if (entry.type === 'function' || entry.type === 'constructor') yield [name, () => call(entry, contract, name)];
    if (entry.type === 'function') {
      yield [`Read${name}`, () => readCall(entry, `Read${name}`)];
      yield [`${name}Selector`, () => `public static Bytes ${name}Selector => AbiCall.Selector(${selectorOf(entry)});`];
    } else if (entry.type === 'event') {
      yield [`${name}Event`, () => readEvent(entry, `${name}Event`)];
      yield [`${name}Topic`, () => `public static Hash256 ${name}Topic { get; } = `
        + `Hash256.Parse("0x${digestOf(entry)}");`];
    }
  }
}

/** Breaks a line at 120 columns: after its arrow if it can, else after a comma, which may be inside a string. */
function wrap(text, indent, next = `${indent}    `) {
  const line = indent + text;
  if (line.length <= 120) return line;
  const head = line.slice(0, 121);
  const arrow = /^.*?(?:=>| =)(?= )/.exec(head)?.[0].length;
  const at = (text.startsWith('public') || text.startsWith('object')) && arrow || head.lastIndexOf(', ') + 1;
  if (at > 0) return `${line.slice(0, at)}\n${wrap(line.slice(at + 1), next, next)}`;
  const comma = head.lastIndexOf(',', 118) + 1;
  return `${line.slice(0, comma)}"\n${wrap(`+ "${line.slice(comma)}`, next, next)}`;
}

function source(folder, name, summary, members) {
  const body = members.join('\n');
  const isLegacy = folder.includes('Legacy');
  const imports = [
    body.includes('ImmutableArray') && 'System.Collections.Immutable',
    'Cloud.Ethereum.Primitives',
    'Cloud.L1.Abi',
    isLegacy && body.includes('Solidity.') && 'Cloud.L1.Bindings',
  ];
  return `// <auto-generated> by contracts/bindings.mjs </auto-generated>
#pragma warning disable CS1591 // The contract's source documents each member.
${imports.filter(Boolean).map((one) => `using ${one};\n`).join('')}
namespace Cloud.${folder.split('/').slice(1).join('.')};

/// <summary>${summary}</summary>
${isLegacy ? 'internal' : 'public'} static class ${name}
{
${body}
}
`;
}

const newest = 'Core/L1/Bindings';
const sources = globSync('{Core,Cli,Gateway,Grains,Host,Silo,Testing}/**/*.cs');
const isBinding = (file) => dirname(file).endsWith('/Bindings');
const uses = sources.filter((file) => !isBinding(file))
  .flatMap((file) => [...readFileSync(file, 'utf8').matchAll(/\b([A-Z]\w+)Abi\s*\.(\w+)/g)]);
const files = new Map();
for (const [contract, named] of [...Map.groupBy(uses, (use) => use[1])].sort()) {
  // Rollup2Abi is the rollup of version 2.
  const released = contract.replace(/\d+$/, '.$&');
  const [from, folder] = released === contract ? ['artifacts', newest] : ['released', 'Core/Legacy/Bindings'];
  const artifact = `contracts/${from}/${released}.json`;
  const offered = new Map(offers(abiOf(artifact), contract));
  const members = new Set(named.flatMap(([, , member]) => [member, member.replace(/Event$/, 'Topic')]));

  // A name that the contract lacks is left to the compiler.
  const lines = [...members].sort().filter((name) => offered.has(name))
    .map((name) => wrap(offered.get(name)(), '    '));
  const summary = `The part of ${artifact} that the product uses.`;
  files.set(`${folder}/${contract}Abi.cs`, source(folder, `${contract}Abi`, summary, lines));
}

const declared = [...structs.keys()].sort().map((name) => structs.get(name)).map(({ head, members }) => (members
  ? `${wrap(`${head} : IAbiStruct`, '    ')}\n    {\n${wrap(members, '        ')}\n    }`
  : wrap(`${head};`, '    ')));
files.set(`${newest}/Solidity.cs`, source(newest, 'Solidity', "The contracts' structs.", declared));

const stale = [...new Set([...sources.filter(isBinding), ...files.keys()])]
  .filter((file) => !existsSync(file) || readFileSync(file, 'utf8') !== files.get(file));
if (process.argv[2] === '--check' && stale.length > 0) {
  console.error(`Stale: ${stale.join(', ')}. Run node contracts/bindings.mjs.`);
  process.exit(1);
}

for (const file of stale) {
  mkdirSync(dirname(file), { recursive: true });
  if (files.has(file)) writeFileSync(file, files.get(file));
  else rmSync(file);
}
