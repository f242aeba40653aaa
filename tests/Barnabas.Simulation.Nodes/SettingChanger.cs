using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes;

/// <summary>Changes settings of topics and of all brokers while they run. No change allows a topic to lose a record that its plan keeps.</summary>
internal sealed class SettingChanger(Client client, Settings settings)
{
    private const sbyte TopicResource = 2;
    private const sbyte BrokerResource = 4;
    private const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const string MoveThrottle = "replica.alter.log.dirs.io.max.bytes.per.second";

    private static readonly string[] Throttles = ["leader.replication.throttled.rate", "follower.replication.throttled.rate", MoveThrottle];

    /// <summary>Keys with their values. Null deletes the key.</summary>
    private static readonly (string Key, string?[] Values)[] OfBrokers =
    [
        ("num.replica.fetchers", ["1", "2", null]),
        ("log.cleaner.threads", ["1", "2", null]),
        ("log.cleaner.backoff.ms", ["500", null]),
        ("log.index.interval.bytes", ["100", null]),
        ("log.segment.delete.delay.ms", ["0", null]),
        .. Throttles.Select(static key => (key, new[] { "1000", "10000", null })),
    ];

    private static readonly (string Key, string?[] Values)[] OfTopics =
    [
        ("segment.ms", ["500", "2000", "10000"]),
        ("segment.index.bytes", ["48", null]),
        ("index.interval.bytes", ["0", "200", null]),
        ("compression.type", ["gzip", "lz4", "uncompressed", null]),
        ("message.timestamp.type", ["LogAppendTime", null]),
        ("min.compaction.lag.ms", ["3000", null]),
        ("leader.replication.throttled.replicas", ["*", null]),
        ("follower.replication.throttled.replicas", ["*", null]),
    ];

    public async Task ChangeAsync(TopicPlan topic)
    {
        if (settings.Has(Features.SlowMoves) && (!settings.Has(Features.SettingChanges) || client.Chance(30)))
        {
            await AlterAsync(BrokerResource, "", [MoveThrottle], client.Chance(50) ? "100" : "1000");
            return;
        }

        bool isOfBrokers = client.Chance(35);
        (string Key, string?[] Values)[] choices = isOfBrokers ? OfBrokers : [.. OfTopics, .. RiskyFor(topic)];
        var (key, values) = choices[client.Random.Next(choices.Length)];
        await AlterAsync(isOfBrokers ? BrokerResource : TopicResource, isOfBrokers ? "" : topic.Name, [key], values[client.Random.Next(values.Length)]);
    }

    /// <summary>A throttle may rightly keep a replica from ever catching up.</summary>
    public async Task RemoveThrottlesAsync()
    {
        while (!await AlterAsync(BrokerResource, "", Throttles, value: null))
        {
            await client.PauseAsync(TimeSpan.FromSeconds(1));
        }
    }

    private IEnumerable<(string Key, string?[] Values)> RiskyFor(TopicPlan topic)
    {
        if (topic.IsCompacted)
        {
            yield return ("cleanup.policy", ["compact", "delete", "compact,delete"]);
        }

        if (topic.IsUnclean)
        {
            // While it is off, only an operator's request elects a replica that is out of sync.
            yield return ("unclean.leader.election.enable", ["true", "false"]);
        }

        // One replica is enough only if it loses nothing, and if no second process acknowledges records in its name.
        if (settings.IsOneReplicaSafe && !settings.HasPlainBroker)
        {
            yield return ("min.insync.replicas", ["1", "2"]);
        }
    }

    private async Task<bool> AlterAsync(sbyte type, string name, string[] keys, string? value)
    {
        var configs = keys.Select(key => new IncrementalAlterConfigsRequest.AlterableConfig { Name = key, ConfigOperation = value is null ? Delete : Set, Value = value });
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = type, ResourceName = name, Configs = [.. configs] }] };
        var result = (await client.AskAsync(client.AnyNode(), ApiKey.IncrementalAlterConfigs, request))?.Responses.FirstOrDefault();
        client.Log($"sets {string.Join(',', keys)} of '{name}' to {value}: {result?.ErrorCode} {result?.ErrorMessage}");
        return result?.ErrorCode == ErrorCode.None;
    }
}
