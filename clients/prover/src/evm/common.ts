import { createCustomCommon, Hardfork, Mainnet, type Common, type CustomCrypto } from '@ethereumjs/common';
import { paramsEVM } from '@ethereumjs/evm';
import { paramsTx } from '@ethereumjs/tx';
import { paramsVM } from '@ethereumjs/vm';

function remembered<Key, Value>(compute: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => {
    let value = known.get(key);
    if (value === undefined) known.set(key, value = compute(key));
    return value;
  };
}

/**
 * The parameters of one fork, which never change. The library would copy and rebuild them for each transaction, and
 * search them several times for each opcode.
 */
export function fixedCommon(chainId: bigint, isOsaka: boolean, customCrypto: CustomCrypto): Common {
  const hardfork = isOsaka ? Hardfork.Osaka : Hardfork.Prague;
  const common = createCustomCommon({ chainId: chainId.toString() }, Mainnet, { hardfork, customCrypto });
  for (const params of [paramsEVM, paramsVM, paramsTx]) common.updateParams(params);
  const consensusType = common.consensusType();
  const consensusAlgorithm = common.consensusAlgorithm();
  return Object.assign(common, {
    copy: () => common,
    updateParams: () => undefined,
    chainId: () => chainId,
    consensusType: () => consensusType,
    consensusAlgorithm: () => consensusAlgorithm,
    param: remembered(common.param.bind(common)),
    isActivatedEIP: remembered(common.isActivatedEIP.bind(common)),
    gteHardfork: remembered(common.gteHardfork.bind(common)),
  });
}
