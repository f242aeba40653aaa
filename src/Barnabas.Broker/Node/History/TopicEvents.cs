using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.History;

/// <summary>
/// Describes the controller's decisions about topics. The metadata log records no reasons, so they are inferred from the state of the brokers. Pure.
/// </summary>
internal static class TopicEvents
{
    private const string Reconfigured = "the topic's configuration was changed";

    public delegate bool PartitionFilter(PartitionRegistration old, PartitionRegistration now);

    /// <summary>The partitions that existed before a change and are different after it.</summary>
    public static IEnumerable<(PartitionRegistration Old, PartitionRegistration Now)> ChangedPartitions(MetadataChange change) =>
        from topic in change.Delta.Topics?.ChangedTopics.Values ?? []
        from changed in topic.PartitionChanges
        let old = topic.Image?.Partition(changed.Key)
        where old is not null
        select (old, changed.Value);

    public static IEnumerable<HistoryEvent> Of(MetadataChange change, PartitionFilter isWanted) => Describe(change, isWanted).Select(
        told => new HistoryEvent(change.Image.Provenance.LastTimestamp, HistoryEvent.Controller, told.Text)
        {
            Topic = told.Topic,
            Partition = told.Partition,
            MetadataOffset = change.Image.Provenance.LastOffset,
        });

    /// <summary>The event for a user who may not describe the topic's configuration.</summary>
    public static HistoryEvent WithoutKeys(HistoryEvent happened) =>
        happened.Text.StartsWith(Reconfigured, StringComparison.Ordinal) ? happened with { Text = Reconfigured } : happened;

    /// <summary>Null unless a restore from the backup holds the topic.</summary>
    public static MirrorSetting? RestoreOf(MetadataImage image, string topic) =>
        RestoreOf(image.Configurations.Of(new ConfigResource(ConfigResourceType.Topic, topic)).GetValueOrDefault(MirrorSetting.Key));

    /// <summary>Null unless this value of <see cref="MirrorSetting.Key"/> is that of a restore.</summary>
    public static MirrorSetting? RestoreOf(string? value) =>
        MirrorSetting.Parse(value) is { SourceCluster: MirrorSetting.Backup } restore ? restore : null;

    public static bool IsUncleanElection(PartitionRegistration old, PartitionRegistration now) =>
        now is { Leader: not PartitionRegistration.NoLeader, LeaderRecoveryState: PartitionRegistration.Recovering }
        && !old.Isr.Contains(now.Leader) && !old.EligibleLeaderReplicas.Contains(now.Leader);

    private static IEnumerable<(string Topic, int Partition, string Text)> Describe(MetadataChange change, PartitionFilter isWanted)
    {
        var (before, after) = (change.Delta.Image, change.Image);
        foreach (var topic in change.Delta.Topics?.DeletedTopics.Values ?? [])
        {
            yield return (topic.Name, -1, RestoreOf(before, topic.Name) switch
            {
                null => "the topic was deleted",
                { IsOriginal: true } => "the topic made way for its restored copy",
                _ => "the incomplete copy of a restore was discarded",
            });
        }

        foreach (var topic in change.Delta.Topics?.ChangedTopics.Values ?? [])
        {
            int count = after.Topics.Find(topic.Id)?.Partitions.Length ?? 0;
            if (topic.Image?.Partitions.Length != count)
            {
                string what = (topic.Image, RestoreOf(after, topic.Name)) switch
                {
                    (null, null) => "the topic was created with",
                    (null, _) => "a restore from the backup began to fill the topic's",
                    _ => "the topic grew to",
                };
                yield return (topic.Name, -1, $"{what} {count} {(count == 1 ? "partition" : "partitions")}");
            }

            foreach (var (index, now) in topic.PartitionChanges)
            {
                if (topic.Image?.Partition(index) is not { } old || !isWanted(old, now))
                {
                    continue;
                }

                foreach (string text in Describe(old, now, after.Cluster))
                {
                    yield return (topic.Name, index, text);
                }
            }
        }

        foreach (var resource in change.Delta.Configurations?.ChangedResources ?? [])
        {
            if (resource.Type == ConfigResourceType.Topic && before.Topics.Find(resource.Name) is { } same && after.Topics.Find(same.Id) is not null)
            {
                // Values are left out, because seeing them needs DESCRIBE_CONFIGS.
                var (old, now) = (before.Configurations.Of(resource), after.Configurations.Of(resource));
                if (RestoreStep(RestoreOf(before, resource.Name), RestoreOf(after, resource.Name)) is { } step)
                {
                    yield return (resource.Name, -1, step);
                    continue;
                }

                string[] changes =
                [
                    .. now.Where(pair => old.GetValueOrDefault(pair.Key) != pair.Value).Select(static pair => $"{pair.Key} was set"),
                    .. old.Keys.Where(key => !now.ContainsKey(key)).Select(static key => $"{key} was removed"),
                ];
                yield return (resource.Name, -1, changes.Length == 0 ? Reconfigured : $"{Reconfigured}: {string.Join(", ", changes)}");
            }
        }
    }

    private static string? RestoreStep(MirrorSetting? old, MirrorSetting? now) => (old, now) switch
    {
        _ when old == now => null,
        (null, _) => "a restore began, so the topic refuses producers",
        (_, null) => "the restore ended",
        _ => "another command took over the restore",
    };

    private static IEnumerable<string> Describe(PartitionRegistration old, PartitionRegistration now, ClusterImage cluster)
    {
        if (!old.Replicas.SequenceEqual(now.Replicas))
        {
            yield return $"a reassignment changed the replicas from {List(old.Replicas)} to {List(now.Replicas)}";
        }

        if (old.Isr.Except(now.Isr).ToArray() is [_, ..] left)
        {
            yield return $"the ISR shrank to {List(now.Isr)} because {string.Join(" and ", left.Select(id => ErrorOf(id) ?? $"broker {id} fell behind"))}";
        }

        if (now.Leader != old.Leader)
        {
            yield return now.Leader == PartitionRegistration.NoLeader ? $"there is no leader because {ErrorOf(old.Leader) ?? $"broker {old.Leader} left"} and no other replica is in sync"
                : IsUncleanElection(old, now) ? $"broker {now.Leader} leads after an unclean election: it was not known to be in sync, so records may be lost"
                : old.Leader == PartitionRegistration.NoLeader ? $"broker {now.Leader} is available again and leads"
                : $"broker {now.Leader} leads because {ErrorOf(old.Leader) ?? (now.Leader == now.Replicas[0] ? "it is the preferred leader" : $"broker {old.Leader} left")}";
        }

        foreach (int joined in now.Isr.Where(id => id != now.Leader && !old.Isr.Contains(id)))
        {
            yield return $"the ISR grew to {List(now.Isr)} because broker {joined} caught up";
        }

        string? ErrorOf(int id) => cluster.Broker(id) switch
        {
            _ when !now.Replicas.Contains(id) => $"the replica on broker {id} was reassigned",
            null => $"broker {id} was unregistered",
            { InControlledShutdown: true } => $"broker {id} shut down",
            { Fenced: true } => $"broker {id} stopped or lost contact with the controller",
            var broker when !broker.IsOnline(now.DirectoryOf(id)) =>
                $"broker {id} took its replica offline (a full, stalled or failed disk, or a damaged log)",

            // In KRaft mode, nothing else takes a leader that is still running out of its ISR.
            _ when id == old.Leader && !now.Isr.Contains(id) && cluster.ControllingBroker is null => $"broker {id} was slow or did not respond",
            _ => null,
        };
    }

    private static string List(IEnumerable<int> brokers) => $"[{string.Join(',', brokers)}]";
}
