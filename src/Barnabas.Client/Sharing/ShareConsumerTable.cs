using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Binding = Barnabas.Client.Configuration.Bind<Barnabas.Client.Sharing.ShareConsumerOptions>;

namespace Barnabas.Client.Sharing;

/// <summary>Maps Kafka's configuration keys to the options of a share consumer. As in Kafka, they are among the keys of consumers. Immutable.</summary>
internal static class ShareConsumerTable
{
    private static readonly (string, ShareAcquireMode)[] Modes =
        [("batch_optimized", ShareAcquireMode.BatchOptimized), ("record_limit", ShareAcquireMode.RecordLimit)];

    public static OptionTable<ShareConsumerOptions> Table { get; } = new(ClientKind.Consumer, new ShareConsumerOptions(),
    [
        Binding.Text("client.rack", static o => o.ClientRack, static (o, value) => o with { ClientRack = value }),
        Binding.Text("group.id", static o => o.GroupId, static (o, value) => o with { GroupId = value }),
        Binding.Name("share.acquire.mode", Modes, static o => o.ShareAcquireMode, static (o, value) => o with { ShareAcquireMode = value }),
        Binding.Int("max.poll.records", static o => o.MaxPollRecords, static (o, value) => o with { MaxPollRecords = value }),
        Binding.Int("max.poll.interval.ms", static o => o.MaxPollIntervalMs, static (o, value) => o with { MaxPollIntervalMs = value }),
        Binding.Int("fetch.min.bytes", static o => o.FetchMinBytes, static (o, value) => o with { FetchMinBytes = value }),
        Binding.Int("fetch.max.bytes", static o => o.FetchMaxBytes, static (o, value) => o with { FetchMaxBytes = value }),
        Binding.Int("fetch.max.wait.ms", static o => o.FetchMaxWaitMs, static (o, value) => o with { FetchMaxWaitMs = value }),
        Binding.Flag("check.crcs", static o => o.CheckCrcs, static (o, value) => o with { CheckCrcs = value }),
        Binding.Flag("allow.auto.create.topics", static o => o.AllowAutoCreateTopics, static (o, value) => o with { AllowAutoCreateTopics = value }),
        .. SchemaRegistryBindings.Of<ShareConsumerOptions>(
            ClientKind.Consumer, static o => o.SchemaRegistry, static (o, value) => o with { SchemaRegistry = value }),
    ]);

    /// <summary>Whether a key, in any spelling, affects ordinary consumers but not share consumers.</summary>
    public static bool IsOnlyForOthers(string key) =>
        KeyNames.Find(ClientKind.Consumer, key) is { } name && ConsumerTable.Table.Keys.Contains(name) && !Table.Keys.Contains(name);
}
