using Barnabas.Broker.Membership;
using Barnabas.Broker.Tests.Background;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Membership;

public sealed class ControllerRegistrationWatchTests
{
    [Fact]
    public async Task A_running_controller_that_is_unregistered_registers_again()
    {
        var active = new InMemoryController();
        var registration = new ControllerRegistrationRequest { ControllerId = 7, IncarnationId = Guid.NewGuid() };
        var watch = new ControllerRegistrationWatch(registration, active, TestTasks.On(TimeProvider.System), NullLogger.Instance);
        Publish();
        Assert.False(IsRegistered());

        await active.RegisterControllerAsync(registration);
        Publish();
        await new UnregisterControllerHandler(active, () => active.Image, isVoter: static _ => false).AskAsync(0, new() { ControllerId = 7 });
        Assert.False(IsRegistered());

        Publish();
        await Wait.UntilAsync(() => Task.FromResult(IsRegistered()));

        void Publish() => watch.OnMetadataChange(new(new MetadataDelta(active.Image), active.Image));

        bool IsRegistered() => active.Image.Cluster.Controllers.ContainsKey(7);
    }
}
