using System.Globalization;
using System.Reflection;
using Barnabas.Broker.Configuration;
using Barnabas.Storage.Configuration;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>A typed property is named after its key, so setting that key, and no other, must give the property its value.</summary>
public sealed class TypedPropertyTests
{
    /// <summary>Properties that are not named after a key, with the key that they read and the factor between the two units.</summary>
    private static readonly Dictionary<string, (string Key, int Factor)> Renamed = new()
    {
        ["QuotaWindowMs"] = ("quota.window.size.seconds", 1000),
        ["ControllerQuotaWindowsMs"] = ("controller.quota.window.size.seconds", 11_000),
        ["LogCacheBytes"] = ("barnabas.log.cache.bytes", 1),
        ["LogFollowerCacheBytes"] = ("barnabas.log.follower.cache.bytes", 1),
        ["LogRollTimeMs"] = ("log.roll.ms", 1),
        ["LogRetentionTimeMs"] = ("log.retention.ms", 1),
        ["LeaderImbalanceCheckIntervalMs"] = ("leader.imbalance.check.interval.seconds", 1000),
        ["ReplicationQuotaWindowMs"] = ("replication.quota.window.size.seconds", 1000),
        ["AlterLogDirsQuotaWindowNum"] = ("alter.log.dirs.replication.quota.window.num", 1),
        ["AlterLogDirsQuotaWindowMs"] = ("alter.log.dirs.replication.quota.window.size.seconds", 1000),
        ["LeaderThrottledRate"] = ("leader.replication.throttled.rate", 1),
        ["FollowerThrottledRate"] = ("follower.replication.throttled.rate", 1),
        ["AlterLogDirsThrottledRate"] = ("replica.alter.log.dirs.io.max.bytes.per.second", 1),
        ["JoinsQuorum"] = ("controller.quorum.auto.join.enable", 1),
        ["TransactionTimeoutCheckIntervalMs"] = ("transaction.abort.timed.out.transaction.cleanup.interval.ms", 1),
        ["TransactionalIdExpirationCheckIntervalMs"] = ("transaction.remove.expired.transaction.cleanup.interval.ms", 1),
        ["EffectiveHeartbeatIntervalMs"] = ("broker.heartbeat.interval.ms", 1),
        ["HttpHostNames"] = ("barnabas.http.host.names", 1),
        ["SchemaRegistryEnable"] = ("barnabas.schema.registry.enable", 1),
        ["SchemaRegistryGroupId"] = ("barnabas.schema.registry.group.id", 1),
        ["SchemaRegistryListenerName"] = ("barnabas.schema.registry.listener.name", 1),
        ["ConsoleListenerName"] = ("barnabas.console.listener.name", 1),
        ["IsConsoleReadOnly"] = ("barnabas.console.read.only", 1),
        ["QuorumBootstrapServers"] = ("controller.quorum.bootstrap.servers", 1),
    };

    /// <summary>Valid values for the keys where a number next to the default will not do.</summary>
    private static readonly Dictionary<string, string> Values = new()
    {
        ["process.roles"] = "controller,broker",
        ["broker.rack"] = "north",
        ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        ["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector",
        ["barnabas.console.listener.name"] = "PLAINTEXT",
        ["barnabas.http.host.names"] = "a,b",
        ["barnabas.schema.registry.group.id"] = "karapace",
        ["barnabas.schema.registry.listener.name"] = "PLAINTEXT",
        ["queued.max.request.bytes"] = "200000000",
        ["log.dirs"] = "/a,/b",
        ["metadata.log.dir"] = "/m",
        ["controller.quorum.bootstrap.servers"] = "a:1,b:2",
        ["group.coordinator.rebalance.protocols"] = "classic",
        ["group.consumer.assignors"] = "range",
        ["group.consumer.migration.policy"] = "upgrade",
    };

    /// <summary>These follow from several keys; BrokerConfigurationTests has them.</summary>
    private static readonly string[] Derived =
    [
        "Errors", "UnknownKeys", "KeysNotActedOn", "DynamicKeysNotActedOn", "IsBroker", "IsController", "IsSingleNode", "ExpectsOtherNodes", "ControllerListenerNames", "InterBrokerListenerName",
        "HarmlessMisspellings",
    ];

    public static TheoryData<string> OfBroker => [.. PlainProperties(typeof(BrokerConfiguration)).Except(Derived)];

    public static TheoryData<string> OfLog => [.. PlainProperties(typeof(LogConfig)).Where(static name => KeyOf(ConfigTable.Topic, name) is not null)];

    [Theory]
    [MemberData(nameof(OfBroker))]
    public void A_property_of_the_broker_reads_its_key(string property)
    {
        var (key, factor) = Renamed.TryGetValue(property, out var renamed) ? renamed : (KeyOf(ConfigTable.Broker, property)!, 1);
        Assert.True(key is not null, $"No key is named like {property}: add it to {nameof(Renamed)} or {nameof(Derived)}.");
        string before = Read(Parse(), property);
        string value = Values.GetValueOrDefault(key) ?? Another(ConfigTable.Broker[key]);

        string after = Read(Parse((key, value)), property);

        Assert.Equal(factor == 1 ? value : $"{long.Parse(value, CultureInfo.InvariantCulture) * factor}", after, ignoreCase: true);
        Assert.NotEqual(before, after);
    }

    [Theory]
    [MemberData(nameof(OfLog))]
    public void A_property_of_a_log_reads_the_key_of_its_topic(string property)
    {
        string key = KeyOf(ConfigTable.Topic, property)!;
        string value = Another(ConfigTable.Topic[key]);

        // Kafka's flush keys apply only after an opt-out.
        BrokerConfiguration broker = Parse(("barnabas.flush.before.ack", "false"));

        Assert.Equal(value, Read(broker.ForTopic(new Dictionary<string, string> { [key] = value }).Log, property), ignoreCase: true);
    }

    [Fact]
    public void A_topic_reads_its_rules_for_replication()
    {
        TopicConfiguration topic = Parse().ForTopic(new Dictionary<string, string> { ["min.insync.replicas"] = "7", ["unclean.leader.election.enable"] = "true" });

        Assert.Equal((7, true), (topic.MinInSyncReplicas, topic.UncleanLeaderElectionEnable));
    }

    private static BrokerConfiguration Parse(params (string Key, string Value)[] settings)
    {
        Dictionary<string, string> file = new() { ["node.id"] = "1" };
        Array.ForEach(settings, setting => file[setting.Key] = setting.Value);
        return BrokerConfiguration.Parse(file);
    }

    private static IEnumerable<string> PlainProperties(Type type) =>
        from property in type.GetProperties(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
        where property.PropertyType.IsPrimitive || property.PropertyType == typeof(string) || property.PropertyType == typeof(IReadOnlyList<string>)
        select property.Name;

    private static string? KeyOf(ConfigTable table, string property) =>
        table.Definitions.Select(static definition => definition.Name).SingleOrDefault(key => key.Replace(".", "").Equals(property, StringComparison.OrdinalIgnoreCase));

    /// <summary>A value that the key accepts and that is not its default.</summary>
    private static string Another(ConfigDefinition definition)
    {
        object[] candidates = definition.DefaultValue switch
        {
            bool flag => [!flag],
            double number => [number + 0.0625, 12345],
            null => [7],
            var number when Convert.ToInt64(number, CultureInfo.InvariantCulture) is var whole => [whole + 3, whole + 1, whole - 3, 7],
            _ => [],
        };
        return candidates.Select(static candidate => Convert.ToString(candidate, CultureInfo.InvariantCulture)!)
            .First(text => !text.StartsWith('-') && ConfigValue.TryParse(definition, text, out object? value, out _) && !Equals(value, definition.DefaultValue));
    }

    private static string Read(object configuration, string property) =>
        configuration.GetType().GetProperty(property, BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(configuration) switch
        {
            IEnumerable<string> list => string.Join(',', list),
            var value => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };
}
