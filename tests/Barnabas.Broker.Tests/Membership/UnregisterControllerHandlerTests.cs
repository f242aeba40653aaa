using Barnabas.Broker.Membership;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.Membership;

public sealed class UnregisterControllerHandlerTests
{
    [Fact]
    public async Task A_controller_stays_registered_while_it_is_a_voter()
    {
        var active = new InMemoryController();
        HashSet<int> voters = [7];
        var handler = new UnregisterControllerHandler(active, () => active.Image, voters.Contains);
        await active.RegisterControllerAsync(new() { ControllerId = 7, IncarnationId = Guid.NewGuid() });

        Assert.Equal(ErrorCode.InvalidRequest, (await handler.AskAsync(0, new() { ControllerId = 7 })).ErrorCode);
        Assert.Contains(7, active.Image.Cluster.Controllers.Keys);

        voters.Clear();
        Assert.Equal(ErrorCode.None, (await handler.AskAsync(0, new() { ControllerId = 7 })).ErrorCode);
        Assert.DoesNotContain(7, active.Image.Cluster.Controllers.Keys);
    }
}
