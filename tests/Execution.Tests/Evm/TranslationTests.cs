using Cloud.Execution.Evm;

namespace Cloud.Execution.Tests.Evm;

public sealed class TranslationTests : IDisposable
{
    private readonly TestMachine _machine = new();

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
}
