using Barnabas.Cli.Kubernetes;

namespace Barnabas.Tools.Tests.Kubernetes;

public sealed class FoundingRuleTests
{
    private static readonly PodStatus Later = new(0) { HasData = true, Founding = 2000 };
    private static readonly PodStatus Leftover = new(1) { HasData = true, Founding = 0 };

    [Fact]
    public void A_leftover_volume_names_its_claim()
    {
        Assert.Contains("pvc/data-kafka-node-1", FoundingRule.WhyWaiting(PodNodeTests.Three, Leftover, [Later]));
        Assert.Null(FoundingRule.WhyOutdated(PodNodeTests.Three, Later, [Leftover with { IsAdmitted = true }]));
    }

    [Fact]
    public void The_later_cluster_waits_only_for_a_leftover_that_runs()
    {
        Assert.Null(FoundingRule.WhyWaiting(PodNodeTests.Three, Later, [Leftover]));
        Assert.Contains("kafka-node-1", FoundingRule.WhyWaiting(PodNodeTests.Three, Later, [Leftover with { IsAdmitted = true }]));
    }

    [Fact]
    public void Silent_pods_empty_pods_and_those_of_an_earlier_release_hold_nobody_up()
    {
        PodStatus[] others = [new(2), new(3) { HasData = false, Founding = 3000 }, new(4) { HasData = true }];
        Assert.Null(FoundingRule.WhyWaiting(PodNodeTests.Three, Leftover, others));
        Assert.Null(FoundingRule.WhyWaiting(PodNodeTests.Three, Later, others));
    }

    [Fact]
    public void An_empty_volume_joins_the_later_cluster() =>
        Assert.Contains("node 2", EmptyVolumeRule.Decide(0, [Leftover, Later with { Id = 2 }]).Reason);
}
