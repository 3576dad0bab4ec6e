import { DroppedError } from 'preconf-cloud-verify/viem';
import { isAddressEqual, parseAbi, parseEventLogs } from 'viem';

const abi = parseAbi(['event Paid(uint256 indexed order, address customer, uint256 amount)']);

/**
 * Follows the transaction that a customer names for an order. It yields "paid" at once, and then "shipped" or "lost".
 * `client` has viem's public actions and `preconfActions`.
 */
export async function* follow(client, { checkout, order, price, hash }) {
  // A transaction that succeeds may still have paid too little, or for something else.
  const requirePayment = ({ logs }) => {
    const isPaid = parseEventLogs({ abi, logs }).some(({ address, args }) =>
      isAddressEqual(address, checkout) && args.order === order && args.amount >= price);
    if (!isPaid) throw new Error(`${hash} does not pay for order ${order}`);
  };
  try {
    await client.waitForStatus({ hash, status: 'preconfirmed' });
    requirePayment(await client.getTransactionReceipt({ hash }));
    yield 'paid';

    // Goods do not come back, so they wait for a quorum's proof.
    requirePayment(await client.waitForStatus({ hash, status: 'locked', verify: true }));
    yield 'shipped';
  } catch (error) {
    if (!(error instanceof DroppedError)) throw error;
    yield 'lost';
  }
}
