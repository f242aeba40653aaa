using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class ConfigTableTests
{
    private static readonly Dictionary<ConfigUpdateMode, string> UpdateNames = new()
    {
        [ConfigUpdateMode.ReadOnly] = "read-only",
        [ConfigUpdateMode.PerBroker] = "per-broker",
        [ConfigUpdateMode.ClusterWide] = "cluster-wide",
    };

    /// <summary>With Apache Kafka's defaults, a queue skips waiting jobs and runs aborted ones.</summary>
    private static readonly Dictionary<string, string> ShareDefaults =
        new() { ["share.auto.offset.reset"] = "earliest", ["share.isolation.level"] = "read_committed" };

    /// <summary>Apache Kafka's authorizer reads these itself.</summary>
    private static readonly string[] OfAuthorizer = ["super.users", "allow.everyone.if.no.acl.found"];

    /// <summary>Apache Kafka's table has no keys that a file cannot set.</summary>
    private static readonly string[] OnlyDynamic =
        ["leader.replication.throttled.rate", "follower.replication.throttled.rate", "replica.alter.log.dirs.io.max.bytes.per.second"];

    [Theory]
    [InlineData("broker")]
    [InlineData("topic")]
    [InlineData("group")]
    public void Table_against_reference_declares_every_key_alike(string name)
    {
        ConfigTable table = TableOf(name);
        var newest = ReferenceTables.Read("4.4.0", name);
        var older = ReferenceTables.Read("3.9.2", name);
        List<string> differences = [];
        foreach (ReferenceTables.Key expected in newest.Values.Concat(older.Values.Where(key => !newest.ContainsKey(key.Name))))
        {
            if (!table.TryFind(expected.Name, out ConfigDefinition? actual))
            {
                differences.Add($"{expected.Name} is missing");
                continue;
            }

            Compare("type", expected.Type, actual.Type.ToString().ToLowerInvariant());
            Compare("default", ShareDefaults.GetValueOrDefault(expected.Name) ?? expected.Default, actual.DefaultText);
            Compare("valid", expected.Valid, actual.Allowed);
            Compare("importance", expected.Importance, actual.Importance.ToString().ToLowerInvariant());
            Compare("required", expected.Required, actual.IsRequired);
            Compare("internal", expected.Internal, actual.IsInternal);
            Compare("3.9 only", !newest.ContainsKey(expected.Name), actual.Status == ConfigStatus.Only39);
            if (expected.Update is not null)
            {
                Compare("update", expected.Update, UpdateNames[actual.UpdateMode]);
            }

            if (table.Scope == ConfigScope.Topic)
            {
                Compare("broker key", expected.Broker, actual.BrokerKey);
            }

            void Compare<T>(string what, T wanted, T found)
            {
                if (!Equals(wanted, found))
                {
                    differences.Add($"{expected.Name}: {what} is {found}, not {wanted}");
                }
            }
        }

        // Keys of our own say so by their prefix, and are not described unless set.
        differences.AddRange(table.Definitions.Where(key => IsOurs(key) && !key.IsInternal).Select(key =>
            $"{key.Name} is ours, so declare it with .Internal(). Otherwise DescribeConfigs lists a key that Apache Kafka lacks"));
        differences.AddRange(table.Definitions.Where(key => !IsOurs(key) && !newest.ContainsKey(key.Name) && !older.ContainsKey(key.Name) && !OnlyDynamic.Concat(OfAuthorizer).Contains(key.Name)).Select(key => $"{key.Name} is not Kafka's"));
        Assert.Empty(differences);

        // Schema validation has Confluent's keys, which users' scripts already set. The back-off has those of KIP-1395, which is not in 4.4.
        static bool IsOurs(ConfigDefinition key) =>
            key.Name is "ssl.key.location" or "ssl.certificate.location"
            || key.Name.Split('.')[0] is "barnabas" or "confluent" || key.Name.StartsWith("share.release.backoff.", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("broker")]
    [InlineData("topic")]
    [InlineData("group")]
    public void Every_key_has_a_line_of_documentation(string name) =>
        Assert.All(TableOf(name).Definitions, key => Assert.EndsWith(".", key.Documentation));

    [Theory]
    [InlineData("broker")]
    [InlineData("topic")]
    [InlineData("group")]
    public void Every_default_is_an_allowed_value(string name)
    {
        // Kafka itself gives these a default that its own rule for explicit values refuses.
        foreach (ConfigDefinition key in TableOf(name).Definitions.Where(key => key.DefaultText is not null))
        {
            Assert.True(ConfigValue.TryParse(key, key.DefaultText!, out object? value, out string? error), error);
            Assert.Equal(key.DefaultText, ConfigValue.Format(value!));
        }
    }

    [Theory]
    [InlineData("topic")]
    [InlineData("group")]
    public void A_broker_key_behind_another_key_exists_with_the_same_type(string name)
    {
        foreach (ConfigDefinition key in TableOf(name).Definitions.Where(key => key.BrokerKey is not null))
        {
            Assert.Equal(key.Type, ConfigTable.Broker[key.BrokerKey!].Type);
        }
    }

    [Theory]
    [InlineData("listener.name.external.ssl.keystore.location", "ssl.keystore.location")]
    [InlineData("listener.name.external.scram-sha-256.sasl.jaas.config", "sasl.jaas.config")]
    [InlineData("num.partitions", "num.partitions")]
    public void A_listener_prefix_leads_to_the_key_behind_it(string name, string behind)
    {
        Assert.True(ConfigTable.Broker.TryFindWithListenerPrefix(name, out ConfigDefinition? definition));
        Assert.Equal(behind, definition.Name);
    }

    [Theory]
    [InlineData("listener.name.external.no.such.key")]
    [InlineData("listener.name.external")]
    [InlineData("no.such.key")]
    public void An_unknown_key_is_not_found(string name) => Assert.False(ConfigTable.Broker.TryFindWithListenerPrefix(name, out _));

    private static ConfigTable TableOf(string name) => name switch
    {
        "broker" => ConfigTable.Broker,
        "topic" => ConfigTable.Topic,
        _ => ConfigTable.Group,
    };
}
