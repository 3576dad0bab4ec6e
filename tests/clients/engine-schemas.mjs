// Checks calls of the Engine API, one JSON line each in FILE, against ethereum/execution-apis.
// Usage: node engine-schemas.mjs CHECKOUT FILE. It prints what differs, and the fields that the schemas lack.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import Ajv from "ajv";
import { parse } from "yaml";

const [checkout, file] = process.argv.slice(2);
const load = (folder) => readdirSync(join(checkout, folder))
  .map((name) => parse(readFileSync(join(checkout, folder, name), "utf8")));
const schemas = Object.assign({}, ...load("src/schemas"), ...load("src/engine/openrpc/schemas"));
const methods = load("src/engine/openrpc/methods").flat();
const ajv = new Ajv({ strict: false, validateSchema: false });
const found = new Set();
for (const { method, params } of readFileSync(file, "utf8").trim().split("\n").map((line) => JSON.parse(line))) {
  const wanted = methods.find(({ name }) => name === method).params;
  if (wanted.length !== params.length) found.add(`${method} has ${params.length} parameters`);
  wanted.forEach(({ schema }, i) => {
    if (!ajv.validate({ ...schema, components: { schemas } }, params[i])) found.add(`${method}: ${ajv.errorsText()}`);
    const known = schemas[schema.$ref?.split("/").at(-1)]?.properties;
    for (const field of known ? Object.keys(params[i]) : []) if (!(field in known)) found.add(field);
  });
}
console.log([...found].sort().join(" "));
