// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {ERC1967Utils} from "@openzeppelin/contracts/proxy/ERC1967/ERC1967Utils.sol";
import {Challenges} from "./Challenges.sol";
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
/// changes back instead.
contract GovernanceModule is Module, Challenges {
    error AlreadyInitialized();
    error OnlyGovernor(address caller);
    error OnlyGuardian(address caller);
    error UsersCannotLeave();
    error AlreadyOverruled(address verifier);
    error PauseTooSoon(uint256 earliest);
    error NotPaused();
    error ForkTooSoon(uint256 time, uint256 earliest);
    error UnknownFork(bytes32 name);
    error WrongCode(address code);

    event TermChanged(Term indexed term, uint256 value);
    event VerifierChanged(address indexed verifier);
    event AdmissionChanged(address indexed account, bool isAdmitted);
    event GuardianChanged(address indexed guardian);
    event VerifierOverruled(address indexed verifier);
    event ForkScheduled(bytes32 indexed name, uint256 time);
    event PauseChanged(uint256 until);

    uint256 private immutable _unbackedEther;

    modifier governed() {
        _checkGovernor();
        if (!usersCanLeave()) revert UsersCannotLeave();
        _;
    }

    constructor(Parameters memory p, Links memory links) Module("GovernanceModule", p, links) {
        _unbackedEther = p.unbackedEther;
    }

    /// Writes the first state. The proxy's constructor calls it.
    function initialize(Parameters calldata p) external onlyThroughRollup {
        if (_market != 0) revert AlreadyInitialized();
        Links memory links = Links(_rollup, address(_portal), address(_attestationJudge), _faultJudge, _governor);
        if (keccak256(abi.encode("GovernanceModule", p, links)) != partId) revert BadParameter("parameters");
        _market = MIN_PRICE << 128;
        _ring[0] = _hash(0, 0, 0, 0);
        // Without a pending checkpoint this field means nothing: it only spares the first propose the price of a new
        // storage slot.
        _tips = 1 << 160;
        _verifier = p.verifier;
        _guardian = p.guardian;
        _admitted[p.registrar] = true;
        _admitted[p.owner] = true;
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
    }

    function setTerm(Term name, uint256 value) external onlyThroughRollup governed {
        if (value > _largest(name)) revert BadParameter("value");
        _terms[name] = value;
        _checkTerms(_parameters());
        emit TermChanged(name, value);
    }

    /// Changes the provers and their threshold, or the kind of proof. It waits for users to be able to leave like any
    /// other change, although lost provers stall the chain: an owner could stall it on purpose, and name itself.
    function setVerifier(IProofVerifier verifier) external onlyThroughRollup governed {
        if (address(verifier).code.length == 0) revert BadParameter("verifier");
        delete _overruled;
        _verifier = verifier;
        emit VerifierChanged(address(verifier));
    }

    /// Changes the allow-list. Validators that are registered stay. It runs on a stalled chain too, whose remedy new
    /// validators can be: without the provers they have no power over money.
    function setAdmitted(address account, bool admitted) external onlyThroughRollup {
        _checkGovernor();
        _admitted[account] = admitted;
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

    /// Replaces the core, and with it the modules and the fixed parameters.
    /// @param firstCall Runs on the new code at once; empty for nothing.
    function upgradeCore(address code, bytes calldata firstCall) external onlyThroughRollup governed {
        (Links memory links, ) = IRouter(code).parts();
        if (links.rollup != _rollup || links.portal != address(_portal) || links.governor != _governor)
            revert WrongCode(code);
        ERC1967Utils.upgradeToAndCall(code, firstCall);
        // Asked through the proxy, which also finds code that is a proxy itself and would never answer.
        IStoredShape shape = IStoredShape(_rollup);
        if (
            shape.genesisTime() != _genesisTime ||
            shape.slotDuration() != _slotDuration ||
            shape.epochSlots() != _epochSlots ||
            shape.ringSize() != _ringSize
        ) revert WrongCode(code);
    }

    /// @param firstCall Runs on the new code at once; empty for nothing.
    function upgradePortal(address code, bytes calldata firstCall) external onlyThroughRollup governed {
        _portal.upgradeTo(code, firstCall);
        if (address(_portal.rollup()) != _rollup || _portal.FINALIZATION_PERIOD_SECONDS() != _withdrawalDelay)
            revert WrongCode(code);
    }

    /// Lifts a prover's veto, if it has one, and takes its right to another. It is the remedy for one bad key, so it
    /// works for one prover until the next setVerifier. The other provers get a whole challenge period again.
    function overrule(address verifier) external onlyThroughRollup {
        _checkGovernor();
        if (_overruled != address(0)) revert AlreadyOverruled(_overruled);
        // Executed after a setVerifier that drops this prover, it would use up the new verifier's only one.
        if (!_verifier.mayVeto(verifier)) revert BadParameter("verifier");
        _overruled = verifier;
        emit VerifierOverruled(verifier);
        uint256 place = _vetoOf(verifier);
        if (place == _vetoes.length) return;
        // An earlier reopening is over: the setVerifier between the two has waited for longer than it lasts.
        _reopenedFrom = _vetoes[place].proof;
        _reopenedUntil = uint64(block.timestamp + _terms[Term.ChallengePeriod]);
        _liftVeto(verifier);
    }

    /// Stops all payouts of the portal for maxPause. The chain and its deposits go on.
    function pause() external onlyThroughRollup {
        if (msg.sender != _guardian) revert OnlyGuardian(msg.sender);
        uint256 earliest = _pausedUntil == 0 ? 0 : uint256(_pausedUntil) + _governanceDelay;
        if (block.timestamp < earliest) revert PauseTooSoon(earliest);
        _pausedUntil = uint64(block.timestamp + _maxPause);
        emit PauseChanged(_pausedUntil);
    }

    function unpause() external onlyThroughRollup {
        if (msg.sender != _guardian) revert OnlyGuardian(msg.sender);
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

    /// Wei that block 0 gives to accounts, as the deployer declared it. The genesis file shows whether that is true.
    function unbackedEther() external view returns (uint256) {
        return _unbackedEther;
    }

    /// Seconds that a forced withdrawal takes.
    function exitTime() external view returns (uint256) {
        return _exitTime();
    }

    /// False under a veto and on a stalled chain, and afterwards until a forced withdrawal and a pause could be over.
    function usersCanLeave() public view returns (bool) {
        if (_vetoes.length != 0 || _isStalled()) return false;
        return _exitsResumedAt == 0 || block.timestamp > _exitsResumedAt + _exitTime() + _maxPause;
    }

    /// The prover that has lost its veto; zero for none.
    function overruled() external view returns (address) {
        return _overruled;
    }

    function _checkGovernor() private view {
        if (msg.sender != _governor) revert OnlyGovernor(msg.sender);
        _checkOpen();
    }

    /// The terms as they are now, and the fixed values that their rules need.
    function _parameters() private view returns (Parameters memory p) {
        p.slotDuration = uint32(_slotDuration);
        p.epochSlots = uint32(_epochSlots);
        p.committeeSize = uint32(_committeeSize);
        p.inclusionWindow = uint32(_inclusionWindow);
        p.forcedAfter = uint32(_forcedAfter);
        p.maxBacklog = uint32(_maxBacklog);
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
