// The hook before `azd provision`, which gives it the environment's values. It refuses to change a running app.
import { azureOf, runProgram } from './upgrade/azure.mjs';
import { checkProvision } from './upgrade/plan.mjs';

try {
  // Without an image the templates have no apps.
  if (process.env.SILO_IMAGE) checkProvision(process.env, azureOf(process.env, runProgram).listApps());
} catch (error) {
  console.error(`error: ${error.message}`);
  process.exitCode = 1;
}
