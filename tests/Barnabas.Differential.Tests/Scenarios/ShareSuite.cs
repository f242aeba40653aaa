using Barnabas.Differential.Tests.Wire;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>The requests about share groups, in every version that Apache Kafka 4.4 offers.</summary>
public sealed class ShareSuite : ScenarioSuite
{
    private protected override Scenario[] Scenarios => ShareGroupScenarios.All;

    private protected override Task<Peer> StartPeerAsync()
    {
        ShareRequests.Enable(Node.Settings);
        Node.Settings["offsets.topic.num.partitions"] = "1";
        Node.Settings["group.share.max.size"] = "3";
        return base.StartPeerAsync();
    }
}
