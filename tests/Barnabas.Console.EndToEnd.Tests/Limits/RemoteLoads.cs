using Barnabas.Protocol.Messages;
using Barnabas.Tests.Processes;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.HonestClients;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>The load of <see cref="HonestLoadTests"/> that reads a tiered topic, which is far larger than the cache.</summary>
internal static class RemoteLoads
{
    private const string Topic = "history";

    /// <summary>As many remote reads as Apache Kafka lets wait.</summary>
    private const int Consumers = 100;

    public static async Task PrepareAsync(BrokerProcess node)
    {
        bool isOurs = node.Kind == BrokerKind.Barnabas;
        await (isOurs ? Task.CompletedTask : JavaProgram.RequireAsync("4.3"));
        node.Set("remote.log.storage.system.enable", "true");
        node.Set("remote.log.storage.manager.class.name", isOurs ? "io.aiven.kafka.tieredstorage.RemoteStorageManager" : "DirectoryTier");
        node.Set("rsm.config.storage.backend.class", "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage");
        node.Set("rsm.config.storage.root", Directory.CreateDirectory(Path.Combine(node.Directory, "tier")).FullName);
        node.Set("rsm.config.key.prefix", "test-");
        node.Set("remote.log.metadata.manager.listener.name", "PLAINTEXT");
        node.Set("rlmm.config.remote.log.metadata.topic.num.partitions", "1");
        node.Set("rlmm.config.remote.log.metadata.topic.replication.factor", "1");
        node.Set("rlmm.config.remote.log.metadata.topic.min.isr", "1");
        node.Set("remote.log.manager.task.interval.ms", "200");
        node.Set("remote.fetch.max.wait.ms", "60000");
        node.Set("log.initial.task.delay.ms", "0");
        node.Set("log.retention.check.interval.ms", "200");
        node.Set("barnabas.remote.storage.cache.bytes", $"{16 << 20}");
    }

    /// <summary>Each consumer is at another place in the topic.</summary>
    public static async Task CatchUpAsync(HonestClients clients)
    {
        const int Batches = 2 * Consumers, Bytes = 1_000_000;
        await clients.CreateAsync(Topic, 1, ("remote.storage.enable", "true"), ("segment.bytes", $"{8 << 20}"), ("local.retention.bytes", "1"));
        ProduceRequest batch = Produce(Topic, 0, Bytes);
        await clients.RunAsync(Batches + 20, 1, async (connection, _) => RequireSuccess(await CallAsync(connection, batch, 9)));
        string folder = clients.Node.Process.PartitionDirectory(Topic, 0);
        await Poll.UntilAsync("the records are only remote", Bound, () => Directory.GetFiles(folder, "*.log").Length <= 2);

        await clients.RunAsync(Batches, Consumers, static (connection, i) => UntilLargeAsync(connection, Fetch(Topic, [0], i + 1), 12));
    }
}
