using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>A controller, and broker 1 with the log directories /a and /b. The only replica of a topic is in /a, with one record.</summary>
public abstract class TwoDisksBench : IAsyncLifetime
{
    private protected const string Topic = "orders";
    private protected const string Heartbeats = "broker.heartbeat.interval.ms=100";

    /// <summary>Only for the controller. A broker would also give up on forwarded requests after that time.</summary>
    private static readonly string[] ShortSessions = ["broker.session.timeout.ms=1500", Heartbeats];

    private readonly CountingThreads _threads = new();

    private protected TwoDisksBench() => Failing = new(Disk);

    private protected MemoryDisk Disk { get; } = new(TimeProvider.System);

    private protected FaultyDisk Failing { get; }

    private protected QuorumSite Site { get; private set; } = null!;

    private protected KafkaBroker Node { get; private set; } = null!;

    private protected int Starts { get; private set; }

    public async ValueTask InitializeAsync()
    {
        Site = await QuorumSite.StartAsync(adjust: null, ShortSessions);
        await StartAsync();
        await QuorumSite.CreateTopicAsync(Node, Topic, 1);
        Assert.Equal(0, await ProduceAsync());
        await UntilReportedAsync(Topic);
    }

    public async ValueTask DisposeAsync()
    {
        await Site.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private protected static async Task ElectUncleanlyAsync(KafkaBroker broker, string topic)
    {
        await using var admin = ZooKeeperSite.AdminOf(broker);
        (await admin.ElectLeadersAsync(ElectionType.Unclean, [new(topic, 0)])).EnsureSuccess();
    }

    private protected Task UntilReportedAsync(string topic) =>
        QuorumSite.UntilAsync(() => Site.Controller.Image.Cluster.Broker(1)!.Directories.Contains(Site.PartitionOf(topic).DirectoryOf(1)));

    private protected IEnumerable<string> StraysIn(string directory) =>
        Disk.Directories(directory).Where(static name => name.EndsWith("-stray", StringComparison.Ordinal));

    private protected Task CopyAsync(string from, string to) => _threads.IdleAsync(() =>
    {
        Disk.EnsureDirectory(to);
        foreach (string name in Disk.Files(from))
        {
            Disk.ReplaceFile($"{to}/{name}", Disk.ReadFile($"{from}/{name}"));
        }
    });

    /// <summary>Each start is on another host, so that no request of the last one arrives late.</summary>
    private protected async Task StartAsync(string directories = "/a,/b") =>
        Node = await Site.StartBrokerAsync(
            1,
            $"broker-{++Starts}",
            options => options with { Disk = Failing, Threads = _threads },
            [$"log.dirs={directories}", "metadata.log.dir=/a", Heartbeats]);

    private protected async Task RestartWithDiskAsync(string directories = "/a,/b")
    {
        await Node.StopAsync();
        if (Disk.DirectoryExists("/b"))
        {
            Disk.DeleteDirectory("/b");
        }

        Disk.MoveDirectory("/hidden", "/b");
        await StartAsync(directories);
    }

    private protected async Task MoveAsync(string from = "/a", string to = "/b")
    {
        Assert.True(Disk.DirectoryExists($"{from}/orders-0"));
        var request = new AlterReplicaLogDirsRequest { Dirs = [new() { Path = Path.GetFullPath(to), Topics = [new() { Name = Topic, Partitions = [0] }] }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(Node, request, 2)).Results[0].Partitions[0].ErrorCode);
        await QuorumSite.UntilAsync(() => Disk.DirectoryExists($"{to}/orders-0"));
        await _threads.IdleAsync();
    }

    /// <summary>Returns when the broker has forgotten the move.</summary>
    private protected async Task MoveAndReportAsync()
    {
        await MoveAsync();
        await QuorumSite.UntilAsync(() => !Disk.Files("/a").Any(static name => name.EndsWith("-moved", StringComparison.Ordinal)));
        await _threads.IdleAsync();
    }

    private protected Task<long> ProduceAsync(string topic = Topic) => ZooKeeperSite.ProduceAsync(Node, topic);

    /// <summary>Sets what a recovery of the quorum sets.</summary>
    private protected async Task PauseCleanupAsync()
    {
        var pause = new IncrementalAlterConfigsRequest.AlterConfigsResource
        {
            ResourceType = (sbyte)ConfigResourceType.Broker,
            ResourceName = "",
            Configs = [new() { Name = "barnabas.log.cleanup.paused", Value = "true" }],
        };
        var response = await ZooKeeperSite.CallAsync(Node, new IncrementalAlterConfigsRequest { Resources = [pause] }, 1);
        Assert.Equal(ErrorCode.None, response.Responses[0].ErrorCode);
    }
}
