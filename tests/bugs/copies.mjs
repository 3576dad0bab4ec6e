// Builds changed copies of the node's assemblies, and leaves the checkout's sources as they are.
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));

/**
 * @typedef {{ name: string, file: string, text: string, replacement: string }} Change
 * @param {string} folder
 * @param {Change} change
 */
export function apply(folder, { name, file, text, replacement }) {
  const parts = readFileSync(join(folder, file), 'utf8').split(text);
  if (parts.length !== 2) throw new Error(`${name}: ${file} does not have exactly once: ${text}`);
  writeFileSync(join(folder, file), parts.join(replacement));
}

/**
 * @param {string} project A folder in Core. The projects that it uses must be built.
 * @param {Change[]} changes
 * @param {string} programs The folder that gets the assembly.
 * @param {string} source One more file of C#.
 */
export function buildChanged(project, changes, programs, source = '') {
  // As deep as the original, so that its relative paths hold.
  const [name, assembly] = [`Planted.${project}`, `Cloud.${project}`];
  const folder = join(root, 'artifacts', name);
  rmSync(folder, { recursive: true, force: true });
  cpSync(join(root, 'Core', project), folder, { recursive: true });
  for (const change of changes) apply(folder, change);
  writeFileSync(join(folder, 'Planted.cs'), source);

  const names = `<AssemblyName>${assembly}</AssemblyName><RootNamespace>${assembly}</RootNamespace>`;
  // The SDK finds no sources below its artifacts by itself.
  const sources = '<ItemGroup><Compile Include="**/*.cs" /></ItemGroup>';
  writeFileSync(join(folder, `${name}.csproj`), readFileSync(join(folder, `${project}.csproj`), 'utf8')
    .replaceAll(/"\.\.\/(?=\w)/g, '"../../Core/')
    .replace('</Project>', `<PropertyGroup>${names}</PropertyGroup>${sources}</Project>`));
  const options = ['-c', 'Release', '-v', 'q', '--tl:off', '--no-dependencies', '-p:RunAnalyzers=false'];
  execFileSync('dotnet', ['build', join(folder, `${name}.csproj`), ...options], { stdio: 'inherit' });
  cpSync(join(root, 'artifacts/bin', name, 'release', `${assembly}.dll`), join(programs, `${assembly}.dll`));
}
