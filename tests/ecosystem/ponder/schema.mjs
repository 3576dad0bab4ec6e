import { onchainTable } from 'ponder';

export const row = onchainTable('row', (t) => ({ id: t.text().primaryKey(), json: t.text().notNull() }));
export const total = onchainTable('total', (t) => ({ id: t.text().primaryKey(), wei: t.bigint().notNull() }));
