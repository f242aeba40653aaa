using Barnabas.Coordination.Sharing;

namespace Barnabas.Broker.Sharing;

/// <summary>The clock, the log and the group's settings at the time of an event.</summary>
internal readonly record struct LeaderInputs(
    long NowMs, bool IsLeader, long LogStart, long ReadableEnd, SharePartitionSettings Settings);
