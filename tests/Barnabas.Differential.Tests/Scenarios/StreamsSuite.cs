using Barnabas.Differential.Tests.Wire;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>The requests about Streams groups, in every version that Apache Kafka 4.4 offers.</summary>
public sealed class StreamsSuite : ScenarioSuite
{
    private protected override Scenario[] Scenarios => StreamsGroupScenarios.All;

    private protected override Task<Peer> StartPeerAsync()
    {
        Node.Settings["offsets.topic.num.partitions"] = "1";
        Node.Settings["group.streams.initial.rebalance.delay.ms"] = "0";
        Node.Settings["group.streams.assignment.interval.ms"] = "0";
        Node.Settings["group.streams.num.standby.replicas"] = "1";
        Node.Settings["group.streams.max.size"] = "3";
        return base.StartPeerAsync();
    }
}
