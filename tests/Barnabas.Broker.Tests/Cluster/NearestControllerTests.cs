using Barnabas.Broker.Controllers;

namespace Barnabas.Broker.Tests.Cluster;

public sealed class NearestControllerTests
{
    [Fact]
    public async Task Requests_follow_the_office_of_the_active_controller()
    {
        InMemoryController local = new(), remote = new();
        bool isLocal = true;
        var nearest = new NearestController(local, remote, () => isLocal);
        await nearest.AllocateProducerIdsAsync(new());
        Assert.Equal((1, 0), (local.Calls, remote.Calls));
        isLocal = false;
        await nearest.HeartbeatAsync(new());
        Assert.Equal((1, 1), (local.Calls, remote.Calls));
    }
}
