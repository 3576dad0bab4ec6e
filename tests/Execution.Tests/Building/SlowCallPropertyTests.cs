using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Tests.Evm;
using Cloud.Execution.Tests.Pool;
using static Cloud.Execution.Tests.Building.AsideFixture;

namespace Cloud.Execution.Tests.Building;

public sealed class SlowCallPropertyTests
{
    private const int Contracts = 8;
    private const int Seeds = 400;

    // It exists and is empty, so a touch deletes it.
    private static readonly Address Empty = ContractAt(100);

    [Fact]
    public void A_block_with_calls_that_ran_aside_is_what_one_execution_after_the_other_gives()
    {
        List<(int Runs, int Conflicts)> blocks = [];
        for (int seed = 0; seed < Seeds; seed++)
        {
            try
            {
                blocks.Add(Build(new Random(seed)));
            }
            catch (Exception exception)
            {
                throw new InvalidOperationException($"Seed {seed}", exception);
            }
        }

        (int runs, int conflicts) = (blocks.Sum(one => one.Runs), blocks.Sum(one => one.Conflicts));
        Assert.True(runs > 2 * Seeds && conflicts > runs / 10 && conflicts < runs / 2, $"{conflicts} of {runs} runs");
    }

    private static (int Runs, int Conflicts) Build(Random random)
    {
        using AsideFixture fixture = new([.. Enumerable.Range(0, Contracts).Select(index => Program(random, index))]);
        fixture.Chunk.Parent.With(Empty, 0);
        fixture.Chunk.Context = fixture.Chunk.Context with
        {
            FeeRecipient = random.GetItems([ChunkFixture.FeeRecipient, Vault, Wallets[0].Address], 1)[0],
            Pace = random.Next(2) == 0 ? ProverPace.First(BlockGas) : null,
            Deposits = random.Next(2) == 0 ? ChunkFixture.Deposits((Vault, ContractAt(Contracts - 1), 9, 5)) : [],
        };
        ulong[] nonces = new ulong[Wallets.Count];
        for (int step = 0; step < 25; step++)
        {
            Offer(fixture, random, nonces);
            if (random.Next(3) == 0)
            {
                fixture.Show();
            }

            fixture.Fill();
            if (fixture.IsRunning && random.Next(3) == 0)
            {
                fixture.EndRun();
            }
        }

        int conflicts = fixture.Seal().Block.Transactions.Count(one =>
            one.TryGetSender(out Address sender) && fixture.Chunk.Pool.WastedNonces.Contains((one, sender)));
        return (fixture.Runs, conflicts);
    }

    private static void Offer(AsideFixture fixture, Random random, ulong[] nonces)
    {
        int kind = random.Next(8);
        Transaction[] members =
            [.. Enumerable.Range(0, kind == 0 ? random.Next(1, 4) : 1).Select(_ => Next(random, nonces))];
        if (kind > 1)
        {
            _ = fixture.Chunk.Pool.Add(members[0]);
            return;
        }

        _ = fixture.Chunk.Pool.AddAll(members, new Conditions
        {
            Bundle = kind == 0 ? [.. members.Select(one => new BundleMember(one.Hash, random.Next(4) > 0))] : [],
            PaysCoinbase = (ulong)random.Next(3) * 200_000,
        });
    }

    private static Transaction Next(Random random, ulong[] nonces)
    {
        int sender = random.Next(Wallets.Count);
        bool isLarge = random.Next(4) == 0;
        TransactionFields fields = new()
        {
            ChainId = Wallet.ChainId,
            Nonce = nonces[sender]++,
            MaxPriorityFeePerGas = (ulong)random.Next(5),
            MaxFeePerGas = 100,
            GasLimit = isLarge ? 3_000_000UL : 400_000,
            To = isLarge ? ContractAt(random.Next(Contracts / 2)) : AnyAddress(random, Contracts / 2),
            Value = (ulong)random.Next(2),
        };
        int other = random.Next(Wallets.Count);
        return Wallets[sender].Sign(random.Next(12) switch
        {
            0 => fields with { To = null, Data = Program(random, isLarge ? 0 : Contracts / 2, isPadded: false) },
            1 => fields with { AccessList = [new AccessListEntry(AnyAddress(random, 0), [default])] },
            2 => fields with
            {
                Type = TransactionType.SetCode,
                Authorizations = [Wallets[other].Authorize(ContractAt(random.Next(Contracts)), nonces[other])],
            },
            _ => fields,
        });
    }

    private static Address AnyAddress(Random random, int firstContract) => random.Next(12) switch
    {
        0 => Wallets[random.Next(Wallets.Count)].Address,
        1 => random.GetItems([ChunkFixture.FeeRecipient, Vault, Empty, Wallet.Somebody], 1)[0],
        _ => ContractAt(random.Next(firstContract, Contracts + 1)),
    };

    /// <summary>The first half of the contracts is slow. Each calls only later ones, and logs what it reads.</summary>
    private static byte[] Program(Random random, int index, bool isPadded = true)
    {
        Code code = new();
        int steps = random.Next(1, 5);
        int slowAt = index < Contracts / 2 ? random.Next(steps) : -1;
        for (int step = 0; step < steps; step++)
        {
            AddStep(step == slowAt ? Slowly(code) : code, random, index);
        }

        _ = random.Next(12) switch
        {
            0 => code.Op(Opcode.Push0, Opcode.Push0, Opcode.Revert),
            1 => code.Op(Opcode.Invalid),
            2 => code.Push(AnyAddress(random, 0)).Op(Opcode.SelfDestruct),
            _ => code.Op(Opcode.Push0).ReturnTop(),
        };

        // Long code has slow gas where a block first runs it.
        return code.Raw(new byte[isPadded ? random.Next(3_000) : 0]);
    }

    private static void AddStep(Code code, Random random, int index)
    {
        ulong slot = (ulong)random.Next(3);
        _ = random.Next(10) switch
        {
            0 => code.Push(slot).Op(Opcode.SLoad).Push(1UL).Op(Opcode.Add).Push(slot).Op(Opcode.SStore),
            1 => code.Push(slot).Op(Opcode.SLoad, Opcode.IsZero).Push(slot).Op(Opcode.SStore),
            2 => Log(code.Push(slot).Op(Opcode.SLoad)),
            3 => Log(code.Push(AnyAddress(random, 0)).Op(random.Next(2) == 0 ? Opcode.Balance : Opcode.ExtCodeHash)),
            4 => Log(code.Push(slot).Op(Opcode.TLoad)).Push(1UL).Push(slot).Op(Opcode.TStore),
            5 => Log(Create(code, random, slot)),
            6 => Log(code.Call(random.GetItems([Empty, ChunkFixture.FeeRecipient], 1)[0], slot / 2)),
            _ => Log(code.Call(AnyAddress(random, index + 1), slot / 2)),
        };
    }

    /// <summary>Creates a contract that has storage, or that destroys itself, and calls it.</summary>
    private static Code Create(Code code, Random random, ulong value)
    {
        Code init = new Code().Push(7UL).Op(Opcode.Push0, Opcode.SStore);
        _ = random.Next(3) switch
        {
            0 => init.Op(Opcode.Caller, Opcode.SelfDestruct),

            // The new code is CALLER SELFDESTRUCT, or CALLER POP.
            int kind => init.Push(kind == 1 ? 0x33ffUL : 0x3350UL).Op(Opcode.Push0, Opcode.MStore)
                .Push(2UL).Push(30UL).Op(Opcode.Return),
        };
        return code.Push(UInt256.FromBigEndian(init.Bytes), init.Length).Op(Opcode.Push0, Opcode.MStore)
            .Op(Opcode.Push0, Opcode.Push0, Opcode.Push0, Opcode.Push0, Opcode.Push0, Opcode.Push0)
            .Push((ulong)init.Length).Push((ulong)(UInt256.Length - init.Length)).Push(value)
            .Op(random.Next(2) == 0 ? [Opcode.Create2] : [Opcode.Create, Opcode.Swap1, Opcode.Pop])
            .Push(100_000UL).Op(Opcode.Call);
    }

    private static Code Log(Code code) => code.Op(Opcode.Push0, Opcode.Push0, Opcode.Log1);
}
