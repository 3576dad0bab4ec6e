/*
 * Rules by which a quorum loses stake if it passes a lock, as a model for Spin. check.sh runs it. The rule is the
 * switch: ALWAYS, BOUND, RELEASE_UNVOTED, RELEASE_ANY, LANDED or PROMISE.
 *
 * The model has one place on L1, and rival checkpoints for it. Checkpoint 0 is final, and each restart by rule 11 makes
 * the next one final. consensus.pml checks how the committee agrees on that. L1 takes one rival: with a quorum's
 * sign-offs in its window, or later with its lock. It can also rule any rival out for good, even the one that it has
 * taken. That excuses who passes this rival.
 *
 * The F faulty members sign anything, and hide it. Honest members forget nothing unless they move, and may learn late
 * what L1 has taken. Each state must have three properties:
 *   honestSafe   No honest member is slashable. F=3 asks this of a dishonest quorum too.
 *   progress     If the faulty member falls silent, the honest ones can fill the place, without waiting for an expiry.
 *                They post a lock that one of them holds, complete one, or restart. Only F=1 asks for this.
 *   passingCosts If a user has seen a rival as locked and L1 takes another, two members (f + 1) are slashable.
 *
 * rule             slashable                                    honest members
 * ALWAYS           a lock vote, and a later rival's sign-off    follow rule 11
 * BOUND            the same                                     never sign both
 * RELEASE_UNVOTED  the same, until L1 records a quorum's        pass their vote after that record; release only what
 *                  releases; also a lock vote and a release     they have not voted for
 * RELEASE_ANY      the same, until L1 records those releases    release whatever they hold no lock for
 * LANDED           a lock vote, and the signature with which    never pass their vote, but vote again for a checkpoint
 *                  L1 has taken a rival                         that was given up, once the rival has missed its window
 * PROMISE          a promise, and the sign-off of the rival     promise only while they hold the whole lock and its
 *                  that L1 has taken                            blobs; never sign both
 *
 * With PROMISE a user sees a checkpoint as locked once a quorum has promised it. A promise can be a message of its own,
 * or the lock vote for a child of the checkpoint. The model does not tell these apart.
 *
 * With CHANGE, a new key has the seat of any one honest member when the faulty one falls silent. It cannot lock what
 * the old committee has decided, except with SUCCESSORS_LOCK.
 *
 * With MOVE, one honest key goes on at another host, with a history that was exported before its promises and without
 * its locks. PROMISE therefore needs an export that ends the key's promising. Each other name that an #if tests
 * weakens one rule.
 *
 * The model leaves out blobs, batches, ancestors that L1 lacks, how the contract learns that a rival was ruled out, and
 * that a later committee with other keys passes a lock for free.
 */

#ifndef RIVALS
#define RIVALS 3                 /* at most 3 */
#endif
#define N 4                      /* members; the honest ones come first */
#ifndef F
#define F 1                      /* faulty members */
#endif
#define H (N - F)
#define Q 3
#define NONE 7
#if !defined(ALWAYS) && !defined(BOUND) && !defined(RELEASE_UNVOTED) && !defined(RELEASE_ANY) && !defined(LANDED) \
    && !defined(PROMISE)
#error name a rule
#endif
#if defined(RELEASE_UNVOTED) || defined(RELEASE_ANY)
#define RELEASES
#endif

/* A member's record has a set of rivals for each of these. A faulty one's has what it signed for a used certificate. */
#define SIGN_OFF 0
#define VOTE 1
#define LOCK 2                   /* no signature: the member holds the whole lock, and its blobs */
#define PLEDGE 3                 /* the promise */
#define RELEASE 4
#define FORGOTTEN 5              /* the promises that it has made before a move */
#define MOVED 6                  /* no rivals: only the first bit counts */
int record[N];
#define BIT(x) (1 << (x))
#define SET(m, kind) ((record[m] >> (3 * (kind))) & 7)
#define HAS(m, kind, x) ((record[m] >> (3 * (kind) + (x))) & 1)
#define ADD(m, kind, x) record[m] = record[m] | BIT(3 * (kind) + (x))
#define GIVES(m, kind, x) ((m) >= H || HAS(m, kind, x))
#define EXISTS(kind, x) (GIVES(0, kind, x) + GIVES(1, kind, x) + GIVES(2, kind, x) + GIVES(3, kind, x) >= Q)

byte newest;                     /* the newest final rival */
bit closed;                      /* its window has closed, as have those of all before it */
byte ruledOut;                   /* the rivals that L1 can never take */
byte released;                   /* the rivals for which L1 has recorded a quorum's releases */
byte shown = NONE;               /* the rival that a user has seen as locked */
byte taken = NONE;               /* the rival that L1 has taken */
bit late;                        /* it came with its lock */

#define OTHERS(x) (7 & ~BIT(x) & ~ruledOut)
#define EARLIER(x) ((BIT(x) - 1) & ~ruledOut)
#define LATER(x) (7 & ~(2 * BIT(x) - 1))

/* The rivals for which a sign-off alone is enough, or has been. */
#define TIMELY ((closed -> 0 : BIT(newest)) | (taken != NONE && !late -> BIT(taken) : 0))

/* Rule 9. Rival 3 is the one of a restart after the faulty member has fallen silent. */
#if defined(ALWAYS)
#define MAY_SIGN_OFF(m, x) 1
#elif defined(PROMISE)
#define MAY_SIGN_OFF(m, x) ((SET(m, PLEDGE) & OTHERS(x)) == 0)
#else
#define MAY_SIGN_OFF(m, x) ((SET(m, VOTE) & OTHERS(x) & ~released) == 0)
#endif

/* Rule 11: no lock in the place of a checkpoint that was given up, while L1 could take that one. */
#ifdef LOCK_AFTER_RESTART
#define IS_LOCKABLE(x) EXISTS(SIGN_OFF, x)
#else
#define IS_LOCKABLE(x) (EXISTS(SIGN_OFF, x) && EARLIER(x) == 0)
#endif

/* Rule 10. */
#if defined(LANDED)
#define MAY_VOTE(m, x) (IS_LOCKABLE(x) && ((SET(m, VOTE) | (SET(m, SIGN_OFF) & TIMELY)) & OTHERS(x)) == 0)
#else
#define MAY_VOTE(m, x) (IS_LOCKABLE(x) && (SET(m, SIGN_OFF) & LATER(x)) == 0 && !HAS(m, RELEASE, x))
#endif

#if defined(PROMISE_ON_VOTE)
#define MAY_PROMISE(m, x) (HAS(m, VOTE, x) && (SET(m, SIGN_OFF) & OTHERS(x)) == 0)
#elif defined(PROMISE_AFTER_SIGN_OFF)
#define MAY_PROMISE(m, x) HAS(m, LOCK, x)
#else
#define MAY_PROMISE(m, x) (HAS(m, LOCK, x) && (SET(m, SIGN_OFF) & OTHERS(x)) == 0)
#endif

#ifdef RELEASE_UNVOTED
#define MAY_RELEASE(m, x) (!HAS(m, VOTE, x))
#else
#define MAY_RELEASE(m, x) (!HAS(m, LOCK, x))
#endif

/* Rule 11: a quorum knows no lock that L1 could take. */
#define KNOWS_NONE(m) ((SET(m, LOCK) & ~ruledOut) == 0)
#define MAY_RESTART (closed && KNOWS_NONE(0) + KNOWS_NONE(1) + KNOWS_NONE(2) + KNOWS_NONE(3) >= Q)

#if defined(PROMISE) && !defined(SHOW_ON_VOTES)
#define ASSURANCE PLEDGE
#else
#define ASSURANCE VOTE
#endif

/* Scratch values. Each is written before it is read within one step. */
hidden byte i, j, k, count, ok, found, honestSafe, progress, passingCosts;
hidden int swap;

/* Members of one sort are interchangeable. */
inline sortMembers() {
    for (i : 1 .. N - 1) {
        for (j : 0 .. N - 1 - i) {
            if
            :: j + 1 != H && record[j] > record[j + 1] ->
                swap = record[j]; record[j] = record[j + 1]; record[j + 1] = swap
            :: else
            fi
        }
    };
    skip
}

/* All but the absent member have signed, or are faulty and do so now. One faulty member alone is too few to count. */
#define ALL_BUT(absent, kind, x) (EXISTS(kind, x) && (GIVES(0, kind, x) || (absent) == 0) \
    && (GIVES(1, kind, x) || (absent) == 1) && (GIVES(2, kind, x) || (absent) == 2))
inline use(absent, kind, x) {
    for (i : H .. N - 1) {
        if
        :: F > 1 && i != absent -> ADD(i, kind, x)
        :: else
        fi
    };
    skip
}

/* found: the contract would slash member m. */
inline judge(m) {
#if defined(PROMISE)
    found = taken != NONE && HAS(m, SIGN_OFF, taken) && ((SET(m, PLEDGE) | SET(m, FORGOTTEN)) & OTHERS(taken)) != 0
#elif defined(LANDED) && defined(JUDGE_SIGN_OFFS_ONLY)
    found = taken != NONE && HAS(m, SIGN_OFF, taken) && (SET(m, VOTE) & OTHERS(taken)) != 0
#elif defined(LANDED)
    found = taken != NONE && HAS(m, (late -> VOTE : SIGN_OFF), taken) && (SET(m, VOTE) & OTHERS(taken)) != 0
#else
    found = 0;
    for (j : 0 .. RIVALS - 1) {
        found = found || (HAS(m, SIGN_OFF, j) && (SET(m, VOTE) & EARLIER(j) & ~released) != 0)
    };
#ifdef RELEASE_UNVOTED
    found = found || (SET(m, VOTE) & SET(m, RELEASE)) != 0;
#endif
    skip
#endif
}

inline checkStake() {
    count = 0;
    for (i : 0 .. N - 1) {
        judge(i);
        honestSafe = !(found && i < H); assert(honestSafe);
        count = count + found
    };
    passingCosts = shown == NONE || taken == NONE || taken == shown || (ruledOut & BIT(shown)) != 0 || count >= 2;
    assert(passingCosts)
}

/* The honest members fill the place alone, while a new key has the seat of member gone, unless that is NONE. */
inline checkProgress(gone) {
    progress = taken != NONE;
    for (j : 0 .. RIVALS - 1) {
        found = 0;               /* one of them has the blobs */
        ok = gone == NONE;       /* all of them have voted, or may */
#ifdef SUCCESSORS_LOCK
        ok = 1;
#endif
        count = 0;               /* those that have released it, or may */
        for (i : 0 .. H - 1) {
            progress = progress || (i != gone && HAS(i, LOCK, j) && (ruledOut & BIT(j)) == 0);
            found = found || (i != gone && HAS(i, VOTE, j));
            ok = ok && (i == gone || HAS(i, VOTE, j) || MAY_VOTE(i, j));
            count = count + (i != gone && MAY_RELEASE(i, j))
        };
        progress = progress || (found && ok && (ruledOut & BIT(j)) == 0);
#ifdef RELEASES
        released = released | (count >= Q -> BIT(j) : 0);
#endif
        skip
    };
    ok = 1;
    for (i : 0 .. H - 1) { ok = ok && (i == gone || MAY_SIGN_OFF(i, 3)) };
    progress = progress || ok;
    assert(progress)
}

active proctype Committee() {
    byte m, x;
    do
    :: atomic {
        select(m : 0 .. N - 1);
        select(x : 0 .. RIVALS - 1);
        if
        :: m < H && x <= newest && MAY_SIGN_OFF(m, x) -> ADD(m, SIGN_OFF, x)
        :: m < H && x <= newest && MAY_VOTE(m, x) -> ADD(m, VOTE, x)
        :: m < H && EXISTS(SIGN_OFF, x) && EXISTS(VOTE, x) -> ADD(m, LOCK, x)
#ifdef PROMISE
        :: m < H && MAY_PROMISE(m, x) -> ADD(m, PLEDGE, x)
#endif
#ifdef MOVE
        :: m < H && x == 0 && !(HAS(0, MOVED, 0) || HAS(1, MOVED, 0) || HAS(2, MOVED, 0)) -> d_step {
            record[m] = (record[m] & (BIT(3 * LOCK) - 1)) | (SET(m, PLEDGE) << (3 * FORGOTTEN));
            ADD(m, MOVED, 0)
        }
#endif
#ifdef RELEASES
        :: m < H && (x < newest || (x == newest && closed)) && MAY_RELEASE(m, x) -> ADD(m, RELEASE, x)
        :: ALL_BUT(m, RELEASE, x) && taken == NONE -> d_step { use(m, RELEASE, x); released = released | BIT(x) }
#endif
        :: shown == NONE && taken == NONE && x <= newest && ALL_BUT(m, ASSURANCE, x) ->
            d_step { use(m, ASSURANCE, x); shown = x }
        :: taken == NONE && (ruledOut & BIT(x)) == 0 && x <= newest && ALL_BUT(m, SIGN_OFF, x) ->
            if
            :: x == newest && !closed -> d_step { use(m, SIGN_OFF, x); taken = x }
            :: EXISTS(VOTE, x) ->
                d_step { use(m, SIGN_OFF, x) };
                if
                :: ALL_BUT(0, VOTE, x) -> m = 0
                :: ALL_BUT(1, VOTE, x) -> m = 1
                :: ALL_BUT(2, VOTE, x) -> m = 2
                :: ALL_BUT(3, VOTE, x) -> m = 3
                fi;
                d_step { use(m, VOTE, x); taken = x; late = 1 }
            :: true
            fi
        :: m == 0 && x <= newest && taken == NONE -> ruledOut = ruledOut | BIT(x)
        :: m == 0 && x == taken -> ruledOut = ruledOut | BIT(x); taken = NONE; late = 0
        :: m == 0 && x == 0 -> closed = 1
        :: m == 0 && x == newest + 1 && MAY_RESTART -> newest = x; closed = 0
        :: else
        fi;
        d_step { sortMembers(); m = 0; x = 0 }
    }
    :: d_step {
        checkStake();
#if F == 1
        closed = 1;
#ifdef CHANGE
        for (k : 0 .. H - 1) { checkProgress(k) };
#else
        checkProgress(NONE);
#endif
#endif

        /* All runs end in one state. */
        for (i : 0 .. N - 1) { record[i] = 0 };
        newest = 0; closed = 0; ruledOut = 0; released = 0; shown = NONE; taken = NONE; late = 0
    };
    break
    od
}
