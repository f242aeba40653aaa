namespace Barnabas.Interop.Tests.Clusters;

/// <summary>How long the producers of a <see cref="LoadedCluster"/> had to wait for their slowest partition.</summary>
internal sealed record Pauses(TimeSpan Ours, TimeSpan Librdkafka)
{
    public TimeSpan Longest => Ours > Librdkafka ? Ours : Librdkafka;

    public override string ToString() => $"our producer paused for {Ours.TotalSeconds:F1} s, librdkafka for {Librdkafka.TotalSeconds:F1} s";
}
