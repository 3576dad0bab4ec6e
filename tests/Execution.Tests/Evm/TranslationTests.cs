using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;

namespace Cloud.Execution.Tests.Evm;

public sealed class TranslationTests : IDisposable
{
    private readonly CodeCache _cache = new(256L << 20);
    private readonly TestMachine _machine;

    public TranslationTests() => _machine = new TestMachine(cache: _cache);

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void Init_code_whose_constants_fold_into_whole_words_fits_the_translators_buffer()
    {
        // A loop that runs out of gas. Behind it, each two bytes become an instruction of 33.
        Code code = new Code().Op(Opcode.JumpDest, Opcode.Push0, Opcode.Jump, Opcode.JumpDest);
        while (code.Length < GasSchedule.MaxInitCodeSize)
        {
            code.Op(Opcode.Push0, Opcode.Not);
        }

        Assert.Equal(new ExecutionResult.Halted(HaltReason.OutOfGas), _machine.Call(null, 1_000_000, code));
    }

    [Fact]
    public void A_call_after_an_exception_in_init_code_leaves_its_cached_code_intact()
    {
        _machine.Block = _machine.Block with { BlockHashes = new MissingHashes() };
        Assert.Throws<IOException>(() => _machine.Call(null, input: new Code().Push(999).Op(Opcode.BlockHash)));
        byte[] code = new Code().Op(Opcode.CodeSize, Opcode.Push0, Opcode.Push0, Opcode.CodeCopy)
            .Op(Opcode.CodeSize, Opcode.Push0, Opcode.Return);

        Assert.Equal(code, Assert.IsType<ExecutionResult.Succeeded>(_machine.Run(code)).Output.ToArray());
        Assert.Equal(code, Assert.IsType<ExecutionResult.Succeeded>(_machine.Run(code)).Output.ToArray());
    }

    [Fact]
    public void Long_code_is_translated_whole_only_after_much_of_it_has_run()
    {
        byte[] code = Lengthen(Countdown());
        long one = Assert.IsType<ExecutionResult.Succeeded>(_machine.Run(code, input: new byte[1])).GasLeft;
        long two = _machine.Run(code, input: new byte[2]).GasLeft;
        Assert.InRange(_cache.Bytes, code.Length, 2 * code.Length);

        Assert.Equal(one - (9_999 * (one - two)), _machine.Run(code, input: new byte[10_000]).GasLeft);
        Assert.InRange(_cache.Bytes, 10 * code.Length, 20 * code.Length);
    }

    [Fact]
    public void The_cache_keeps_its_bound_when_threads_translate_its_code()
    {
        CodeCache small = new(20 * GasSchedule.MaxCodeSize);
        Parallel.For(0, 4, _ =>
        {
            using TestMachine machine = new(cache: small);
            for (ulong salt = 0; salt < 8; salt++)
            {
                Assert.IsType<ExecutionResult.Succeeded>(
                    machine.Run(Lengthen(Countdown().Push(salt)), input: new byte[10_000]));
            }
        });
        Assert.InRange(small.Bytes, 1, 20 * GasSchedule.MaxCodeSize);
    }

    [Fact]
    public void A_translation_is_freed_when_it_has_left_the_cache_and_no_frame_runs_it()
    {
        CodeCache small = new(1);
        CompiledCode code = small.Get(default, Countdown().Bytes, ForkRules.Osaka.Opcodes);
        Translation running = code.TryRetainWhole()!;

        small.Get(Hash256.Parse($"0x{1:x64}"), Countdown().Bytes, ForkRules.Osaka.Opcodes);
        Assert.Null(code.TryRetainWhole());
        Assert.True(running.TryRetain());

        running.Release();
        running.Release();
        Assert.False(running.TryRetain());
    }

    [Fact]
    public void A_traced_call_keeps_no_translation_of_long_code()
    {
        byte[] code = Lengthen(Countdown());

        _machine.Run(code, input: new byte[10_000], tracer: new StepListener());

        Assert.InRange(_cache.Bytes, code.Length, 2 * code.Length);
    }

    [Fact]
    public void Code_that_is_longer_than_init_code_may_be_runs_in_pieces_only()
    {
        byte[] code = [.. Countdown().Bytes, .. new byte[GasSchedule.MaxInitCodeSize]];

        Assert.IsType<ExecutionResult.Succeeded>(_machine.Run(code, input: new byte[30_000]));

        Assert.InRange(_cache.Bytes, code.Length, 2 * code.Length);
    }

    [Fact]
    public void A_block_does_not_keep_all_the_code_that_it_has_loaded()
    {
        byte[] code = Lengthen(Countdown());
        Address[] contracts = [.. Enumerable.Range(1000, 3000).Select(static at => Address.Parse($"0x{at:x40}"))];
        Array.ForEach(contracts, contract => _machine.State.Set(contract, 1, default, code));
        _machine.Journal.Open(_machine.State);

        Assert.All(contracts, contract => Assert.Equal(
            code.Length, _machine.Journal.GetCode(_machine.Journal.GetAccount(contract)).Length));

        Assert.InRange(contracts.Sum(one => _machine.Journal.GetAccount(one).Code?.Length ?? 0), 1, 64 << 20);
    }

    [Fact]
    public void Code_in_pieces_jumps_to_the_same_places_as_whole_code()
    {
        Code code = new Code().Op(Opcode.CallDataSize, Opcode.Jump);
        HashSet<int> valid = [];
        for (int length = 0; length <= UInt256.Length; length++)
        {
            code.Op(Opcode.Push0 + (byte)length).Op([.. Enumerable.Repeat(Opcode.JumpDest, length)]);
            code.Op(Opcode.Push1, Opcode.Push32);
            valid.Add(code.Length);
            code.Op(Opcode.JumpDest, Opcode.Stop);
        }

        foreach (byte[] form in new[] { code.Bytes, Lengthen(code) })
        {
            _machine.State.Set(TestMachine.Contract, 1, default, form);
            Assert.Equal(valid.Order(), Enumerable.Range(0, code.Length).Where(Reaches));
        }

        Assert.True(Reaches(GasSchedule.MaxCodeSize - 2));
        Assert.False(Reaches(GasSchedule.MaxCodeSize - 1));

        bool Reaches(int place) =>
            _machine.Call(TestMachine.Contract, input: new byte[place]) is ExecutionResult.Succeeded;
    }

    [Fact]
    public void A_jump_after_straight_code_of_any_length_ends_alike_in_pieces_and_whole()
    {
        for (int count = 0; count < 200; count++)
        {
            Code code = new Code().Op([.. Enumerable.Repeat(Opcode.Pc, count)]).Push((ulong)count + 5, 2)
                .Op(Opcode.Jump, Opcode.Invalid, Opcode.JumpDest, Opcode.Gas).ReturnTop();
            Assert.Equal(Assert.IsType<ExecutionResult.Succeeded>(_machine.Run(code)), _machine.Run(Lengthen(code)));
        }
    }

    /// <summary>A round for each byte of the input.</summary>
    private static Code Countdown() => new Code().Op(Opcode.CallDataSize, Opcode.JumpDest).Push(1UL)
        .Op(Opcode.Swap1, Opcode.Sub, Opcode.Dup1).Push(1UL).Op(Opcode.JumpI, Opcode.Stop);

    private static byte[] Lengthen(byte[] code) =>
        [.. code, .. Enumerable.Repeat((byte)Opcode.JumpDest, GasSchedule.MaxCodeSize - 1 - code.Length)];

    private sealed class StepListener : Tracer
    {
        public override bool WantsSteps => true;
    }

    private sealed class MissingHashes : IBlockHashes
    {
        public Hash256 GetBlockHash(ulong number) => throw new IOException();
    }
}
