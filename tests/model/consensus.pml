/*
 * The rules of docs/internals/protocol.md as a model for Spin. check.sh runs it.
 *
 * Honest members are interchangeable, so the model keeps their records in order, and counts votes. The F faulty members
 * sign everything, and propose in every slot. A certificate exists as soon as enough honest members have signed, and
 * the faulty ones may hide it for ever.
 *
 * Phase 1: the adversary takes any step in any order. That covers delay, loss, crashes and wrong clocks.
 * Phase 2 is tried from every state of phase 1. The faulty members fall silent, and two honest proposers follow. The
 * honest members have only the vote certificates that one of them has stored, and each one's newest skip. A new
 * checkpoint must then be on L1.
 *
 * The model allows more than the rules in three places, so what holds here holds for them:
 *   - A member may vote below its newest vote, and commit a view although it knows a newer certificate.
 *   - Every closed checkpoint counts as locked, and can be extended like a proposal that ends its slot.
 *   - In phase 1 a skip counts for ever, although nodes keep only a member's recent ones, and it covers what L1 has.
 *
 * A restored member forgets its commits and stands in for them. That covers an emptied database, and a member that
 * stands in for its own commit after a repair. A sign-off that waits for its parent (rule 9) is a delay like any other.
 * The model has no stake, so an unbonded skip (rule 6) is like any other, also as evidence.
 * Rule 2 asks for no skips of an unseen, overdue slot. Its voters have signed theirs, and the model assumes them.
 * Rule 12 refuses chunks that need a replaced committee. Phase 1 may refuse any proposal, and phase 2 adopts nothing.
 * A certificate that waits because a later slot has overtaken it (rule 5) is one that phase 1 stores late.
 *
 * It leaves out a redrawn committee (rule 1), two adoptions of one view and an empty proposal above index 0 (rule 3),
 * the refusal of what conflicts with an attestation (rule 4), the condition on locks (rule 9), and blobs (rule 10).
 * Rule 11 always waits for its count.
 *
 * ADOPTION lets index 0 adopt any chunks of up to two slots. EXPIRY lets L1 rule out any slot's checkpoint for good.
 * STALL lets any checkpoint go without its lock or data, and rule 11 counts one final empty proposal instead of 50.
 * EMPTY lets phase 1 propose without a chunk of its own at index 0, and so reach that count too.
 * IDLE gives phase 2 no transactions, and asks that every committed chunk reaches L1. BLAME allows forks, and asks that
 * each leaves evidence. SAFETY_ONLY drops phase 2.
 *
 * SHOWN lets a node show checkpoints as locked, and asks that neither L1 nor the committee passes one of those.
 * ARCHIVE adds that all honest members are one installation, which once loses its disk or starts from an old copy.
 * LATE lets a checkpoint that looked stuck reach L1 all the same, because one member alone had its lock. No node shows
 * that lock; locks.pml has a user who sees it.
 * ORDERLY has no skips in phase 1, and the members commit together. That leaves room for two restarts.
 * CHANGE gives slot 1 to other members than the later slots. With GONE those are silent in phase 2. With
 * EARLY_STAND_IN the later ones stand in for them in phase 1, as they do if they hear nothing of them for 50 slots.
 * Each other name that an #if tests weakens one rule.
 */

#ifndef SLOTS
#define SLOTS 2                  /* slots of phase 1 */
#endif
#ifndef CHUNKS
#define CHUNKS 2                 /* views in a slot; SLOTS * CHUNKS is at most 7 */
#endif
#define N 4                      /* members */
#ifndef F
#define F ((N - 1) / 3)          /* faulty members */
#endif
#ifndef RESTORED
#define RESTORED 0               /* honest members that forget their commits, and stand in for their slots */
#endif
#if defined(SAFETY_ONLY) || defined(BLAME)
#define HEALS 0                  /* without phase 2 it does not matter who has stored what */
#else
#define HEALS 1
#endif
#ifdef STALL
#define HEALING 3                /* slots of phase 2; rule 11 waits for one of them */
#else
#define HEALING 2
#endif
#if defined(ARCHIVE) && !defined(SHOWN)
#define SHOWN
#endif
#define BOUND 2                  /* the backlog's bound, in slots */
#define H (N - F)
#ifdef SMALL_QUORUM
#define Q (2 * N / 3)
#else
#define Q (2 * N / 3 + 1)
#endif

/* View v is index v % CHUNKS of slot v / CHUNKS. It has two rival proposals, 2v and 2v + 1. Proposal 0 is genesis. */
#define VIEWS ((SLOTS + HEALING + 1) * CHUNKS)
#define SIZE (2 * VIEWS)
#define VIEW(p) ((p) / 2)
#define SLOT(p) (VIEW(p) / CHUNKS)
#define INDEX(p) (VIEW(p) % CHUNKS)
#define FIRST(s) (2 * CHUNKS * (s))
byte previous[SIZE];             /* the proposal that it extends */
byte parent[SIZE];               /* the checkpoint that its slot builds on, named by its newest proposal */
bit last[SIZE];                  /* it ends its slot */
bit bare[SIZE];                  /* it is empty, so its slot has no checkpoint */
bit adopted[SIZE];               /* it is no proposal, but an adopted chunk; a view has at most one, as 2v + 1 */
bit voted[SIZE];                 /* it has a vote certificate */
bit stored[SIZE];                /* an honest member has stored that certificate */
byte commits[SIZE];              /* honest Commit messages */
byte restored;                   /* keys that have been restored */
bit blamed;                      /* evidence exists, and nothing can take it back */
byte tip;                        /* L1's newest checkpoint */
byte ruledOut[SLOTS + HEALING + 1];      /* why L1 gets no checkpoint of the slot; 0 if it can */
#define EXPIRED 1                /* L1 shows it */
#define STUCK 2                  /* it gets no lock or no data, which nobody can tell from a delay */
byte shown;                      /* the newest checkpoint that users have seen as locked */
byte kept;                       /* the newest lock in the archive */
byte forgot;                     /* the installation sits out the slots up to this one; 0 until it loses its disk */
byte known;                      /* the newest checkpoint that it has then read from L1 and its archive */

/* A member's record is two sets of views, with a bit for each view from slot 1 on. */
byte spent[H];                   /* its newest commit, and all views below */
short skipped[H];                /* what its skips cover */
#define BIT(v) (1 << ((v) - CHUNKS))
#define BEFORE(s) (BIT((s) * CHUNKS) - 1)
#ifdef CHANGE                    /* the views of slot s's committee; a record holds one member of each committee */
#define SEATS(s) ((s) == 1 -> BEFORE(2) : ~BEFORE(2))
#else
#define SEATS(s) (~0)
#endif
#define HAS_SKIPPED(m, v) ((m) < H && (skipped[(m) % H] & BIT(v)) != 0)
#define SKIPS(v) (HAS_SKIPPED(0, v) + HAS_SKIPPED(1, v) + HAS_SKIPPED(2, v) + HAS_SKIPPED(3, v))

/* A certificate counts if it exists (phase 1), or if the honest members can show it alone (phase 2). */
bit healed;
#define HELP (healed -> 0 : F)
#define VOTED(p) ((p) == 0 || stored[p] || (voted[p] && !healed))
#define SKIPPED(v) (SKIPS(v) + HELP >= Q)
#define COMMITTED(p) (voted[p] && commits[p] + HELP >= Q)

/* A certificate takes Q - F honest votes. Votes that complete none only leave fewer, so they are left out. */
#ifdef VOTE_TWICE
#define MAY_VOTE(p) (!voted[p] && ((p) % 2 == 0 || voted[(p) - 1]))
#else
#define MAY_VOTE(p) (!voted[p] && ((p) % 2 == 0 || (voted[(p) - 1] && 2 * (Q - F) <= H)))
#endif

/* Rule 5: above the member's newest commit, and above all slots that it has skipped. */
#define MAY_COMMIT(m, p) ((spent[m] & SEATS(SLOT(p))) < BIT(VIEW(p)) \
    && (skipped[m] & SEATS(SLOT(p))) <= BEFORE(SLOT(p)))

/* Rule 11: an honest proposer offers to give up a stuck checkpoint only right after a certified slot. */
#define MAY_OFFER(x, y) (!healed || SLOT(y) + 1 == SLOT(x))

/* z can be the newest chunk that x adopts in a slot, on top of y. */
#define MAY_ADOPT(x, y, z) (INDEX(x) == 0 && (z) % 2 == 1 && SLOT(z) > 0 && VIEW(z) > VIEW(y) \
    && (SLOT(z) > SLOT(y) || !bare[y]))

/* Scratch values. Each is written before it is read within one step. */
hidden byte a, b, c, i, j, k, top, oldest, lost, owed, found, ok, fits, anchored;
hidden byte noFork, l1IsFinal, lockHolds, shownHolds, keepsParent, evidence, progress;
hidden short swap;

/* found: x is y, or one of its ancestors. */
inline isAncestor(x, y) {
    i = y;
    do
    :: i > x -> i = previous[i]
    :: else -> break
    od;
    found = (i == x)
}

/* i: the newest proposal of y's chain in slot s or below. */
inline endOfSlot(s, y) {
    i = y;
    do
    :: SLOT(i) > s -> i = previous[i]
    :: else -> break
    od;
    skip
}

/* Rule 7. ok: x is final, and its slot is closed with it. */
inline isClosed(x) {
    ok = 0;
    for (b : x .. SIZE - 1) {
        if
        :: COMMITTED(b) ->
            endOfSlot(SLOT(x), b);
#if defined(SIGN_OFF_PREFIXES)
            ok = ok || i == x
#elif defined(SIGN_OFF_ON_SKIP)
            ok = ok || (i == x && (b != x || last[x] || SKIPPED(VIEW(x) + 1)))
#else
            ok = ok || (i == x && (b != x || last[x]))
#endif
        :: else
        fi
    };
#ifdef ARCHIVE
    endOfSlot(SLOT(x), known);
    ok = ok || i == x;
#endif
    skip
}

/* found: the checkpoint x is y, or one that y builds on. */
inline buildsOn(y, x) {
    i = y;
    do
    :: i > x -> i = parent[i]
    :: else -> break
    od;
    found = (i == x)
}

/* Rule 3: the chunks above top, up to z in z's slot. If isDone is 0, it only clears fits where a view is taken. */
inline adopt(z, isDone) {
    if
    :: z != 0 ->
        c = (SLOT(z) == SLOT(top) || bare[top] -> parent[top] : top);
        for (k : (SLOT(z) == SLOT(top) -> VIEW(top) + 1 : SLOT(z) * CHUNKS) .. VIEW(z)) {
            if
            :: isDone -> adopted[2 * k + 1] = 1; previous[2 * k + 1] = top; parent[2 * k + 1] = c
            :: else ->
#ifndef ADOPT_AFTER_LAST
                fits = fits && k >= j;
#endif
                fits = fits && !voted[2 * k + 1] && !adopted[2 * k + 1]
            fi;
            top = 2 * k + 1
        };
        skip
    :: else
    fi
}

/* oldest: the first checkpoint of c's chain that L1 lacks. lost: the first one that L1 can never take. */
inline findBacklog() {
    oldest = 0;
    lost = 0;
    i = c;
    do
    :: i > tip -> oldest = i; lost = (ruledOut[SLOT(i)] -> i : lost); i = parent[i]
    :: else -> break
    od;
    skip
}

/* Rules 2 to 4: honest votes complete the certificate of x, which extends y, and adopts up to z1 and z2 unless 0. */
inline certify(x, y, z1, z2, isLast, isEmpty) {
    top = y;
    anchored = 0;
    if
    :: INDEX(x) > 0 ->
        fits = VOTED(y) && VIEW(y) + 1 == VIEW(x);
#ifndef EXTEND_LAST
        fits = fits && !last[y];
#endif
        c = parent[y];
        found = bare[y]
    :: else ->
        isClosed(y);             /* rule 7: a checkpoint that is locked or on L1 ends its slot */
        anchored = y == tip || (ok && !bare[y]);
        fits = VOTED(y) || anchored;
        j = VIEW(x);             /* the first view that needs a skip certificate */
#if defined(IGNORE_REST_OF_SLOT)
        j = (SLOT(y) + 1) * CHUNKS;
#elif !defined(IGNORE_SKIPS)
        j = (last[y] || anchored || y == 0 -> (SLOT(y) + 1) * CHUNKS : VIEW(y) + 1);
#endif
        for (i : j .. VIEW(x) - 1) { fits = fits && SKIPPED(i) };

        /* Rule 4: nobody passes what it knows to be final. Only in phase 2 must anybody know. */
        for (i : y + 1 .. x - 1) { fits = fits && !(healed && COMMITTED(i)) };
#ifdef ARCHIVE
        endOfSlot(SLOT(known), y);
        fits = fits && i == known;
#endif
#ifdef ADOPTION
        adopt(z1, 0);
        adopt(z2, 0);
        top = y;
        if
        :: fits -> adopt(z1, 1); adopt(z2, 1)
        :: else
        fi;
#endif
        c = (bare[top] -> parent[top] : top);
#ifdef LATE
        buildsOn(c, tip);        /* rule 11: L1 has another checkpoint; only phase 2 restarts for that */
        c = (healed && !found -> tip : c);
#endif
        findBacklog();
#if (defined(EXPIRY) || defined(STALL)) && !defined(NO_RESTART)
        if                       /* rule 11: back to the newest checkpoint that is locked or on L1 */
        :: lost != 0 && (ruledOut[SLOT(lost)] == EXPIRED || (bare[y] && COMMITTED(y) && MAY_OFFER(x, y))) ->
            isClosed(parent[lost]);
            c = (ok || parent[lost] == tip -> parent[lost] : c);
            findBacklog()
        :: else
        fi;
#endif
        found = isEmpty || (oldest != 0 && SLOT(x) - SLOT(oldest) >= BOUND);
#ifdef NO_EMPTY_PROPOSALS
        fits = fits && !found;
#endif
        skip
    fi;
    if
    :: fits ->
        voted[x] = 1; previous[x] = top; parent[x] = c; bare[x] = found;
        last[x] = isLast || found || INDEX(x) == CHUNKS - 1;
        stored[y] = stored[y] || (HEALS && voted[y] && !anchored)
    :: else
    fi
}

inline sortMembers() {
    for (i : 1 .. H - 1) {
        for (j : 0 .. H - 1 - i) {
            if
            :: spent[j] > spent[j + 1] || (spent[j] == spent[j + 1] && skipped[j] > skipped[j + 1]) ->
                swap = spent[j]; spent[j] = spent[j + 1]; spent[j + 1] = swap;
                swap = skipped[j]; skipped[j] = skipped[j + 1]; skipped[j + 1] = swap
            :: else
            fi
        }
    };
    skip
}

/* Rule 5. */
inline commit(m, x) {
#ifndef COMMIT_WITHOUT_STORING
    stored[x] = HEALS;
#endif
#ifdef SKIP_FROM_FIRST_GAP
    spent[m] = spent[m] | BIT(VIEW(x));
#else
    spent[m] = spent[m] | ((2 * BIT(VIEW(x)) - 1) & SEATS(SLOT(x)));
#endif
    commits[x] = (commits[x] < Q -> commits[x] + 1 : Q)
}

/* Rule 6: the range from above the member's newest commit to the end of slot s. */
#if defined(COMMIT_AND_SKIP)
#define RANGE(m, s) BEFORE((s) + 1)
#elif defined(SKIP_FROM_FIRST_GAP)
#define RANGE(m, s) (BEFORE((s) + 1) & ~(spent[m] & ~(spent[m] + 1)))
#else
#define RANGE(m, s) (BEFORE((s) + 1) & ~spent[m])
#endif

#ifdef LATE
#define MAY_LAND(x) (!ruledOut[SLOT(x)] || (ruledOut[SLOT(x)] == STUCK && !healed))
#else
#define MAY_LAND(x) (!ruledOut[SLOT(x)])
#endif

/* Rules 9 and 10: L1 takes a checkpoint on its tip once the members have signed it off. */
inline post(x) {
    if
    :: (voted[x] || adopted[x]) && !bare[x] && parent[x] == tip && MAY_LAND(x) ->
#ifdef L1_TAKES_VOTES
        ok = VOTED(x) && last[x];
#else
        isClosed(x);
#endif
        tip = (ok -> x : tip)
    :: else
    fi
}

/* Rule 11. found: x takes the place of a checkpoint that was given up, and that L1 has not ruled out. A node shows no
 * lock of it. It tells by the gap of 50 slots, which every such checkpoint has. */
inline hasRival(x) {
    found = 0;
#ifndef LOCK_AFTER_RESTART
    i = previous[x];
    do
    :: i > parent[x] ->
        if
        :: SLOT(i) < SLOT(x) && !bare[i] && parent[i] == parent[x] ->
            found = found || ruledOut[SLOT(i)] != EXPIRED;
#ifdef FORGET_EARLIER_RESTART
            break
#endif
        :: else
        fi;
        i = previous[i]
    :: else -> break
    od;
#endif
    skip
}

/* Rule 10: x gets its lock once its parent is locked or on L1. The archive has the lock before users see it. */
inline lock(x) {
    isClosed(x);
    for (b : FIRST(SLOT(x) + 1) .. SIZE - 1) {       /* rule 9: no certified proposal gives it up */
        isAncestor(x, b);
        if
        :: voted[b] && found -> buildsOn(b, x); ok = ok && found
        :: else
        fi
    };
    hasRival(x);
    if
    :: ok && !found && !bare[x] && !ruledOut[SLOT(x)] && parent[x] == (shown > tip -> shown : tip) ->
#ifndef SHOW_BEFORE_ARCHIVE
        kept = x;
#endif
        shown = x
    :: else
    fi
}

/*
 * Rule 12: in slot s the installation is left with a copy that ends at the proposal x, or with nothing. The lease tells
 * it so. It reads L1 and its archive, and then stands in for the slots up to s. What it had besides is lost.
 */
inline lose(s, x) {
#ifdef START_BEFORE_SYNC
    c = tip;
#else
    c = (kept > tip -> kept : tip);
#endif
    endOfSlot(SLOT(c), x);
    fits = x == c || (i == c && stored[x] && SLOT(x) > SLOT(c));
    for (k : FIRST(s + 1) .. SIZE - 1) { fits = fits && !voted[k] };
    if
    :: fits ->
        forgot = s; known = c; stored[x] = voted[x];
        for (k : x + 1 .. SIZE - 1) {
            previous[k] = 0; parent[k] = 0; last[k] = 0; bare[k] = 0; voted[k] = 0; stored[k] = 0; commits[k] = 0
        };
        for (k : 0 .. H - 1) {
            spent[k] = (x == 0 -> 0 : spent[k] & (2 * BIT(VIEW(x)) - 1));
            skipped[k] = skipped[k] | (RANGE(k, s) & ~BEFORE(SLOT(c) + 1))
        };
        sortMembers()
    :: else
    fi
}

/* evidence: some view has two vote certificates, or a commit certificate and a skip certificate. */
inline findEvidence() {
    evidence = 0;
    for (c : FIRST(1) .. SIZE - 1) {
        evidence = evidence || (c % 2 == 1 && voted[c]) || (COMMITTED(c) && SKIPPED(VIEW(c)))
    };
    skip
}

inline checkSafety() {
#ifdef SHOWN
    if
    :: tip < shown -> buildsOn(shown, tip)
    :: else -> buildsOn(tip, shown)
    fi;
    shownHolds = found;
    for (a : shown + 1 .. SIZE - 1) { buildsOn(a, shown); shownHolds = shownHolds && (found || !COMMITTED(a)) };
    assert(shownHolds);
#endif
    for (a : FIRST(1) .. SIZE - 1) {
        if
        :: COMMITTED(a) && !blamed ->
            for (b : a + 1 .. SIZE - 1) {
                if
                :: COMMITTED(b) -> isAncestor(a, b); noFork = found; assert(noFork)
                :: else
                fi
            };

            /* L1 has each committed chunk up to its newest slot, and ends that slot where the committee does. */
            if
            :: SLOT(a) <= SLOT(tip) -> isAncestor(a, tip)
            :: else -> endOfSlot(SLOT(tip), a); found = (i == tip)
            fi;
            l1IsFinal = found; assert(l1IsFinal)
        :: else
        fi;

        /* Rule 2: if the proposer after phase 1 may begin on a, nothing beside a's chain can become final. */
        ok = voted[a];
        for (i : (last[a] -> (SLOT(a) + 1) * CHUNKS : VIEW(a) + 1) .. (SLOTS + 1) * CHUNKS - 1) {
#ifdef BEGIN_OVER_UNSEEN
            ok = ok && (SKIPPED(i) || i / CHUNKS > SLOT(a))
#else
            ok = ok && SKIPPED(i)
#endif
        };
#if F == (N - 1) / 3 && !defined(SAFETY_ONLY)
        for (b : a + 1 .. SIZE - 1) { keepsParent = !(ok && COMMITTED(b)); assert(keepsParent) };
#endif

        /* A proposal gives up a checkpoint of its own chain only if L1 can never take that one. */
        if
        :: voted[a] && INDEX(a) == 0 && parent[a] != (bare[previous[a]] -> parent[previous[a]] : previous[a]) ->
            c = (bare[previous[a]] -> parent[previous[a]] : previous[a]);
            do
            :: parent[c] > parent[a] -> c = parent[c]
            :: else -> break
            od;
            lockHolds = parent[c] == parent[a] && ruledOut[SLOT(c)]; assert(lockHolds)
        :: else
        fi
    };
    skip
}

inline heal() {
    owed = 0;
    for (p : FIRST(1) .. SIZE - 1) { owed = (COMMITTED(p) && !bare[p] -> SLOT(p) : owed) };
    healed = 1;
    for (q : 0 .. H - 1) {       /* rule 6: the deadlines have passed, and only the newest skip is left */
        skipped[q] = RANGE(q, SLOTS) & ~BEFORE(SLOT(tip) + 1);
#if defined(GONE) && defined(NO_STAND_IN)
        skipped[q] = skipped[q] & ~SEATS(1);
#elif defined(GONE)              /* rule 12: the running committee stands in, and nobody signs slot 1 off */
        skipped[q] = skipped[q] | SEATS(1);
        ruledOut[1] = (tip == 0 -> STUCK : 0);
#endif
#ifdef COMMITTERS_NEVER_SKIP
        for (p : 1 .. SLOTS) {
            skipped[q] = (spent[q] > BEFORE(p) -> skipped[q] & ~BEFORE(p + 1) : skipped[q])
        };
#endif
        skip
    };
    for (q : SLOTS + 1 .. SLOTS + HEALING) {
        p = FIRST(q) - 1;        /* rule 2: extend the newest proposal with a vote certificate */
        do
        :: !VOTED(p) -> p--
        :: else -> break
        od;
        a = FIRST(q);
#if defined(REST_WHEN_FINAL)
        if
        :: COMMITTED(p) -> fits = 0
        :: else -> certify(a, p, 0, 0, 1, 1)
        fi;
#elif defined(IDLE)
        if
        :: COMMITTED(p) && last[p] -> fits = 0
        :: else -> certify(a, p, 0, 0, 1, 1)
        fi;
#else
        certify(a, p, 0, 0, 1, 0);
#endif
        stored[a] = fits;
        commits[a] = (fits -> H : 0);
        for (p : 0 .. H - 1) { skipped[p] = (fits -> 0 : skipped[p] | (BEFORE(q + 1) & ~BEFORE(q))) };
        for (p : FIRST(1) .. FIRST(q)) { post(p) }
    };
#ifdef IDLE
    progress = SLOT(tip) >= owed;
#else
    progress = SLOT(tip) > SLOTS;
#endif
    assert(progress)
}

active proctype Committee() {
    byte p, q, r, t;
    do
    :: atomic {                  /* phase 1 */
        !blamed;
        select(p : FIRST(1) .. FIRST(SLOTS + 1) - 1);
        if
        :: MAY_VOTE(p) && SLOT(p) > forgot ->
            select(q : 0 .. 2 * VIEW(p) - 1);
            if
            :: VOTED(q) || adopted[q] ->
#ifdef ADOPTION
                select(r : 0 .. 2 * VIEW(p) - 1);
                r = (MAY_ADOPT(p, q, r) -> r : 0);
#if SLOTS > 2
                select(t : 0 .. 2 * VIEW(p) - 1);
                t = (r != 0 && SLOT(t) > SLOT(r) && MAY_ADOPT(p, r, t) -> t : 0);
#endif
#endif
                if
                :: d_step { certify(p, q, r, t, 0, 0) }
                :: INDEX(p) < CHUNKS - 1 -> d_step { certify(p, q, r, t, 1, 0) }
#ifdef EMPTY
                :: INDEX(p) == 0 -> d_step { certify(p, q, r, t, 1, 1) }
#endif
                fi
            :: else
            fi
        :: HEALS && voted[p] && !stored[p] -> stored[p] = 1
#ifdef ORDERLY
        :: voted[p] && MAY_COMMIT(0, p) -> d_step { for (q : 0 .. H - 1) { commit(q, p) }; skip }
#else
        :: voted[p] ->
            select(q : 0 .. H - 1);
            if
            :: MAY_COMMIT(q, p) -> d_step { commit(q, p); sortMembers() }
            :: else
            fi
        :: p == FIRST(SLOT(p)) ->
            select(q : 0 .. H - 1);
            if
            :: d_step { skipped[q] = skipped[q] | (RANGE(q, SLOT(p)) & SEATS(SLOT(p))); sortMembers() }
#ifdef EARLY_STAND_IN
            :: d_step { skipped[q] = skipped[q] | SEATS(1); sortMembers() }
#endif
            :: restored < RESTORED && spent[q] != 0 && spent[q] <= BEFORE(SLOT(p) + 1) ->       /* rule 12 */
                d_step { restored++; spent[q] = 0; skipped[q] = skipped[q] | RANGE(q, SLOT(p)); sortMembers() }
            fi
#endif
        :: (voted[p] || adopted[p]) && parent[p] == tip -> d_step { post(p) }
#ifdef SHOWN
        :: voted[p] && p > shown -> d_step { lock(p) }
#endif
#ifdef ARCHIVE
        :: p == FIRST(SLOT(p)) && forgot == 0 ->
            select(q : 0 .. FIRST(SLOT(p) + 1) - 1);
            if
            :: d_step { lose(SLOT(p), q) }
            fi
#endif
#ifdef EXPIRY
        :: p == FIRST(SLOT(p)) && SLOT(p) > SLOT(tip) && SLOT(p) > SLOT(shown) -> ruledOut[SLOT(p)] = EXPIRED
#endif
#ifdef STALL
        :: p == FIRST(SLOT(p)) && SLOT(p) > SLOT(tip) && SLOT(p) > SLOT(shown) && !ruledOut[SLOT(p)] ->
            ruledOut[SLOT(p)] = STUCK
#endif
        :: else
        fi;
#ifdef BLAME
        d_step { findEvidence(); blamed = evidence };
#endif
        p = 0; q = 0; r = 0; t = 0
    }
    :: d_step {                  /* safety, and then phase 2 */
        checkSafety();
#if HEALS
        heal();
#endif

        /* All runs end in one state. */
        for (p : 0 .. SIZE - 1) {
            previous[p] = 0; parent[p] = 0; last[p] = 0; bare[p] = 0; voted[p] = 0; adopted[p] = 0; stored[p] = 0;
            commits[p] = 0; ruledOut[SLOT(p)] = 0
        };
        for (p : 0 .. H - 1) { spent[p] = 0; skipped[p] = 0 };
        tip = 0; restored = 0; blamed = 0; shown = 0; kept = 0; forgot = 0; known = 0; p = 0; q = 0
    };
    break
    od
}
