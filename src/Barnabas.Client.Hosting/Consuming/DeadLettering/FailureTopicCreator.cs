using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// Creates the retry, redrive and dead-letter topics. A record that moves there is committed in its source topic, so they are replicated like that one.
/// They also take its largest records, and keep records as long. None is created with a retention that is a guess.
/// </summary>
internal sealed class FailureTopicCreator(IAdminClient admin, FailureTopics topics, IEnumerable<string> sources, ILogger logger)
{
    private const string MinInSyncReplicas = SourceTopic.MinInSyncReplicas;
    private const string MaxMessageBytes = SourceTopic.MaxMessageBytes;

    /// <summary>Whether a missing source's topics are postponed, because the settings to follow are unknown.</summary>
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

            if (AwaitsSources && !existing.Contains(source) && !topics.Of(source).All(existing.Contains))
            {
                topics.Postpone(source, existing);
                continue;
            }

            try
            {
                await CreateMissingAsync(source, topics.Of(source), existing, cancellation).ConfigureAwait(false);
            }
            catch (KafkaException refusal) when (IsForbidden(refusal) && !topics.Of(source).Any(existing.Contains))
            {
                // The source belongs to another team.
                try
                {
                    await CreateMissingAsync(source, underGroup, existing, cancellation).ConfigureAwait(false);
                }
                catch (KafkaException other) when (IsForbidden(other) || other.Code == ErrorCode.InvalidTopicException)
                {
                    throw refusal.Told($"{refusal.Message} Or let the service create {underGroup[^1]} and its like.");
                }

                topics.PlaceUnderGroup(source, existing);
            }

            topics.OnCreated(source);
            complete.Add(source);
        }

        return complete;
    }

    private static bool IsForbidden(KafkaException refusal) =>
        refusal is { Code: ErrorCode.TopicAuthorizationFailed } and not UnknownRetentionException;

    private static NewTopic With(NewTopic topic, NewTopic copy, params IReadOnlyList<string> keys) =>
        topic with { Configs = topic.Configs.RemoveRange(keys).AddRange(copy.Configs.Where(setting => keys.Contains(setting.Key))) };

    private static bool Differs(NewTopic topic, NewTopic copy, params IReadOnlyList<string> keys) =>
        keys.Any(key => topic.Configs.GetValueOrDefault(key) != copy.Configs.GetValueOrDefault(key));

    private async Task CreateMissingAsync(string source, string[] names, HashSet<string> existing, CancellationToken cancellation)
    {
        string[] missing = [.. names.Except(existing)];
        if (missing.Length == 0)
        {
            return;
        }

        SourceTopic known = await SourceTopic.ReadAsync(admin, source, topics.Retention, cancellation).ConfigureAwait(false);
        NewTopic[] wanted = [.. missing.Select(name => known.LikeThis(name, topics.DelayOf(name)))];
        await CreateAsync(wanted, known, missing, cancellation).ConfigureAwait(false);
    }

    private async Task CreateAsync(NewTopic[] wanted, SourceTopic source, string[] names, CancellationToken cancellation)
    {
        var errors = await TryCreateAsync(wanted, source, names, cancellation).ConfigureAwait(false);
        NewTopic copy = source.Copy;
        foreach (NewTopic topic in wanted)
        {
            switch (errors[topic.Name])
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
                case { Code: ErrorCode.InvalidConfig or ErrorCode.PolicyViolation } refusal when topic.Source is not null:
                    // The rule is not that of the source, as for a topic that begins with the group.
                    ConsumerServiceLog.RetentionRefused(logger, topic.Name, refusal.Message);
                    SourceTopic bare = source.WithoutSettings();
                    await CreateAsync([bare.Copy with { Name = topic.Name }], bare, names, cancellation).ConfigureAwait(false);
                    break;
                case var error:
                    throw error.Told($"The topic {topic.Name} cannot be created: {error.Message} Create these topics: {string.Join(", ", names)}.");
            }
        }

        Task RetryAsync(NewTopic topic) => CreateAsync([topic], source, names, cancellation);
    }

    /// <summary>
    /// Returns each topic's error, or null. If the service does not know the retention, a dry run first shows whether the
    /// controller supplies it, because a topic that exists is taken to be right.
    /// </summary>
    private async Task<Dictionary<string, KafkaException?>> TryCreateAsync(
        NewTopic[] wanted, SourceTopic source, string[] names, CancellationToken cancellation)
    {
        Dictionary<string, KafkaException?> errors = [];
        if (source.RetentionRefusal is { } refusal)
        {
            var tried = await admin.CreateTopicsAsync(wanted, new() { ValidateOnly = true }, cancellation).ConfigureAwait(false);
            if (tried.Values.Any(static topic => topic is { IsSuccess: true, Value.FollowsSource: false }))
            {
                throw new UnknownRetentionException(source.Copy.Name, names, refusal);
            }

            errors = tried.ToDictionary(static topic => topic.Key, static topic => topic.Value.Error);
        }

        NewTopic[] accepted = [.. wanted.Where(topic => errors.GetValueOrDefault(topic.Name) is null)];
        foreach (var (name, topic) in await admin.CreateTopicsAsync(accepted, cancellation: cancellation).ConfigureAwait(false))
        {
            errors[name] = topic.Error;
        }

        return errors;
    }
}
