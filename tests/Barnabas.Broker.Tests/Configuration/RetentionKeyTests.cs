using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Storage.Configuration;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>A key that can delete records must be known to <see cref="Retention"/>, or no plan and no protection notices it.</summary>
public sealed class RetentionKeyTests
{
    private static readonly BrokerConfiguration Broker = BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" });
    private static readonly Dictionary<string, string> None = [];
    private static readonly string[] Values = ["true", "false", "7", "7000000", "compact"];

    [Fact]
    public void The_rule_has_every_topic_key_that_decides_which_records_stay()
    {
        var deciding = ConfigTable.Topic.Definitions.Where(static key => Decides(key, static settings => Broker.ForTopic(settings)));

        Assert.Equal(Retention.Keys.Except([Retention.LateRecords]).Order(), deciding.Select(static key => key.Name).Order());
    }

    [Fact]
    public void The_rule_has_every_dynamic_broker_key_that_decides_which_records_stay()
    {
        var deciding = ConfigTable.Broker.Definitions
            .Where(static key => key.IsDynamic && Decides(key, static settings => Broker.WithDynamic(settings, None).TopicDefaults));

        // A pause is no limit, so a protected topic allows its end. The preview counts what that end deletes.
        var known = Retention.Keys.Select(Retention.BrokerKeyOf).OfType<string>().Append(OwnKey.CleanupPaused);
        Assert.Equal(known.Order(), deciding.Select(static key => key.Name).Order());
    }

    [Fact]
    public void The_rule_names_the_broker_keys_that_topics_inherit() => Assert.All(
        Retention.Keys.Except([Retention.LateRecords]),
        static key => Assert.Equal(ConfigTable.Topic[key].BrokerKey, Retention.BrokerKeyOf(key)));

    private static bool Decides(ConfigDefinition key, Func<Dictionary<string, string>, TopicConfiguration> configure) => Values
        .Where(value => ConfigValue.TryParse(key, value, out _, out _))
        .Any(value => Deciding(configure(new() { [key.Name] = value }).Log) != Deciding(Broker.TopicDefaults.Log));

    /// <summary>Clears what cannot delete a record. A new setting of logs counts as deciding until it is listed here.</summary>
    private static LogConfig Deciding(LogConfig log) => log with
    {
        // These decide only when a record goes that is no longer kept.
        SegmentBytes = 0,
        SegmentMs = 0,
        SegmentJitterMs = 0,
        SegmentIndexBytes = 0,
        RetentionCheckMs = 0,
        RollsForRetention = false,
        RollsForCompaction = false,
        MaxCompactionLagMs = 0,
        MinCleanableDirtyRatio = 0,
        FileDeleteDelayMs = 0,

        // These decide how records are written.
        IndexIntervalBytes = 0,
        FlushMessages = 0,
        FlushMs = 0,
        MaxMessageBytes = 0,
        MaxDecompressedMessageBytes = 0,
        ChecksEveryRecord = false,
        MirrorId = null,
        IsHeldByRestore = false,
        Preallocate = false,
        MessageTimestampType = default,
        MessageTimestampBeforeMaxMs = 0,
        MessageTimestampAfterMaxMs = 0,
        CompressionType = default,
        CompressionGzipLevel = 0,
        CompressionLz4Level = 0,
        CompressionZstdLevel = 0,
    };
}
