using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// Creates the retry, redrive and dead-letter topics. A record that moves there is committed in its source topic, so they are replicated like that one.
/// They also take its largest records, and keep records at least as long.
/// </summary>
internal sealed class FailureTopicCreator(IAdminClient admin, FailureTopics topics, IReadOnlyList<string> names, ILogger logger)
{
    private const string MinInSyncReplicas = "min.insync.replicas";
    private const string MaxMessageBytes = "max.message.bytes";

    /// <summary>Room for the <see cref="FailureHeaders"/>, and for what compression adds to bytes that it cannot shrink.</summary>
    private const int ExtraBytes = 16 * 1024;

    /// <summary>Kafka's default limit. A record may have fitted under a lower one only with a higher compression level than ours.</summary>
    private const int DefaultMaxBytes = 1_048_588;

    /// <summary>
    /// Whether a dead-letter topic is left out while its source topic is missing, because the settings to follow are unknown.
    /// The service does not read that topic, so it can wait for the first failure.
    /// </summary>
    public bool AwaitsSources { get; init; }

    /// <summary>Lists the topics first, because a client that may not create topics is refused even if they exist.</summary>
    /// <returns>The source topics whose failure topics all exist now.</returns>
    public async Task<List<string>> CreateMissingAsync(CancellationToken cancellation)
    {
        var listed = await admin.ListTopicsAsync(cancellation: cancellation).ConfigureAwait(false);
        HashSet<string> existing = [.. listed.Select(static topic => topic.Name)];
        List<string> complete = [];
        foreach (var ofSource in names.GroupBy(topics.SourceOf))
        {
            string source = ofSource.Key;
            List<string> missing = [.. ofSource.Where(name => !existing.Contains(name))];
            bool isDeferred = AwaitsSources && !existing.Contains(source) && missing.Remove(topics.DeadLetterTopicOf(source));
            if (missing.Count > 0)
            {
                NewTopic like = await SettingsOfAsync(source, missing[0], cancellation).ConfigureAwait(false);
                await CreateAsync([.. missing.Select(name => like with { Name = name })], cancellation).ConfigureAwait(false);
            }

            if (!isDeferred)
            {
                complete.Add(source);
            }
        }

        return complete;
    }

    /// <summary>Leaves to the broker's defaults what cannot be read, because the topic does not exist yet or an ACL is missing.</summary>
    private async Task<NewTopic> SettingsOfAsync(string source, string name, CancellationToken cancellation)
    {
        var described = (await admin.DescribeTopicsAsync([source], cancellation: cancellation).ConfigureAwait(false))[source];
        if (!IsReadable(described, source, "replication factor and retention"))
        {
            return new(name);
        }

        // A partition has additional replicas while it is reassigned.
        NewTopic like = new(name, ReplicationFactor: described.Value.Partitions.Min(static partition => (short?)partition.Replicas.Length));
        var resource = ConfigResource.Topic(source);
        var config = (await admin.DescribeConfigsAsync([resource], cancellation: cancellation).ConfigureAwait(false))[resource];
        if (!IsReadable(config, source, $"retention, {MinInSyncReplicas} and {MaxMessageBytes}"))
        {
            return like;
        }

        like = like with { Configs = like.Configs.AddRange(await RetentionForAsync(like, config.Value, cancellation).ConfigureAwait(false)) };
        if (long.TryParse(config.Value.Find(MaxMessageBytes)?.Value, CultureInfo.InvariantCulture, out long limit))
        {
            string withHeaders = Math.Clamp(limit + ExtraBytes, DefaultMaxBytes, int.MaxValue).ToString(CultureInfo.InvariantCulture);
            like = like with { Configs = like.Configs.Add(MaxMessageBytes, withHeaders) };
        }

        // A value that the source inherits from the brokers is inherited by the new topics too, and should keep following the brokers.
        return config.Value.Find(MinInSyncReplicas) is { Source: ConfigSource.DynamicTopic, Value: { } value }
            ? like with { Configs = like.Configs.Add(MinInSyncReplicas, value) }
            : like;
    }

    /// <summary>A source with a retention of its own hides the brokers' defaults. A creation that is only validated reports them.</summary>
    private async Task<Dictionary<string, string>> RetentionForAsync(NewTopic topic, ConfigDescription source, CancellationToken cancellation)
    {
        IEnumerable<ConfigEntry> defaults = source.Entries.Values;
        if (DeadLetterRetention.Keys.Any(key => source.Find(key)?.Source == ConfigSource.DynamicTopic))
        {
            var trial = (await admin.CreateTopicsAsync([topic], new() { ValidateOnly = true }, cancellation).ConfigureAwait(false))[topic.Name];
            defaults = trial.IsSuccess ? trial.Value.Configs ?? [] : [];
        }

        return DeadLetterRetention.SettingsFor(key => source.Find(key)?.Value, key => defaults.FirstOrDefault(entry => entry.Name == key)?.Value);
    }

    /// <exception cref="KafkaException">Asking again may succeed.</exception>
    private bool IsReadable<T>(Outcome<T> outcome, string source, string setting)
    {
        if (outcome.Error is not { } error)
        {
            return true;
        }

        if (error.IsRetriable && error.Code != ErrorCode.UnknownTopicOrPartition)
        {
            throw error.Told($"The {setting} of {source} cannot be read: {error.Message}");
        }

        ConsumerServiceLog.ReplicationUnknown(logger, setting, source, error.Message);
        return false;
    }

    private async Task CreateAsync(NewTopic[] wanted, CancellationToken cancellation)
    {
        var outcomes = await admin.CreateTopicsAsync(wanted, cancellation: cancellation).ConfigureAwait(false);
        foreach (NewTopic topic in wanted)
        {
            switch (outcomes[topic.Name].Error)
            {
                case null:
                    ConsumerServiceLog.TopicCreated(logger, topic.Name);
                    break;
                case { Code: ErrorCode.TopicAlreadyExists }:
                    break;
                case { Code: ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal when topic.Configs.ContainsKey(MaxMessageBytes):
                    // A cluster that caps the size of records must not cost the topic its replicas.
                    ConsumerServiceLog.SizeRefused(logger, topic.Name, refusal.Message);
                    await CreateAsync([topic with { Configs = topic.Configs.Remove(MaxMessageBytes) }], cancellation).ConfigureAwait(false);
                    break;
                case { Code: ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal when DeadLetterRetention.Keys.Any(topic.Configs.ContainsKey):
                    ConsumerServiceLog.RetentionRefused(logger, topic.Name, refusal.Message);
                    await CreateAsync([topic with { Configs = topic.Configs.RemoveRange(DeadLetterRetention.Keys) }], cancellation).ConfigureAwait(false);
                    break;
                case { Code: ErrorCode.InvalidReplicationFactor or ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal
                    when topic.ReplicationFactor is not null:
                    ConsumerServiceLog.ReplicationRefused(logger, topic.Name, refusal.Message);
                    await CreateAsync([topic with { ReplicationFactor = null, Configs = topic.Configs.Remove(MinInSyncReplicas) }], cancellation)
                        .ConfigureAwait(false);
                    break;
                case var error:
                    throw error.Told($"The topic {topic.Name} cannot be created: {error.Message} Create these topics: {string.Join(", ", names)}.");
            }
        }
    }
}
