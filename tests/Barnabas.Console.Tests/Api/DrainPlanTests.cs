using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class DrainPlanTests
{
    [Fact]
    public void A_replica_goes_to_a_rack_that_the_partition_lacks_and_there_to_the_emptiest_broker()
    {
        BrokerFacts[] brokers = [Broker(1, "a"), Broker(2, "b"), Broker(3, "b"), Broker(4, "a"), Broker(5, "a")];

        var moves = DrainPlan.Of(1, [Partition(0, 1, 2), Partition(1, 2, 1), Partition(2, 4)], brokers);

        Assert.Equal(["5,2", "2,4"], moves.Select(move => string.Join(',', move.To!)));
    }

    private static BrokerFacts Broker(int id, string rack) => new(id, null, rack) { Directories = [new("/data", false, false, 0, null)] };

    private static PartitionFacts Partition(int index, params List<int> replicas) =>
        new("orders", new() { PartitionIndex = index, LeaderId = replicas[0], ReplicaNodes = replicas, IsrNodes = replicas });
}
