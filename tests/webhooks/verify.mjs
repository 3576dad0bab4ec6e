// Judges a request with the reference library of Standard Webhooks. REQUEST is JSON with the body and the headers,
// and SECRET is the webhook's secret. Prints the verdicts on the request and on a changed copy of it.
import { Webhook } from 'standardwebhooks';

const { body, headers } = JSON.parse(process.env.REQUEST);
const secret = process.env.SECRET;
const webhook = secret.startsWith('whsec_') ? new Webhook(secret) : new Webhook(secret, { format: 'raw' });

function verdict(text) {
  try {
    return webhook.verify(text, headers).event;
  } catch (error) {
    return error.name;
  }
}

console.log(`${verdict(body)} ${verdict(`${body} `)}`);
