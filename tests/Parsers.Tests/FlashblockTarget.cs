using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Tests.Messages;

namespace Cloud.Parsers.Tests;

/// <summary>The frames of the flashblock stream and of external builders.</summary>
internal sealed class FlashblockTarget : Target
{
    internal override IEnumerable<byte[]> Seeds()
    {
        byte[][] texts =
        [
            .. Enumerable.Range(0, 8)
                .Select(seed => FlashblockJson.Write(FlashblockFrame.Of(new MessageGenerators(seed).Flashblock()))),
        ];
        return [.. texts, FlashblockFraming.Compress(texts[0])];
    }

    internal override bool Accepts(byte[] input)
    {
        if (FlashblockFraming.Read(input) is not FrameReading.Flashblock { Frame: var frame })
        {
            return false;
        }

        Assert.IsType<FrameReading.Flashblock>(FlashblockJson.Read(FlashblockJson.Write(frame)));
        return true;
    }
}
