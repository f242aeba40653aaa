using Barnabas.Cli.Kubernetes;

namespace Barnabas.Tools.Tests.Kubernetes;

public sealed class RolloutTests
{
    private static readonly PodStatus Current = new(0) { HasData = true, HasQuorum = true, ReleaseHash = "new", Revision = "" };
    private static readonly PodStatus Terminating = Current with { Id = 2, ReleaseHash = "old", IsTerminating = true };

    [Fact]
    public void The_outdated_files_of_a_pod_that_is_to_stop_hold_up_no_declaration()
    {
        Assert.Null(Rollout.WhyDisputed(PodNodeTests.Three, "new", [Current, Terminating]));
        Assert.Contains("kafka-node-2", Rollout.WhyDisputed(PodNodeTests.Three, "new", [Current, Terminating with { IsTerminating = false }]));
    }

    [Fact]
    public void A_deputy_acts_only_if_the_active_controller_reports_that_it_cannot()
    {
        Assert.True(ActingNode.NeedDeputy([Terminating]));
        Assert.True(ActingNode.NeedDeputy([Current with { ReleaseHash = null }, new PodStatus(1)]));
        Assert.False(ActingNode.NeedDeputy([Current]));
        Assert.False(ActingNode.NeedDeputy([Terminating, Current]));
        Assert.False(ActingNode.NeedDeputy([new PodStatus(2)]));
    }

    [Fact]
    public void A_hook_that_removes_nodes_stops_the_work_on_the_larger_release_but_not_on_the_one_that_returns()
    {
        Release earlier = PodNodeTests.Three;
        Release larger = earlier with { Brokers = 1 };
        string[] keys = Array.ConvertAll(["old", "new"], hash => ReleaseMarks.Superseded + ReleaseMarks.Shrinking(hash, earlier));

        Assert.True(ReleaseMarks.IsSuperseded(larger, "new", keys));
        Assert.False(ReleaseMarks.IsSuperseded(earlier, "old", keys));
        Assert.False(ReleaseMarks.IsSuperseded(larger, "later", keys));
    }

    [Fact]
    public void No_node_is_unregistered_while_a_pod_outside_the_release_runs()
    {
        Assert.Null(Rollout.WhyUnfinished(PodNodeTests.Three, [Current, new PodStatus(100) { Error = "unknown host" }]));
        Assert.Contains("kafka-broker-0", Rollout.WhyUnfinished(PodNodeTests.Three, [Current, Current with { Id = 100 }]));
    }
}
