namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>One thing that a client did or saw. No value is sent twice.</summary>
internal abstract record Step
{
    /// <summary>A record that was sent. It has an offset if it was acknowledged.</summary>
    public sealed record Sent(int Partition, long? Offset, long Value) : Step;

    /// <summary>A record that was read with read_committed.</summary>
    public sealed record Polled(int Partition, long Offset, long Value) : Step;

    /// <summary>The consumer's group has given it partitions, in which it goes on from the group's offsets.</summary>
    public sealed record Rebalanced : Step;
}
