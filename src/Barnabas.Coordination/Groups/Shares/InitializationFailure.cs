using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>A series of failed attempts to initialize the state of a group's new partitions. Immutable.</summary>
/// <param name="Error">The error of the last attempt.</param>
/// <param name="DelayMs">The wait after the last attempt, which doubles with each one.</param>
/// <param name="RetryAtMs">When the next attempt may start, on the shard's monotonic clock.</param>
/// <param name="StoredEpoch">The highest state epoch that fenced an attempt, or 0.</param>
internal sealed record InitializationFailure(ErrorCode Error, int DelayMs, long RetryAtMs, int StoredEpoch);
