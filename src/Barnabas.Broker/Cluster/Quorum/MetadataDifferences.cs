using System.Collections.Immutable;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// Lists the changes that would undo an operator's decision if the metadata had been rolled back. New topics and later elections are
/// left out. A new ACL or user counts, because a rollback brings a revoked one back. Stateless.
/// </summary>
internal static class MetadataDifferences
{
    public static IEnumerable<string> Between(MetadataImage own, MetadataImage offered)
    {
        TopicImage[] topics = [.. own.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal)];
        IEnumerable<string> missing = from topic in topics where offered.Topics.Find(topic.Id) is null select $"topic {topic.Name} is missing";
        IEnumerable<string> settings =
            from resource in ImageDifference.TouchedResources(own.Configurations, offered.Configurations)
            where resource.Type != ConfigResourceType.Topic || IsInBoth(resource.Name)
            where !own.Configurations.Of(resource).SequenceEqual(offered.Configurations.Of(resource))
            select $"the settings of {NameOf(resource)} differ";
        IEnumerable<string> moved =
            from topic in topics
            where offered.Topics.Find(topic.Id) is { } later && LosesReplicas(topic, later)
            select $"topic {topic.Name} has other replicas";
        IEnumerable<string> older =
            from topic in topics
            where offered.Topics.Find(topic.Id) is { } later && !topic.Partitions.Zip(later.Partitions, CanBecome).All(static can => can)
            select $"the state of topic {topic.Name} is older";
        return [.. missing, .. OfCluster(own, offered), .. settings.Distinct(), .. moved, .. older];

        bool IsInBoth(string name) => own.Topics.Find(name) is { } topic && offered.Topics.Find(topic.Id) is not null;
    }

    private static IEnumerable<string> OfCluster(MetadataImage own, MetadataImage offered)
    {
        (string Subject, bool AreSame)[] parts =
        [
            ("ACLs", AreSame(own.Acls.Entries, offered.Acls.Entries, static (_, _) => true)),
            ("users", AreSame(own.Scram.Credentials, offered.Scram.Credentials, static (a, b) => a.StoredKey.Span.SequenceEqual(b.StoredKey.Span))),
            ("quotas", AreSame(own.ClientQuotas.Entities, offered.ClientQuotas.Entities, static (a, b) => a.SequenceEqual(b))),
            ("delegation tokens", AreSame(
                own.DelegationTokens.Tokens, offered.DelegationTokens.Tokens, static (a, b) => a.ExpirationTimestamp == b.ExpirationTimestamp)),
            ("features", own.Features.Levels.All(feature => offered.Features.LevelOf(feature.Key) >= feature.Value)),
            ("migration states", own.Features.UsesZooKeeper || !offered.Features.UsesZooKeeper),
        ];
        return from part in parts where !part.AreSame select $"the {part.Subject} differ";
    }

    private static bool AreSame<TKey, TValue>(
        ImmutableDictionary<TKey, TValue> own, ImmutableDictionary<TKey, TValue> offered, Func<TValue, TValue, bool> areSame)
        where TKey : notnull =>
        own.Count == offered.Count && own.All(entry => offered.TryGetValue(entry.Key, out TValue? other) && areSame(entry.Value, other));

    /// <summary>An older ISR would let a replica that lacks records win a clean election.</summary>
    private static bool CanBecome(PartitionRegistration own, PartitionRegistration later) => ImageDifference.HaveSameState(own, later)
        || (later.PartitionEpoch > own.PartitionEpoch && (later.LeaderEpoch > own.LeaderEpoch || later.Leader == own.Leader));

    private static bool LosesReplicas(TopicImage topic, TopicImage later) => later.Partitions.Length < topic.Partitions.Length
        || topic.Partitions.Zip(later.Partitions).Any(static pair => pair.First.Replicas.Except(pair.Second.Replicas).Any());

    /// <summary>The names of other resources may contain any character, so they stay out of the log.</summary>
    private static string NameOf(ConfigResource resource) => resource.Type switch
    {
        ConfigResourceType.Topic => $"topic {resource.Name}",
        ConfigResourceType.Broker => "the brokers",
        _ => "groups or client metrics",
    };
}
