using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Loggers;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Raft.Formatting;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Differential.Tests.Nodes;

/// <summary>Our node, in the test's process. Unlike a <c>KafkaCluster</c>, it has a controller listener that tests can connect to, and no defaults of its own.</summary>
/// <param name="needsFiles">Whether the test reads the data directory. If not, the first tier keeps it in memory, because the scenarios create thousands of topics.</param>
internal sealed class EmbeddedNode(bool needsFiles = false) : Node
{
    private readonly IDisk _disk = Tier.Choose(needsFiles, true, true) ? FileDisk.Instance : new MemoryDisk(TimeProvider.System);
    private readonly LogLines _log = new();
    private KafkaBroker? _broker;

    public string ClusterId { get; init; } = "4L6g3nShT-eMCtK--X86sw";

    /// <summary>The release whose feature levels the node is formatted with.</summary>
    public string Release { get; init; } = "4.3";

    public override bool IsApache => false;

    public override string Log => _log.ToString();

    public override async Task StartAsync()
    {
        var configuration = BrokerConfiguration.Parse(Settings);
        var random = new Random();
        List<VersionedRecord> features = [.. BootstrapRecords.Create(MetadataVersion.FromName(Release)!)];
        if (MetadataImage.Empty.After(features).Features.IsElrEnabled)
        {
            // Apache Kafka's controller stores its default, and responses show that.
            ConfigControl.AddElrSafetyRecords(MetadataImage.Empty, configuration.MinInSyncReplicas, features);
        }

        new StorageFormatter(new StorageContext(TimeProvider.System, random) { Disk = _disk }, random).Format(new FormatOptions
        {
            LogDirectories = [.. configuration.LogDirs],
            ClusterId = ClusterId,
            NodeId = configuration.NodeId,
            BootstrapRecords = [.. features.Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
            InitialVoters = configuration.QuorumVoters.Count > 0 ? null : [new(configuration.NodeId, Guid.NewGuid(), "CONTROLLER", "127.0.0.1", (ushort)ControllerPort)],
        });
        _broker = await KafkaBroker.StartAsync(new BrokerOptions { Configuration = configuration, Disk = _disk, Logging = new LoggerLevels(_log, LogLevel.Information) });
    }

    /// <summary>Stops the node cleanly.</summary>
    public Task StopAsync() => _broker!.StopAsync();

    public override Task KillAsync() => _broker?.KillAsync() ?? Task.CompletedTask;
}
