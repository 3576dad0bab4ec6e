// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC1967Utils} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Utils.sol";
import {Authority} from "./Authority.sol";
import {IProofVerifier} from "./IProofVerifier.sol";
import {IRouter} from "./IRouter.sol";
import {IStoredShape} from "./IStoredShape.sol";
import {Links} from "./Links.sol";
import {Module} from "./Module.sol";
import {Parameters} from "./Parameters.sol";
import {Term} from "./Term.sol";

/// A rollup's first state, the changes that its governor makes to it, and the guardian's pause.
/// The governor's delay is longer than a forced withdrawal and one pause take together, so that users can leave before
/// a change. Two pauses are at least that delay apart. A veto or a stalled chain has no limit, so it holds
/// changes back instead. Only then can the council act, and without any delay.
contract GovernanceModule is Module, Authority {
    error AlreadyInitialized();
    error OnlyDeployer(address caller);
    error GenesisIsFixed();
    error OnlyGuardian(address caller);
    error StandbyHasTakenOver();
    error PauseTooSoon(uint256 earliest);
    error NotPaused();
    error ForkTooSoon(uint256 time, uint256 earliest);
    error UnknownFork(bytes32 name);
    error WrongCode(address code);

    event GenesisPublished(bytes32 indexed fileHash, bytes packed);
    event TermChanged(Term indexed term, uint256 value);
    event StandbyChanged(address indexed standby);
    event CouncilChanged(address indexed council);
    event AdmissionChanged(address indexed account, bool isAdmitted);
    event GuardianChanged(address indexed guardian);
    event ForkScheduled(bytes32 indexed name, uint256 time);
    event PauseChanged(uint256 until);

    uint256 private immutable _unbackedEther;
    address private immutable _deployer;

    constructor(Parameters memory p, Links memory links) Module("GovernanceModule", p, links) {
        _unbackedEther = p.unbackedEther;
        _deployer = p.registrar;
    }

    /// Writes the first state. The proxy's constructor calls it.
    function initialize(Parameters calldata p) external onlyThroughRollup {
        if (_market != 0) revert AlreadyInitialized();
        Links memory links = Links(_rollup, address(_portal), address(_attestationJudge), _faultJudge, _governor);
        if (keccak256(abi.encode("GovernanceModule", p, links)) != partId) revert BadParameter("parameters");
        if (p.council == _governor) revert BadParameter("council");
        _market = MIN_PRICE << 128;
        _ring[0] = _hash(0, 0, 0, 0);
        _placesInUse = _ringSize;
        _createdIn = uint64(block.number);
        // This also spares the first propose the price of a new storage slot.
        _tips = NOT_STARTED;
        _verifier = p.verifier;
        _standby = p.standby;
        _guardian = p.guardian;
        _council = p.council;
        _admitted[p.registrar] = true;
        _terms[Term.Stake] = p.stake;
        _terms[Term.MinCommittee] = p.minCommittee;
        _terms[Term.ChurnLimit] = p.churnLimit;
        _terms[Term.OpenRegistration] = p.openRegistration ? 1 : 0;
        _terms[Term.AbsenceWindow] = p.absenceWindow;
        _terms[Term.EquivocationPenalty] = p.equivocationPenalty;
        _terms[Term.PublicationPenalty] = p.publicationPenalty;
        _terms[Term.WithholdingPenalty] = p.withholdingPenalty;
        _terms[Term.ReporterReward] = p.reporterReward;
        _terms[Term.ChallengePeriod] = p.challengePeriod;
        _terms[Term.ShortChallengePeriod] = p.shortChallengePeriod;
        _terms[Term.StandbyDelay] = p.standbyDelay;
    }

    /// Records the genesis file, which has the L2's rules, so that nobody needs the operator for it. The deployer does
    /// so once, before the first proof: provers that took other rules later would veto true proofs.
    /// @param fileHash The file's Keccak-256.
    /// @param packed The file, compressed with Brotli; empty for one that fits in no transaction.
    function publishGenesis(bytes32 fileHash, bytes calldata packed) external onlyThroughRollup {
        if (msg.sender != _deployer) revert OnlyDeployer(msg.sender);
        if (_publishedIn != 0 || _proven != 0) revert GenesisIsFixed();
        (_genesisFileHash, _publishedIn) = (fileHash, uint64(block.number));
        emit GenesisPublished(fileHash, packed);
    }

    /// Moves the proven and the pending checkpoints to their places in a larger ring, as new code's first call. The
    /// step from version 3 calls it also for a ring of the same size, so that it cannot run again.
    /// @param formerSize Of the ring of the code that is replaced, which compares it with its own.
    function growRing(uint256 formerSize) external onlyThroughRollup mends {
        if (formerSize == 0 || formerSize > _ringSize || (_placesInUse != 0 && _placesInUse != formerSize))
            revert BadParameter("formerSize");
        (_formerRingSize, _placesInUse) = (formerSize, _ringSize);
        if (formerSize == _ringSize) return;
        uint256 tips_ = _tips;
        _keptFrom = (tips_ >> 120) & FIELD_MASK;
        for (uint256 number = _keptFrom; number <= tips_ & FIELD_MASK; ++number) {
            // Of a batch, only the last two places are in use.
            if (_isInsideBatch(number) && _isInsideBatch(number + 1)) continue;
            _ring[number & (_ringSize - 1)] = _ring[number & (formerSize - 1)];
        }
    }

    function setTerm(Term name, uint256 value) external onlyThroughRollup governed {
        if (value > _largest(name)) revert BadParameter("value");
        _terms[name] = value;
        _checkTerms(_parameters());
        emit TermChanged(name, value);
    }

    /// Changes the provers and their threshold, or the kind of proof. It waits for users to be able to leave like any
    /// other change, although lost provers stall the chain: an owner could stall it on purpose, and name itself.
    /// After a take-over the standby goes back to its place, and the provers that have failed lose the right to veto.
    function setVerifier(IProofVerifier verifier) external onlyThroughRollup mends {
        if (address(verifier).code.length == 0) revert BadParameter("verifier");
        if (_isTakenOver) _setStandby(_isSwapped ? _verifier : _standby);
        if (address(verifier) == address(_standby)) _setStandby(IProofVerifier(address(0)));
        _verifier = verifier;
        _liftStaleVetoes();
        emit VerifierChanged(address(verifier));
    }

    /// Names the provers that decide a lone veto, and take over when proofs stop; zero for none.
    function setStandby(IProofVerifier standby) external onlyThroughRollup {
        _checkGovernedMend();
        // It would remove the former provers and their veto, and leave those that the owner meant to remove.
        if (_isTakenOver) revert StandbyHasTakenOver();
        if (address(standby) != address(0) && address(standby).code.length == 0) revert BadParameter("standby");
        _setStandby(standby);
        _checkTerms(_parameters());
    }

    function setCouncil(address council_) external onlyThroughRollup governed {
        // The governor would no longer wait for users to be able to leave.
        if (council_ == _governor) revert BadParameter("council");
        _council = council_;
        emit CouncilChanged(council_);
    }

    /// Changes the allow-list. Validators that are registered stay. It runs on a stalled chain too, whose remedy new
    /// validators can be: without the provers they have no power over money.
    function setAdmitted(address account, bool admitted) external onlyThroughRollup staffs {
        _admitted[account] = admitted;
        // It could have turned its place on the list into any number of seats.
        delete _seats[account];
        emit AdmissionChanged(account, admitted);
    }

    function setGuardian(address guardian) external onlyThroughRollup governed {
        _guardian = guardian;
        emit GuardianChanged(guardian);
    }

    /// Schedules the L2 rules of a name, moves them, or cancels them with the time zero. Nodes and users get the time
    /// of a forced withdrawal as notice, and a fork that is closer than that is fixed.
    function setFork(bytes32 name, uint64 time) external onlyThroughRollup governed {
        uint256 earliest = block.timestamp + _exitTime();
        uint256 place;
        while (place < _forks.length && _forks[place].name != name) ++place;
        if (place < _forks.length && _forks[place].time < earliest) revert ForkTooSoon(_forks[place].time, earliest);
        if (time == 0) {
            if (place == _forks.length) revert UnknownFork(name);
            _forks[place] = _forks[_forks.length - 1];
            _forks.pop();
        } else {
            if (time < earliest) revert ForkTooSoon(time, earliest);
            if (place == _forks.length) _forks.push();
            _forks[place] = Fork(name, time);
        }

        emit ForkScheduled(name, time);
    }

    /// Replaces the core, and with it the modules and the fixed parameters. The proof window can only grow, because
    /// `provenHash` tells from it which places of the ring have been used again.
    /// @param firstCall Runs on the new code at once; empty for nothing. A larger ring needs `growRing`.
    function upgradeCore(address code, bytes calldata firstCall) external onlyThroughRollup mends {
        (Links memory links, ) = IRouter(code).parts();
        if (links.rollup != _rollup || links.portal != address(_portal) || links.governor != _governor)
            revert WrongCode(code);
        delete _formerRingSize;
        ERC1967Utils.upgradeToAndCall(code, firstCall);
        // Asked through the proxy, which also finds code that is a proxy itself and would never answer.
        IStoredShape shape = IStoredShape(_rollup);
        if (
            shape.genesisTime() != _genesisTime ||
            shape.slotDuration() != _slotDuration ||
            shape.epochSlots() != _epochSlots ||
            shape.ringSize() != _ringSize ||
            shape.proofWindow() < _proofWindow
        ) revert WrongCode(code);
    }

    /// @param firstCall Runs on the new code at once; empty for nothing.
    function upgradePortal(address code, bytes calldata firstCall) external onlyThroughRollup mends {
        _portal.upgradeTo(code, firstCall);
        if (address(_portal.rollup()) != _rollup || _portal.FINALIZATION_PERIOD_SECONDS() != _withdrawalDelay)
            revert WrongCode(code);
        // Version 3's portal would pay revoked withdrawals. It lacks this function, whose effect anyone can undo.
        if (_revocations.length != 0) _portal.deleteVetoedOutputs();
    }

    /// Stops all payouts of the portal for maxPause. The chain and its deposits go on. The guardian can do it once in a
    /// governance delay, and the council whenever the chain is in trouble.
    function pause() external onlyThroughRollup {
        _isHeld = _isCouncil();
        if (!_isHeld) {
            if (msg.sender != _guardian) revert OnlyGuardian(msg.sender);
            uint256 earliest = _pausedUntil == 0 ? 0 : uint256(_pausedUntil) + _governanceDelay;
            if (block.timestamp < earliest) revert PauseTooSoon(earliest);
        }

        _pausedUntil = uint64(block.timestamp + _maxPause);
        emit PauseChanged(_pausedUntil);
    }

    /// Ends a pause, by whoever has begun it.
    function unpause() external onlyThroughRollup {
        if (msg.sender != (_isHeld ? _council : _guardian)) revert OnlyGuardian(msg.sender);
        if (block.timestamp >= _pausedUntil) revert NotPaused();
        _pausedUntil = uint64(block.timestamp);
        emit PauseChanged(block.timestamp);
    }

    function term(Term name) external view returns (uint256) {
        return _terms[name];
    }

    /// The governor says who the owner is, and what is scheduled.
    function governance()
        external
        view
        returns (address governor, uint256 delay, address guardian, uint256 maxPause, uint256 pausedUntil)
    {
        return (_governor, _governanceDelay, _guardian, _maxPause, _pausedUntil);
    }

    /// All forks of the L2, past and scheduled, in no order.
    function forks() external view returns (Fork[] memory) {
        return _forks;
    }

    /// @return fileHash The Keccak-256 of the genesis file; zero where it is not published.
    /// @return publishedIn The L1 block with its event GenesisPublished.
    /// @return createdIn The L1 block in which the rollup was created.
    function genesisFile() external view returns (bytes32 fileHash, uint256 publishedIn, uint256 createdIn) {
        return (_genesisFileHash, _publishedIn, _createdIn);
    }

    /// @return account The deployer; zero once the code has been upgraded.
    /// @return isAdmitted Whether it is still on the allow-list.
    /// @return seats How many more validators it may register without that list.
    function registrar() external view returns (address account, bool isAdmitted, uint256 seats) {
        return (_deployer, _admitted[_deployer], _seats[_deployer]);
    }

    /// Wei that block 0 gives to accounts, as the deployer declared it. The genesis file shows whether that is true.
    function unbackedEther() external view returns (uint256) {
        return _unbackedEther;
    }

    /// Seconds that a forced withdrawal takes.
    function exitTime() external view returns (uint256) {
        return _exitTime();
    }

    /// False under a veto and on a stalled chain, and afterwards until a forced withdrawal and a pause could be over.
    function usersCanLeave() external view returns (bool) {
        return _usersCanLeave();
    }

    /// @return account The council; zero for none.
    /// @return mayAct Whether the chain is stalled or vetoed, and has not ended.
    function council() external view returns (address account, bool mayAct) {
        return (_council, _mayCouncilAct());
    }

    function _setStandby(IProofVerifier standby) private {
        (_standby, _isTakenOver, _isSwapped) = (standby, false, false);
        emit StandbyChanged(address(standby));
    }

    /// The terms as they are now, and the fixed values that their rules need.
    function _parameters() private view returns (Parameters memory p) {
        p.slotDuration = uint32(_slotDuration);
        p.epochSlots = uint32(_epochSlots);
        p.committeeSize = uint32(_committeeSize);
        p.inclusionWindow = uint32(_inclusionWindow);
        p.forcedAfter = uint32(_forcedAfter);
        p.maxBacklog = uint32(_maxBacklog);
        p.proofWindow = uint32(_proofWindow);
        p.verifier = _verifier;
        p.standby = _standby;
        p.standbyDelay = uint64(_terms[Term.StandbyDelay]);
        p.closeDelay = uint64(_closeDelay);
        p.withdrawalDelay = uint64(_withdrawalDelay);
        p.governanceDelay = uint64(_governanceDelay);
        p.maxPause = uint64(_maxPause);
        p.stake = uint96(_terms[Term.Stake]);
        p.minCommittee = uint32(_terms[Term.MinCommittee]);
        p.churnLimit = uint32(_terms[Term.ChurnLimit]);
        p.absenceWindow = uint64(_terms[Term.AbsenceWindow]);
        p.equivocationPenalty = uint16(_terms[Term.EquivocationPenalty]);
        p.publicationPenalty = uint16(_terms[Term.PublicationPenalty]);
        p.withholdingPenalty = uint16(_terms[Term.WithholdingPenalty]);
        p.reporterReward = uint16(_terms[Term.ReporterReward]);
        p.challengePeriod = uint64(_terms[Term.ChallengePeriod]);
        p.shortChallengePeriod = uint64(_terms[Term.ShortChallengePeriod]);
    }

    /// The largest value that a term's field in Parameters can hold.
    function _largest(Term name) private pure returns (uint256) {
        if (name == Term.Stake) return type(uint96).max;
        if (name == Term.OpenRegistration) return 1;
        if (name >= Term.EquivocationPenalty && name <= Term.ReporterReward) return type(uint16).max;
        return type(uint32).max;
    }
}
