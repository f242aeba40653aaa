using System.Collections.Immutable;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Backups;

/// <summary>Decides what a backup holds. Equal states give equal bytes. Pure.</summary>
internal static class BackupContents
{
    private const string ThrottledReplicas = ".replication.throttled.replicas";

    /// <summary>Takes only what is known to be no secret, so that new kinds of metadata stay out until somebody adds them here.</summary>
    public static ClusterBackup OfCluster(MetadataImage image, string clusterId, long writerEpoch, BrokerConfiguration? writer = null)
    {
        bool savesCredentials = writer?.Get(TieredStorageConfigs.RemoteStorageBackupScramCredentials) == true;
        var omitted = new SortedSet<string>(SecretsOf(image, savesCredentials), StringComparer.Ordinal);
        SavedTopic[] topics =
        [
            .. from topic in image.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
               let settings = Public(ConfigResource.Topic(topic.Name), $"topic {topic.Name}", ConfigTable.Topic)
               select new SavedTopic(topic.Name, topic.Id, settings, [.. topic.Partitions.Select(Save)]) { Origin = topic.Origin },
        ];
        var defaults = Public(ConfigResource.ClusterDefault, "all brokers", ConfigTable.Broker);
        SavedSettings[] groups =
        [
            .. from resource in Resources(ConfigResourceType.Group)
               select new SavedSettings(resource.Name, Public(resource, $"group {resource.Name}", ConfigTable.Group)),
        ];
        foreach (ConfigResource broker in Resources(ConfigResourceType.Broker).Where(static broker => broker.Name.Length > 0))
        {
            // They describe a machine that is gone, and many need a password.
            omitted.UnionWith(image.Configurations.Of(broker).Keys.Select(key => $"the setting {key} of broker {broker.Name}"));
        }

        var replicas = topics.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.Replicas);
        return new ClusterBackup
        {
            WriterEpoch = writerEpoch,
            ClusterId = clusterId,
            MetadataOffset = image.Provenance.LastOffset,
            Features = image.Features.Levels,
            Brokers = [.. image.Cluster.Brokers.Keys.Union(replicas).Order()],
            NextProducerId = Math.Max(0, image.ProducerIds.NextProducerId),
            Topics = topics,
            HasOrigins = true,
            BrokerSettings = defaults,
            GroupSettings = groups,
            ClientMetrics =
            [
                .. from resource in Resources(ConfigResourceType.ClientMetrics)
                   select new SavedSettings(resource.Name, image.Configurations.Of(resource)),
            ],
            Acls = [.. AclsOf(image.Acls)],
            Quotas = [.. QuotasOf(image.ClientQuotas)],
            DefaultRetention = writer is null ? null : SavedRetention.Of(writer.TopicDefaults.Log),
            Credentials = savesCredentials ? [.. CredentialsOf(image.Scram)] : null,
            RequiredMechanisms = writer is null ? null : ScramLogins.RequiredBy(writer),
            Omitted = [.. omitted],
        };

        IEnumerable<ConfigResource> Resources(ConfigResourceType type) => image.Configurations.Resources.Keys
            .Where(resource => resource.Type == type)
            .OrderBy(static resource => resource.Name, StringComparer.Ordinal);

        ImmutableSortedDictionary<string, string> Public(ConfigResource resource, string owner, ConfigTable table)
        {
            var values = image.Configurations.Of(resource);
            values = values.RemoveRange(values.Keys.Where(IsOfMove));

            string[] secrets = [.. values.Keys.Where(key => MayBeSecret(key, table))];
            omitted.UnionWith(secrets.Select(key => $"the setting {key} of {owner}"));
            return values.RemoveRange(secrets);
        }
    }

    /// <summary>
    /// A replica that has lost records also keeps its furthest saved position until it is there again, because that is when
    /// a restore needs it.
    /// </summary>
    public static List<SavedPosition> OfPositions(
        IReadOnlyList<SavedPosition> current, IEnumerable<SavedPosition> saved, TopicsImage topics, int brokerId)
    {
        var assigned = saved.Where(position => topics.Partition(position.TopicId, position.Partition)?.Replicas.Contains(brokerId) == true);
        var furthest = current.Concat(assigned).OrderByDescending(static position => position.End).DistinctBy(KeyOf);
        return [.. current.UnionBy(assigned, KeyOf).Union(furthest).OrderBy(KeyOf)];

        static (Guid, int) KeyOf(SavedPosition position) => (position.TopicId, position.Partition);
    }

    /// <summary>Copies a shard's offsets, without those of deleted topics. Call it on the shard's loop.</summary>
    public static List<SavedOffsets> OfOffsets(GroupOffsets offsets, ITopicCatalog topics)
    {
        List<SavedOffsets> saved = [];
        foreach (string group in offsets.Committed.Groups.Order(StringComparer.Ordinal))
        {
            foreach (var (name, committed) in offsets.Committed.Of(group).OrderBy(static topic => topic.Key, StringComparer.Ordinal))
            {
                if (topics.Find(name) is not { } topic)
                {
                    continue;
                }

                List<SavedOffset> current = [];
                for (int i = 0; i < committed.Count; i++)
                {
                    CommittedOffset offset = committed.Offsets[i];
                    if (offsets.IsCurrent(name, topic.Id, offset))
                    {
                        current.Add(new SavedOffset(committed.Partitions[i], offset.Offset, offset.LeaderEpoch, offset.Metadata));
                    }
                }

                if (current.Count > 0)
                {
                    saved.Add(new SavedOffsets(group, topic.Id, current));
                }
            }
        }

        return saved;
    }

    /// <summary>Copies the progress of a shard's share partitions. Call it on the shard's loop.</summary>
    public static List<SavedOffsets> OfQueues(IEnumerable<(SharePartitionKey Key, ShareSnapshot State)> states) =>
    [
        .. from entry in states
               .OrderBy(static entry => entry.Key.GroupId, StringComparer.Ordinal)
               .ThenBy(static entry => (entry.Key.TopicId, entry.Key.Partition))
           group ProgressOf(entry.Key.Partition, entry.State) by (entry.Key.GroupId, entry.Key.TopicId) into topic
           select new SavedOffsets(topic.Key.GroupId, topic.Key.TopicId, [.. topic]),
    ];

    /// <summary>The stored start offset is that from before the last acknowledgements.</summary>
    private static SavedOffset ProgressOf(int partition, ShareSnapshot state)
    {
        long offset = state.StartOffset;
        List<SavedRange> settled = [];
        foreach (StateBatch batch in state.Batches)
        {
            if ((RecordState)batch.DeliveryState is not (RecordState.Acknowledged or RecordState.Archived))
            {
                continue;
            }

            if (batch.FirstOffset == offset)
            {
                offset = batch.LastOffset + 1;
            }
            else if (settled is [.., var previous] && previous.Last + 1 == batch.FirstOffset)
            {
                settled[^1] = previous with { Last = batch.LastOffset };
            }
            else
            {
                settled.Add(new SavedRange(batch.FirstOffset, batch.LastOffset));
            }
        }

        return new SavedOffset(partition, offset, -1, "") { Settled = settled.Count > 0 ? settled : null };
    }

    /// <summary>As in DescribeConfigs, an unknown key may be a secret.</summary>
    private static bool MayBeSecret(string key, ConfigTable table) =>
        table.TryFindWithListenerPrefix(key, out var known) ? known.IsSensitive : !BrokerConfiguration.IsMark(key);

    /// <summary>A restored cluster has no moves under way, so nothing would ever remove their throttles and journal entries.</summary>
    private static bool IsOfMove(string key) =>
        key.EndsWith(ThrottledReplicas, StringComparison.Ordinal) || JournalEntry.Parse(key) is not null;

    private static SavedPartition Save(PartitionRegistration partition) =>
        new(partition.Replicas.RemoveRange(partition.RemovingReplicas), partition.LeaderEpoch);

    private static IEnumerable<string> SecretsOf(MetadataImage image, bool savesCredentials) => image.Scram.Credentials.Values
        .Where(_ => !savesCredentials)
        .Select(static credential => $"the SCRAM credentials of user {credential.Name}")
        .Concat(image.DelegationTokens.Tokens.Values.Select(static token => $"the delegation tokens of {token.Owner}"));

    private static IEnumerable<SavedCredential> CredentialsOf(ScramImage scram) =>
        from user in scram.Credentials.Values.OrderBy(static user => user.Name, StringComparer.Ordinal).ThenBy(static user => user.Mechanism)
        select new SavedCredential(
            user.Name, user.Mechanism, user.Salt.ToArray(), user.StoredKey.ToArray(), user.ServerKey.ToArray(), user.Iterations);

    private static IEnumerable<SavedAcl> AclsOf(AclsImage acls) =>
        from acl in acls.Entries.Values
        orderby acl.Id
        select new SavedAcl(
            acl.Id, acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Principal, acl.Host, acl.Operation, acl.PermissionType);

    private static IEnumerable<SavedQuota> QuotasOf(ClientQuotasImage quotas) =>
        from quota in quotas.Entities
        orderby quota.Key
        select new SavedQuota([.. quota.Key.Parts.Select(static part => new SavedQuotaEntity(part.Key, part.Value))], quota.Value);
}
