using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Fetching;

/// <summary>Everything outside a partition that decides what a fetch at its end returns. When the terms of a session change, all its partitions are read again.</summary>
/// <param name="Limits">The request's limits, without those of size.</param>
/// <param name="ActiveEpoch">The follower's broker epoch in the metadata, which decides whether it is refused, and whether it may join the ISR.</param>
/// <param name="Acls">The version of the ACLs that apply to a consumer.</param>
/// <param name="Host">The consumer's address, on which ACLs may depend.</param>
internal readonly record struct FetchTerms(FetchLimits Limits, long? ActiveEpoch, object? Acls, string? Host)
{
    /// <summary>A negative size is an error; any other makes no difference at the end of a log.</summary>
    public FetchLimits Limits { get; } = Limits with { MaxBytes = Math.Min(Limits.MaxBytes, 0), MinBytes = 0, Rights = null, MemoryOwner = null };
}
