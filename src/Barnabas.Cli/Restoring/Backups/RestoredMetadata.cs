using System.Collections.Immutable;
using Barnabas.Broker.Backups;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Makes the metadata of a cluster whose brokers have all stopped cleanly. Pure.</summary>
internal static class RestoredMetadata
{
    /// <summary>In each broker's registration and its clean-shutdown marker. No broker is eligible without that marker.</summary>
    public const long BrokerEpoch = 1;

    /// <summary>The offset of a registration is the broker's next epoch, so the log goes on above <see cref="BrokerEpoch"/>.</summary>
    public static OffsetAndEpoch SnapshotId => new(BrokerEpoch + 1, 1);

    /// <summary>metadata.version comes first, because readers need it for the rest.</summary>
    public static IEnumerable<VersionedRecord> Features(ClusterBackup cluster) =>
        from feature in cluster.Features.OrderBy(static feature => feature.Key, StringComparer.Ordinal)
        orderby feature.Key != FeatureName.MetadataVersion
        select new VersionedRecord(new FeatureLevelRecord { Name = feature.Key, FeatureLevel = feature.Value }, 0);

    public static MetadataVersion VersionOf(ClusterBackup cluster) =>
        MetadataVersion.FromLevel(cluster.Features[FeatureName.MetadataVersion]);

    public static IEnumerable<VersionedRecord> Of(ClusterBackup cluster)
    {
        MetadataVersion version = VersionOf(cluster);
        bool hasElr = cluster.Features.GetValueOrDefault(FeatureName.EligibleLeaderReplicasVersion) > 0;
        List<VersionedRecord> records = [.. Features(cluster)];
        var hosts = cluster.Topics.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.Replicas);
        foreach (int id in hosts.Distinct().Order())
        {
            var broker = new RegisterBrokerRecord { BrokerId = id, BrokerEpoch = BrokerEpoch, Fenced = true };
            records.Add(new VersionedRecord(broker, version.RegisterBrokerRecordVersion));
        }

        foreach (SavedTopic topic in cluster.Topics)
        {
            records.Add(new VersionedRecord(TopicImage.RecordOf(topic.Name, topic.Id, topic.Origin), 0));
            records.AddRange(topic.Partitions.Select((partition, index) =>
                new VersionedRecord(Stopped(partition, hasElr).ToRecord(topic.Id, index, version), version.PartitionRecordVersion)));
            records.AddRange(Settings(ConfigResourceType.Topic, topic.Name, topic.Settings));
        }

        records.AddRange(Settings(ConfigResourceType.Broker, "", cluster.BrokerSettings));
        records.AddRange(cluster.GroupSettings.SelectMany(static group => Settings(ConfigResourceType.Group, group.Name, group.Values)));
        records.AddRange(cluster.ClientMetrics.SelectMany(
            static metrics => Settings(ConfigResourceType.ClientMetrics, metrics.Name, metrics.Values)));
        records.AddRange(cluster.Quotas.SelectMany(Quotas));
        records.AddRange(cluster.Acls.Select(Acl));
        records.AddRange((cluster.Credentials ?? []).Select(Credential));
        var producerIds = new ProducerIdsRecord { BrokerId = -1, BrokerEpoch = -1, NextProducerId = cluster.NextProducerId };
        records.Add(new VersionedRecord(producerIds, 0));
        return records;
    }

    /// <summary>All replicas are equal, so any may lead. Without eligible leader replicas the metadata can say that of only one.</summary>
    private static PartitionRegistration Stopped(SavedPartition partition, bool hasElr)
    {
        ImmutableArray<int> first = [partition.Replicas[0]];
        return new PartitionRegistration
        {
            Replicas = [.. partition.Replicas],
            Directories = [.. partition.Replicas.Select(static _ => KafkaUuid.MigratingDirectory)],
            Isr = hasElr ? [] : first,
            EligibleLeaderReplicas = hasElr ? [.. partition.Replicas.Order()] : [],
            LastKnownElr = hasElr ? first : [],
            Leader = PartitionRegistration.NoLeader,
            LeaderEpoch = partition.LeaderEpoch,
            PartitionEpoch = 0,
        };
    }

    private static IEnumerable<VersionedRecord> Settings(
        ConfigResourceType type, string name, IReadOnlyDictionary<string, string> values) =>
        values.Select(value => new VersionedRecord(
            new ConfigRecord { ResourceType = (sbyte)type, ResourceName = name, Name = value.Key, Value = value.Value }, 0));

    private static IEnumerable<VersionedRecord> Quotas(SavedQuota quota) => quota.Values.Select(value => new VersionedRecord(
        new ClientQuotaRecord
        {
            Entity =
            [
                .. from part in quota.Entity
                   select new ClientQuotaRecord.EntityData { EntityType = part.Type, EntityName = part.Name },
            ],
            Key = value.Key,
            Value = value.Value,
        },
        0));

    private static VersionedRecord Credential(SavedCredential user) => new(
        new UserScramCredentialRecord
        {
            Name = user.Name,
            Mechanism = user.Mechanism,
            Salt = user.Salt,
            StoredKey = user.StoredKey,
            ServerKey = user.ServerKey,
            Iterations = user.Iterations,
        },
        0);

    private static VersionedRecord Acl(SavedAcl acl) => new(
        new AccessControlEntryRecord
        {
            Id = acl.Id,
            ResourceType = acl.ResourceType,
            ResourceName = acl.ResourceName,
            PatternType = acl.PatternType,
            Principal = acl.Principal,
            Host = acl.Host,
            Operation = acl.Operation,
            PermissionType = acl.PermissionType,
        },
        0);
}
