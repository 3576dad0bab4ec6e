// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// Where the code of a core's modules is.
struct Modules {
    address validatorModule;
    address inboxModule;
    address proofModule;
    address evidenceModule;
    address governanceModule;
}
