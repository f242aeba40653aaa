using System.Text.Json;

namespace Barnabas.Interop.Tests.Tiering;

/// <summary>A directory to which both kinds of broker tier, with the keys of Aiven's plug-in. Owned by one test.</summary>
internal sealed class SharedTier(int replicas) : IDisposable
{
    private readonly TemporaryDirectory _root = new();

    /// <summary>The objects of all segments.</summary>
    public string[] Objects => [.. Directory.GetDirectories(_root.Path, $"test-{Ledger.Topic}-*").SelectMany(FilesBelow)];

    /// <summary>Who uploaded each segment, as its manifest says. Call it while nothing is uploaded.</summary>
    public IEnumerable<(string Id, int Broker)> Segments =>
        Objects.Where(static path => path.EndsWith(".rsm-manifest", StringComparison.Ordinal) && new FileInfo(path).Length > 0).Select(ReadManifest);

    /// <summary>Sets the keys for a node's next start, which depend on its kind.</summary>
    public void Configure(BrokerProcess node)
    {
        bool isOurs = node.Kind == BrokerKind.Barnabas;
        node.Set("remote.log.storage.system.enable", "true");
        node.Set("remote.log.storage.manager.class.name", isOurs ? "io.aiven.kafka.tieredstorage.RemoteStorageManager" : "DirectoryTier");
        node.Set("rsm.config.storage.backend.class", "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage");
        node.Set("rsm.config.storage.root", _root.Path);
        node.Set("rsm.config.key.prefix", "test-");
        node.Set("remote.log.metadata.manager.listener.name", "PLAINTEXT");
        node.Set("rlmm.config.remote.log.metadata.topic.num.partitions", "3");
        node.Set("rlmm.config.remote.log.metadata.topic.replication.factor", $"{replicas}");
        node.Set("rlmm.config.remote.log.metadata.topic.min.isr", $"{(replicas / 2) + 1}");
        node.Set("remote.log.manager.task.interval.ms", "200");
        node.Set("log.initial.task.delay.ms", "0");
        node.Set("log.retention.check.interval.ms", "200");
        node.Set("log.segment.delete.delay.ms", "100");
        node.Set("min.insync.replicas", $"{(replicas / 2) + 1}");
        node.Set("transaction.state.log.num.partitions", "1");
        node.Set("transaction.state.log.replication.factor", $"{replicas}");
        node.Set("transaction.state.log.min.isr", $"{(replicas / 2) + 1}");
        node.Set("auto.leader.rebalance.enable", "false");
    }

    public void Dispose() => _root.Dispose();

    private static string[] FilesBelow(string directory)
    {
        try
        {
            return Directory.GetFiles(directory, "*", SearchOption.AllDirectories);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    private static (string Id, int Broker) ReadManifest(string path)
    {
        using var manifest = JsonDocument.Parse(File.ReadAllBytes(path));
        JsonElement segment = manifest.RootElement.GetProperty("remoteLogSegmentMetadata");
        return (segment.GetProperty("remoteLogSegmentId").GetProperty("id").GetString()!, segment.GetProperty("brokerId").GetInt32());
    }
}
