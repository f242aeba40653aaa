using Barnabas.Broker.Replication;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>A reassignment adds a replica of a compacted partition.</summary>
public sealed class AddedReplicaTests : ReplicaBench
{
    [Theory]
    [InlineData(Epoch - 1, true, true, false)]
    [InlineData(Epoch - 2, true, true, true)] // The replica may have been removed in between.
    [InlineData(Epoch - 1, false, true, true)]
    [InlineData(Epoch - 1, true, false, true)]
    public void Log_is_copied_anew_unless_the_replica_has_just_left_the_isr(int epochBefore, bool wasInSync, bool wasAdding, bool isOutdated)
    {
        var before = State(leader: 1, epochBefore, wasInSync ? [1, 2] : [1]) with { AddingReplicas = wasAdding ? [2, 3] : [3] };
        var state = State(leader: 1, Epoch, isr: [1]) with { AddingReplicas = [2, 3] };

        Assert.Equal(isOutdated, TombstoneHolds.MayBeOutdated(brokerId: 2, state, before));
    }
}
