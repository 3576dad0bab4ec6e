using Cloud.Protocol.Messages;

namespace Cloud.Grains.Interfaces.Serialization;

[RegisterConverter]
internal sealed class ReportSourceConverter : IConverter<ReportSource, ReportSurrogate>
{
    public ReportSource ConvertFromSurrogate(in ReportSurrogate surrogate) =>
        new(surrogate.Text, surrogate.Signature, surrogate.ReceivedAt);

    public ReportSurrogate ConvertToSurrogate(in ReportSource value) =>
        new(value.Text, value.Signature.ToArray(), value.ReceivedAt);
}

/// <summary>Stands for a <see cref="ReportSource"/>, whose project does not know Orleans.</summary>
[GenerateSerializer, Alias("ReportSurrogate")]
internal record struct ReportSurrogate(
    [property: Id(0)] string Text, [property: Id(1)] byte[] Signature, [property: Id(2)] DateTimeOffset ReceivedAt);
