using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// Creates the retry, redrive and dead-letter topics. A record that moves there is committed in its source topic, so they are replicated like that one.
/// They also take its largest records, and keep records as long.
/// </summary>
internal sealed class FailureTopicCreator(IAdminClient admin, FailureTopics topics, IEnumerable<string> sources, ILogger logger)
{
    private const string MinInSyncReplicas = SourceTopic.MinInSyncReplicas;
    private const string MaxMessageBytes = SourceTopic.MaxMessageBytes;

    /// <summary>
    /// Whether a dead-letter topic is left out while its source topic is missing, because the settings to follow are unknown.
    /// The service does not read that topic, so it can wait for the first failure.
    /// </summary>
    public bool AwaitsSources { get; init; }

    /// <summary>The cluster's topics, as <see cref="CreateMissingAsync(CancellationToken)"/> found them.</summary>
    public IReadOnlySet<string> Existing { get; private set; } = new HashSet<string>();

    /// <summary>Lists the topics first, because a client that may not create topics is refused even if they exist.</summary>
    /// <returns>The source topics whose failure topics all exist now.</returns>
    public async Task<List<string>> CreateMissingAsync(CancellationToken cancellation)
    {
        var listed = await admin.ListTopicsAsync(cancellation: cancellation).ConfigureAwait(false);
        HashSet<string> existing = [.. listed.Select(static topic => topic.Name)];
        Existing = existing;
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
        if (missing.Length == 0)
        {
            return;
        }

        SourceTopic known = await SourceTopic.ReadAsync(admin, source, cancellation).ConfigureAwait(false);
        NewTopic[] wanted = [.. missing.Select(name => known.LikeThis(name, topics.DelayOf(name)))];
        bool followsSource = await CreateAsync(wanted, known.Copy, names, cancellation).ConfigureAwait(false);
        if (known.Refusal is { } refusal && !followsSource)
        {
            ConsumerServiceLog.SettingsUnknown(logger, source, refusal.Message);
        }
    }

    /// <summary>Returns whether the controller has given the source's settings to the topics that it has created.</summary>
    private async Task<bool> CreateAsync(NewTopic[] wanted, NewTopic copy, string[] names, CancellationToken cancellation)
    {
        var outcomes = await admin.CreateTopicsAsync(wanted, cancellation: cancellation).ConfigureAwait(false);
        bool followsSource = true;
        foreach (NewTopic topic in wanted)
        {
            switch (outcomes[topic.Name].Error)
            {
                case null:
                    ConsumerServiceLog.TopicCreated(logger, topic.Name);
                    followsSource &= outcomes[topic.Name].Value.FollowsSource;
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
                case { Code: ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal when topic.Source is not null:
                    // The rule is not that of the source, as for a topic that begins with the group.
                    ConsumerServiceLog.RetentionRefused(logger, topic.Name, refusal.Message);
                    followsSource &= await CreateAsync([new NewTopic(topic.Name)], new NewTopic(topic.Name), names, cancellation).ConfigureAwait(false);
                    break;
                case var error:
                    throw error.Told($"The topic {topic.Name} cannot be created: {error.Message} Create these topics: {string.Join(", ", names)}.");
            }
        }

        return followsSource;

        async Task RetryAsync(NewTopic topic) => followsSource &= await CreateAsync([topic], copy, names, cancellation).ConfigureAwait(false);
    }
}
