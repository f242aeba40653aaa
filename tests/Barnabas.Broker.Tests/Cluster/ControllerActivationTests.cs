using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Cluster;

public sealed class ControllerActivationTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-activation-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_decision_queued_before_the_election_comes_after_the_bootstrap_records()
    {
        var log = new MetadataLogOptions { LogDirectory = _directory, Storage = new(TimeProvider.System, new Random(1)) };
        var validator = new ControllerConfigValidator(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" }));
        await using var loop = new ControllerLoop(
            new() { Bootstrap = BootstrapRecords.Create(MetadataVersion.Latest) },
            new SingleVoterQuorum(1, Guid.NewGuid(), MetadataLog.Open(log), log),
            new Controller(new() { NodeId = 1, ClusterId = "4L6g3nShT-eMCtK--X86sw", QuorumNodeIds = [1] }, validator, new Random(1)),
            TimeProvider.System,
            NullLogger<ControllerLoop>.Instance);

        var early = loop.SubmitAsync(static (controller, _) => ControllerResults.Reply(controller.Image.Features.MetadataVersion));
        await loop.StartAsync();
        Assert.Equal(MetadataVersion.Latest, await early);
    }
}
