// Storage layouts of the contracts behind a proxy. New code must read what released code has written.

// Type names of the compiler hold ids of its syntax tree, which change with every edit. Labels do not.
function variablesOf(variables, types, prefix = '') {
  return variables.flatMap(({ label, slot, offset, type }) => {
    let inner = types[type];
    let stride = '';
    while (inner.value ?? inner.base) {
      // An array's elements lie side by side, so their struct cannot grow. One in a mapping can.
      stride = inner.base ? ` of ${types[inner.base].numberOfBytes} bytes each` : '';
      inner = types[inner.value ?? inner.base];
    }

    return [
      `${prefix}${label}: ${types[type].label}${stride} at slot ${slot}, byte ${offset}`,
      ...variablesOf(inner.members ?? [], types, `${prefix}${label}.`),
    ];
  });
}

/** One line for each variable of the compiler's `storageLayout`, and for each member of its structs. */
export const describeLayout = ({ storage, types }) => variablesOf(storage, types);

/** The released variables that a layout has moved, changed or lost. */
export const findMoved = (released, layout) => released.filter((line) => !layout.includes(line));

/** One line for each member of the enums in Solidity source, whose numbers are stored and sent. */
export const describeEnums = (source) => [...source.replaceAll(/\/\/.*/g, '').matchAll(/enum (\w+) \{([^}]*)\}/g)]
  .flatMap(([, name, members]) => members.split(',').map((member, number) => `${name}.${member.trim()} is ${number}`));
