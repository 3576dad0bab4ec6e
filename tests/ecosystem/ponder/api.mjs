import { Hono } from 'hono';
import { db } from 'ponder:api';
import { row } from 'ponder:schema';

export default new Hono().get('/rows', async (context) =>
  context.json((await db.select().from(row)).map(({ json }) => JSON.parse(json))));
