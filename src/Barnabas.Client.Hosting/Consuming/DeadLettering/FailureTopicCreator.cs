using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// Creates the retry, redrive and dead-letter topics. A record that moves there is committed in its source topic, so they are replicated like that one.
/// They also take its largest records.
/// </summary>
internal sealed class FailureTopicCreator(IAdminClient admin, FailureTopics topics, IReadOnlyList<string> names, ILogger logger)
{
    private const string MinInSyncReplicas = "min.insync.replicas";
    private const string MaxMessageBytes = "max.message.bytes";

    /// <summary>Room for the <see cref="FailureHeaders"/>, and for what compression adds to bytes that it cannot shrink.</summary>
    private const int ExtraBytes = 16 * 1024;

    /// <summary>Kafka's default limit. A record may have fitted under a lower one only with a higher compression level than ours.</summary>
    private const int DefaultMaxBytes = 1_048_588;

    /// <summary>Lists the topics first, because a client that may not create topics is refused even if they exist.</summary>
    public async Task CreateMissingAsync(CancellationToken cancellation)
    {
        var existing = await admin.ListTopicsAsync(cancellation: cancellation).ConfigureAwait(false);
        foreach (var missing in names.Except(existing.Select(static topic => topic.Name)).GroupBy(topics.SourceOf))
        {
            NewTopic source = await SettingsOfAsync(missing.Key, cancellation).ConfigureAwait(false);
            await CreateAsync([.. missing.Select(name => source with { Name = name })], cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Leaves to the broker's defaults what cannot be read, because the topic does not exist yet or an ACL is missing.</summary>
    private async Task<NewTopic> SettingsOfAsync(string source, CancellationToken cancellation)
    {
        var described = (await admin.DescribeTopicsAsync([source], cancellation: cancellation).ConfigureAwait(false))[source];
        if (!IsReadable(described, source, "replication factor"))
        {
            return new(source);
        }

        // A partition has additional replicas while it is reassigned.
        NewTopic like = new(source, ReplicationFactor: described.Value.Partitions.Min(static partition => (short?)partition.Replicas.Length));
        var resource = ConfigResource.Topic(source);
        var config = (await admin.DescribeConfigsAsync([resource], cancellation: cancellation).ConfigureAwait(false))[resource];
        if (!IsReadable(config, source, $"{MinInSyncReplicas} and {MaxMessageBytes}"))
        {
            return like;
        }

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
                case { Code: ErrorCode.InvalidReplicationFactor or ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal
                    when topic.ReplicationFactor is not null:
                    ConsumerServiceLog.ReplicationRefused(logger, topic.Name, refusal.Message);
                    await CreateAsync([new(topic.Name)], cancellation).ConfigureAwait(false);
                    break;
                case var error:
                    throw error.Told($"The topic {topic.Name} cannot be created: {error.Message} Create these topics: {string.Join(", ", names)}.");
            }
        }
    }
}
