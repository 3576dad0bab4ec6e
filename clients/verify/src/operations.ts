// The operations of ERC-4337. Their transaction succeeds also if their own call reverts.

/** 0.8 and 0.7. */
const entryPoints = ['0x4337084d9e255ff0702461cf8895ce9e3b5ff108', '0x0000000071727de22e5e9d8baf0edac6f37da032'];

/** UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256) */
const topic = '0x49628fd1471006c1482da88028e9ce4dbb080b815c9b0344d39e5a8e6ec1419f';

/**
 * Whether a transaction is a bundle whose operations have all failed. The second word of an event's data is `success`.
 * `to` is undefined if unknown. It matters because a payment's receiver can run an operation that fails.
 */
export function isFailedBundle(
  logs: { address: string; topics: string[]; data: string }[], to?: string | null,
): boolean {
  const isEntryPoint = (address: string | null) => entryPoints.includes(address?.toLowerCase() ?? '');
  const endings = logs.filter((log) => isEntryPoint(log.address) && log.topics[0] === topic);
  return (to === undefined || isEntryPoint(to))
    && endings.length > 0 && endings.every((log) => log.data.slice(128, 130) === '00');
}
