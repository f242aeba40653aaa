using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>What a service can learn about one of its topics, to create that topic's failure topics. Immutable.</summary>
internal sealed class SourceTopic
{
    public const string MinInSyncReplicas = "min.insync.replicas";
    public const string MaxMessageBytes = "max.message.bytes";

    /// <summary>The beginnings of the keys that concern only the source's own records or replicas.</summary>
    private static readonly string[] NotPassedOn = ["cleanup.policy", "barnabas.mirror", "confluent.", "leader.replication.", "follower.replication."];

    private readonly ConfigDescription? _config;

    /// <summary>The settings with which the user replaces the source's retention. May be empty.</summary>
    private readonly ImmutableDictionary<string, string> _chosen;

    private SourceTopic(NewTopic shape, ConfigDescription? config, KafkaException? refusal, ImmutableDictionary<string, string> chosen)
    {
        _config = config;
        _chosen = chosen;
        var own = (config?.Entries.Values ?? []).Where(static entry => entry is { Source: ConfigSource.DynamicTopic, Value: not null }
            && !NotPassedOn.Any(start => entry.Name.StartsWith(start, StringComparison.Ordinal)));
        var settings = shape.Configs.AddRange(own.Select(static entry => KeyValuePair.Create(entry.Name, entry.Value!)));
        Copy = shape with { Configs = settings.SetItems(chosen) };
        RetentionRefusal = chosen.IsEmpty ? refusal : null;
    }

    /// <summary>The source's partitions, replicas and own settings, which meet the rules that the source meets.</summary>
    public NewTopic Copy { get; }

    /// <summary>Why the retention to follow is unknown: the topic does not exist, or an ACL is missing.</summary>
    public KafkaException? RetentionRefusal { get; }

    /// <exception cref="KafkaException">Asking again may succeed.</exception>
    public static async Task<SourceTopic> ReadAsync(IAdminClient admin, string name, TimeSpan? retention, CancellationToken cancellation)
    {
        var chosen = retention is { } time ? SettingsFor(time) : [];
        var described = (await admin.DescribeTopicsAsync([name], cancellation: cancellation).ConfigureAwait(false))[name];
        if (RefusalOf(described.Error, name) is { } refusal)
        {
            return new SourceTopic(new NewTopic(name), config: null, refusal, chosen);
        }

        // A partition has additional replicas while it is reassigned.
        var partitions = described.Value.Partitions;
        var shape = new NewTopic(name, partitions.Length, partitions.Min(static partition => (short?)partition.Replicas.Length));
        var resource = ConfigResource.Topic(name);
        var config = (await admin.DescribeConfigsAsync([resource], cancellation: cancellation).ConfigureAwait(false))[resource];
        return new SourceTopic(shape, config.IsSuccess ? config.Value : null, RefusalOf(config.Error, name), chosen);
    }

    /// <summary>This source with only the retention that the user has chosen.</summary>
    public SourceTopic WithoutSettings() => new(new NewTopic(Copy.Name), config: null, RetentionRefusal, _chosen);

    /// <summary>A failure topic with the source's settings. Barnabas's controller adds those that are unknown here.</summary>
    public NewTopic LikeThis(string name, TimeSpan delay)
    {
        var settings = DeadLetterRetention.SettingsFor(ValueOf, Copy.Configs.ContainsKey, Copy.Partitions ?? 1, delay);
        if (long.TryParse(_config?.Find(MaxMessageBytes)?.Value, CultureInfo.InvariantCulture, out long limit))
        {
            settings[MaxMessageBytes] = FailureSource.MaxMessageBytesFor(limit);
        }

        // A value that the source inherits from the brokers is inherited by the new topic too, and should keep following the brokers.
        if (Copy.Configs.TryGetValue(MinInSyncReplicas, out string? minInSync))
        {
            settings[MinInSyncReplicas] = minInSync;
        }

        var topic = new NewTopic(name, ReplicationFactor: Copy.ReplicationFactor) { Source = new FailureSource(Copy.Name, delay) };
        return topic with { Configs = topic.Configs.AddRange(settings) };
    }

    /// <summary>An infinite time is -1 ms, as for Kafka. No limit of the size cuts the time short.</summary>
    private static ImmutableDictionary<string, string> SettingsFor(TimeSpan retention) => ImmutableDictionary<string, string>.Empty
        .Add(DeadLetterRetention.TimeKey, ((long)retention.TotalMilliseconds).ToString(CultureInfo.InvariantCulture))
        .Add(DeadLetterRetention.SizeKey, "-1")
        .Add("cleanup.policy", "delete");

    private static KafkaException? RefusalOf(KafkaException? error, string name) =>
        error is { IsRetriable: true, Code: not ErrorCode.UnknownTopicOrPartition }
            ? throw error.Told($"The settings of {name} cannot be read: {error.Message}")
            : error;

    private string? ValueOf(string key) => _chosen.GetValueOrDefault(key) ?? _config?.Find(key)?.Value;
}
