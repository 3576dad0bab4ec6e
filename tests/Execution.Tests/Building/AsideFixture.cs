using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Execution.Tests.Evm;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Verification;

namespace Cloud.Execution.Tests.Building;

/// <summary>A chunk whose calls run aside only when the test says so.</summary>
internal sealed class AsideFixture : IDisposable
{
    public const ulong BlockGas = 3_200_000_000;

    public static readonly Address Vault = Address.Parse("0x00000000000000000000000000000000000000fa");

    private static readonly Wallet[] Keys = [.. Enumerable.Range(1, 12).Select(static number => new Wallet(number))];

    private (Action Run, TaskCompletionSource Ended)? _aside;
    private ChunkBuilder? _builder;

    /// <param name="contracts">The code at <see cref="ContractAt"/> of each index.</param>
    public AsideFixture(params byte[][] contracts)
    {
        MemoryLayer state = new();
        Array.ForEach(Keys, wallet => state.With(wallet.Address, ChunkFixture.Rich));
        foreach ((int index, byte[] code) in contracts.Index())
        {
            state.With(ContractAt(index), 1_000, nonce: 1, code);
        }

        Chunk = new ChunkFixture(state);
        Chunk.Context = Chunk.Context with { GasLimit = BlockGas, BaseFeeVault = Vault };
        Chunk.Limits = Chunk.Limits with { Gas = BlockGas };
    }

    public static IReadOnlyList<Wallet> Wallets => Keys;

    public ChunkFixture Chunk { get; }

    public Func<ChunkPlan, ChunkPlan> Change { get; set; } = static plan => plan;

    public ChunkBuilder Builder => _builder ??= new(
        Change(Chunk.Plan with { RunAside = Hold, FlashblockSpacing = TimeSpan.FromMilliseconds(2) }),
        Chunk.Pool,
        Chunk.Time) { Faulted = static (cause, fault) => Assert.Fail($"{cause.Hash}: {fault}") };

    public int Runs { get; private set; }

    public bool IsRunning => _aside is not null;

    public static Address ContractAt(int index) => Address.Parse($"0x{0xc000 + index:x40}");

    /// <summary>Has 2.5 million slow gas and takes no time: point evaluations refuse an empty input at once.</summary>
    public static Code Slowly(Code code) => Enumerable.Range(0, 5).Aggregate(code, static (before, _) => before
        .Op(Opcode.Push0, Opcode.Push0, Opcode.Push0, Opcode.Push0).Push(10UL).Push(50_000UL)
        .Op(Opcode.StaticCall, Opcode.Pop));

    public void AddBundle(params Transaction[] members) => Add(
        new Conditions { Bundle = [.. members.Select(static one => new BundleMember(one.Hash, false))] }, members);

    public void Add(Conditions conditions, params Transaction[] members) =>
        Assert.All(Chunk.Pool.AddAll(members, conditions), static one => Assert.IsType<PoolAdmission.Added>(one));

    public void EndRun()
    {
        ((Action run, TaskCompletionSource ended), _aside) = (_aside!.Value, null);
        run();
        ended.SetResult();
    }

    /// <summary>Takes what is there, also after a head start, and closes a flashblock.</summary>
    public Hash256[] Show()
    {
        Fill();
        Chunk.Time.Advance(ChunkBuilder.HeadStart);
        Fill();
        BuiltFlashblock built = Builder.Close(FillOutcome.Early);
        Builder.Confirm();
        return [.. built.Prefix.Transactions.Select(static one => one.Hash)];
    }

    public FillOutcome Fill() => Builder.Fill(TestContext.Current.CancellationToken);

    /// <summary>Ends the chunk, and holds it against an execution of one transaction after the other.</summary>
    public BuiltChunk Seal()
    {
        while (!Builder.IsSealed)
        {
            FillOutcome outcome = Fill();
            if (IsRunning)
            {
                EndRun();
            }
            else if (outcome is FillOutcome.Idle or FillOutcome.ShareUsed)
            {
                Chunk.Time.SetUtcNow(Builder.FillUntil);
            }
            else
            {
                Builder.Close(outcome);
                Builder.Confirm();
            }
        }

        BuiltChunk built = Builder.Chunk!;
        VerifiedChunk verified = Assert.IsType<VerificationResult.Valid>(Chunk.Verify(built)).Chunk;
        Assert.Equal((verified.Used, verified.Used.SlowGas), (built.Used, built.Used.SlowGas));
        return built;
    }

    public void Dispose() => _builder?.Dispose();

    private Task Hold(Action run)
    {
        Assert.False(IsRunning);
        Runs++;
        _aside = (run, new TaskCompletionSource());
        return _aside.Value.Ended.Task;
    }
}
