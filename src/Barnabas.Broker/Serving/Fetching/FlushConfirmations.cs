using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Broker.Fetching;

/// <summary>Passes the confirmations of followers that fetch ahead of their flushes to the partitions. Thread-safe.</summary>
internal sealed class FlushConfirmations(PartitionTable partitions)
{
    /// <summary>Skips the partitions that this broker does not lead in the given epoch. The follower's fetch reports that error.</summary>
    public void Apply(int brokerId, long brokerEpoch, FlushConfirmation confirmation)
    {
        foreach (var confirmed in confirmation.Partitions)
        {
            if (partitions.FindReplica(confirmed.TopicId, confirmed.Index, out var partition) == ErrorCode.None)
            {
                var stored = new StoredEnd(confirmed.Run, confirmed.StoredEnd);
                partition!.OnFollowerConfirmation(new FollowerConfirmation(brokerId, brokerEpoch, confirmed.LeaderEpoch, stored));
            }
        }
    }
}
