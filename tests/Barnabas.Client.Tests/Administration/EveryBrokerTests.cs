using Barnabas.Client.Administration;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Administration;

[Collection<OnManualClock>]
public sealed class EveryBrokerTests
{
    [Fact]
    public async Task Groups_of_a_broker_that_leaves_during_the_call_are_listed_by_the_broker_that_takes_them_over()
    {
        ManualTime time = new() { RunsAlone = true };
        await using FakeCluster cluster = new(time, brokers: 2);
        await using var admin = new AdminClient(
            new AdminOptions { BootstrapServers = cluster.BootstrapServers, Time = time, Dialer = cluster.Dialer, DefaultApiTimeoutMs = 600_000 });
        cluster.Broker(1).Next(ApiKey.ListGroups, Listing("one"));
        cluster.Broker(1).On(ApiKey.ListGroups, Listing("one", "two"));
        cluster.Broker(2).On(ApiKey.ListGroups, FakeReply.Never);
        var listing = admin.ListGroupsAsync(cancellation: TestContext.Current.CancellationToken);
        await time.RunAsync(cluster.AskedAsync(ApiKey.ListGroups, 2));

        await cluster.RemoveBrokerAsync(2);

        Assert.Equal(["one", "two"], (await time.RunAsync(listing)).Select(static group => group.GroupId));
    }

    private static FakeReply Listing(params string[] groups) =>
        FakeReply.Answer(new ListGroupsResponse { Groups = [.. groups.Select(static group => new ListGroupsResponse.ListedGroup { GroupId = group })] });
}
