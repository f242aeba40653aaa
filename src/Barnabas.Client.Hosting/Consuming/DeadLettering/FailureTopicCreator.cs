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
internal sealed class FailureTopicCreator(IAdminClient admin, FailureTopics topics, IEnumerable<string> sources, ILogger logger)
{
    private const string MinInSyncReplicas = "min.insync.replicas";
    private const string MaxMessageBytes = "max.message.bytes";

    /// <summary>Room for the <see cref="FailureHeaders"/>, and for what compression adds to bytes that it cannot shrink.</summary>
    private const int ExtraBytes = 16 * 1024;

    /// <summary>Kafka's default limit. A record may have fitted under a lower one only with a higher compression level than ours.</summary>
    private const int DefaultMaxBytes = 1_048_588;

    /// <summary>The beginnings of the keys that concern only the source's own records or replicas.</summary>
    private static readonly string[] NotPassedOn = ["cleanup.policy", "barnabas.mirror", "confluent.", "leader.replication.", "follower.replication."];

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
        foreach (string source in sources)
        {
            string[] underGroup = topics.Of(source, isUnderGroup: true);
            if (underGroup.Any(existing.Contains))
            {
                topics.PlaceUnderGroup(source, existing);
            }

            try
            {
                await CreateMissingAsync(source, topics.Of(source), existing, cancellation).ConfigureAwait(false);
            }
            catch (KafkaException refusal) when (refusal.Code == ErrorCode.TopicAuthorizationFailed && !topics.Of(source).Any(existing.Contains))
            {
                // The source belongs to another team.
                try
                {
                    await CreateMissingAsync(source, underGroup, existing, cancellation).ConfigureAwait(false);
                }
                catch (KafkaException other) when (other.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidTopicException)
                {
                    throw refusal.Told($"{refusal.Message} Or let the service create {underGroup[^1]} and its like.");
                }

                topics.PlaceUnderGroup(source, existing);
            }

            if (!AwaitsSources || existing.Contains(source) || existing.Contains(topics.DeadLetterTopicOf(source)))
            {
                complete.Add(source);
            }
        }

        return complete;
    }

    private static NewTopic With(NewTopic topic, NewTopic copy, params IReadOnlyList<string> keys) =>
        topic with { Configs = topic.Configs.RemoveRange(keys).AddRange(copy.Configs.Where(setting => keys.Contains(setting.Key))) };

    private static bool Differs(NewTopic topic, NewTopic copy, params IReadOnlyList<string> keys) =>
        keys.Any(key => topic.Configs.GetValueOrDefault(key) != copy.Configs.GetValueOrDefault(key));

    /// <summary>The last of the names is that of the dead-letter topic.</summary>
    private async Task CreateMissingAsync(string source, string[] names, HashSet<string> existing, CancellationToken cancellation)
    {
        string[] missing = [.. names.SkipLast(AwaitsSources && !existing.Contains(source) ? 1 : 0).Except(existing)];
        if (missing.Length > 0)
        {
            var (like, copy) = await SettingsOfAsync(source, missing[0], cancellation).ConfigureAwait(false);
            await CreateAsync([.. missing.Select(name => like with { Name = name })], copy, names, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Leaves to the broker's defaults what cannot be read, because the topic does not exist yet or an ACL is missing.</summary>
    /// <returns>The wanted settings, and the source's own, which meet the rules that the source meets.</returns>
    private async Task<(NewTopic Like, NewTopic Copy)> SettingsOfAsync(string source, string name, CancellationToken cancellation)
    {
        var described = (await admin.DescribeTopicsAsync([source], cancellation: cancellation).ConfigureAwait(false))[source];
        if (!IsReadable(described, source, "replication factor and retention"))
        {
            return (new NewTopic(name), new NewTopic(name));
        }

        // A partition has additional replicas while it is reassigned.
        NewTopic like = new(name, ReplicationFactor: described.Value.Partitions.Min(static partition => (short?)partition.Replicas.Length));
        NewTopic copy = like with { Partitions = described.Value.Partitions.Length };
        var resource = ConfigResource.Topic(source);
        var config = (await admin.DescribeConfigsAsync([resource], cancellation: cancellation).ConfigureAwait(false))[resource];
        if (!IsReadable(config, source, $"retention, {MinInSyncReplicas} and {MaxMessageBytes}"))
        {
            return (like, copy);
        }

        var own = config.Value.Entries.Values.Where(static entry => entry is { Source: ConfigSource.DynamicTopic, Value: not null }
            && !NotPassedOn.Any(start => entry.Name.StartsWith(start, StringComparison.Ordinal)));
        copy = copy with { Configs = copy.Configs.AddRange(own.Select(static entry => KeyValuePair.Create(entry.Name, entry.Value!))) };

        like = like with { Configs = like.Configs.AddRange(await RetentionForAsync(like, config.Value, cancellation).ConfigureAwait(false)) };
        if (long.TryParse(config.Value.Find(MaxMessageBytes)?.Value, CultureInfo.InvariantCulture, out long limit))
        {
            string withHeaders = Math.Clamp(limit + ExtraBytes, DefaultMaxBytes, int.MaxValue).ToString(CultureInfo.InvariantCulture);
            like = like with { Configs = like.Configs.Add(MaxMessageBytes, withHeaders) };
        }

        // A value that the source inherits from the brokers is inherited by the new topics too, and should keep following the brokers.
        return (With(like, copy, MinInSyncReplicas), copy);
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

    private async Task CreateAsync(NewTopic[] wanted, NewTopic copy, string[] names, CancellationToken cancellation)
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
                case { Code: ErrorCode.PolicyViolation }
                    when topic is { Partitions: null, ReplicationFactor: not null } && (copy.Partitions > 1 || !copy.Configs.IsEmpty):
                    await RetryAsync(topic with { Partitions = copy.Partitions, Configs = copy.Configs.SetItems(topic.Configs) }).ConfigureAwait(false);
                    break;
                case { Code: ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal when Differs(topic, copy, MaxMessageBytes):
                    // A cluster that caps the size of records must not cost the topic its replicas.
                    ConsumerServiceLog.SizeRefused(logger, topic.Name, refusal.Message);
                    await RetryAsync(With(topic, copy, MaxMessageBytes) with { Partitions = copy.Partitions }).ConfigureAwait(false);
                    break;
                case { Code: ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal when Differs(topic, copy, DeadLetterRetention.Keys):
                    ConsumerServiceLog.RetentionRefused(logger, topic.Name, refusal.Message);
                    await RetryAsync(With(topic, copy, DeadLetterRetention.Keys)).ConfigureAwait(false);
                    break;
                case { Code: ErrorCode.InvalidReplicationFactor or ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal
                    when topic.ReplicationFactor is not null:
                    ConsumerServiceLog.ReplicationRefused(logger, topic.Name, refusal.Message);
                    await RetryAsync(topic with { ReplicationFactor = null, Configs = topic.Configs.Remove(MinInSyncReplicas) }).ConfigureAwait(false);
                    break;
                case { Code: ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal when topic.Partitions is not null:
                    // The rule is not that of the source, as for a topic that begins with the group.
                    ConsumerServiceLog.RetentionRefused(logger, topic.Name, refusal.Message);
                    await CreateAsync([new NewTopic(topic.Name)], new NewTopic(topic.Name), names, cancellation).ConfigureAwait(false);
                    break;
                case var error:
                    throw error.Told($"The topic {topic.Name} cannot be created: {error.Message} Create these topics: {string.Join(", ", names)}.");
            }
        }

        Task RetryAsync(NewTopic topic) => CreateAsync([topic], copy, names, cancellation);
    }
}
