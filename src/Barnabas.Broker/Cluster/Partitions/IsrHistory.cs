using Barnabas.Broker.History;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>Explains changes of the ISR in the node's history. Stateless.</summary>
internal static class IsrHistory
{
    /// <summary>Records the lag of the followers that a leader has just proposed to remove.</summary>
    public static void OnProposed(this NodeHistory history, TopicPartition id, LeaderState leader, long nowMs, long maxLagMs)
    {
        foreach (var follower in leader.Leaving)
        {
            if (leader.Sickness?.Links.Find(follower.BrokerId) is { IsRecovering: false } sick)
            {
                history.Add(id, $"asks to shrink the ISR because follower {sick.Id} is sick: {sick.Evidence}", $"follower {sick.Id}");
                continue;
            }

            string error = follower.End == Follower.Unknown ? "has not fetched from this leader"
                : follower.CaughtUpMs == Follower.Never ? "has never caught up with this leader"
                : $"is {(nowMs - follower.CaughtUpMs) / 1000} s behind, at offset {follower.End} of {leader.End}";
            history.Add(id, $"asks to shrink the ISR because follower {follower.BrokerId} {error} (replica.lag.time.max.ms is {maxLagMs})", $"follower {follower.BrokerId}");
        }
    }
}
