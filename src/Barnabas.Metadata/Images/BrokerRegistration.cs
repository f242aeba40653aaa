using System.Collections.Immutable;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>A broker's registration with the controller (KIP-631). Immutable.</summary>
internal sealed record BrokerRegistration(
    int Id,
    long Epoch,
    Guid IncarnationId,
    ImmutableArray<Endpoint> Endpoints,
    ImmutableSortedDictionary<string, VersionRange> SupportedFeatures,
    string? Rack,
    bool Fenced,
    bool InControlledShutdown,
    bool IsMigratingZkBroker,
    ImmutableArray<Guid> Directories,
    ImmutableArray<Guid>? CordonedDirectories)
{
    /// <summary>Only in ZooKeeper mode and in memory, features with this prefix name the replicas that have lost records.</summary>
    internal const string LossPrefix = "lost:";

    internal const string AllPartitions = "*";

    /// <summary>Only in ZooKeeper mode and in memory, the feature behind <see cref="MayHaveLostRecords"/>.</summary>
    internal const string UncleanStart = "unclean-start";

    /// <summary>A feature that is never finalized. A broker offers level 1 if it has a remote store, and otherwise only 0.</summary>
    internal const string StoreFeature = "barnabas.remote.storage";

    /// <summary>Only in memory: the epoch of the registration that this one has replaced. Null if that was not replayed.</summary>
    internal long? PreviousEpoch { get; init; }

    /// <summary>Null for brokers that do not say: those of Apache Kafka and of earlier releases.</summary>
    internal bool? HasStore => SupportedFeatures.TryGetValue(StoreFeature, out VersionRange range) ? range.Max > 0 : null;

    /// <summary>The directory recorded for a new replica on this broker until the broker reports a different one (KIP-858).</summary>
    public Guid DefaultDirectory
    {
        get
        {
            if (Directories.IsEmpty)
            {
                return KafkaUuid.MigratingDirectory;
            }

            var usable = CordonedDirectories is { IsEmpty: false } cordoned ? Directories.RemoveRange(cordoned) : Directories;

            // An Apache Kafka broker with a failed disk creates a log only if it is unassigned: one that is "migrating" might be on that disk.
            return usable.Length == 1 ? usable[0] : KafkaUuid.UnassignedDirectory;
        }
    }

    /// <summary>Whether new replicas may be placed on this broker: not if all its directories are cordoned (KIP-1066).</summary>
    public bool TakesNewReplicas => Directories.IsEmpty || CordonedDirectories is not { } cordoned || Directories.Any(directory => !cordoned.Contains(directory));

    /// <summary>
    /// Whether a replica in this directory can be served. Until its directory is first reported it counts as online, and so does every directory of a broker
    /// that registered without naming any.
    /// </summary>
    public bool IsOnline(Guid directory) =>
        directory == KafkaUuid.UnassignedDirectory || directory == KafkaUuid.MigratingDirectory
        || (directory != KafkaUuid.LostDirectory && (Directories.IsEmpty || Directories.Contains(directory)));

    /// <summary>Whether a broker in ZooKeeper mode has registered after an unclean stop, which may have been a power failure.</summary>
    internal bool MayHaveLostRecords => SupportedFeatures.ContainsKey(UncleanStart);

    /// <summary>Whether a broker in ZooKeeper mode has registered with the news that this replica lacks records it once had.</summary>
    internal bool HasAdmittedLoss(string topic, int index) =>
        SupportedFeatures.ContainsKey($"{LossPrefix}{topic}-{index}") || SupportedFeatures.ContainsKey(LossPrefix + AllPartitions);

    public Endpoint? Endpoint(string listenerName) => Endpoints.FirstOrDefault(e => e.Name == listenerName);

    public static BrokerRegistration FromRecord(RegisterBrokerRecord record) => new(
        record.BrokerId,
        record.BrokerEpoch,
        record.IncarnationId,
        [.. record.EndPoints.Select(e => new Endpoint(e.Name, e.Host, e.Port, e.SecurityProtocol))],
        record.Features.ToImmutableSortedDictionary(f => f.Name, f => new VersionRange(f.MinSupportedVersion, f.MaxSupportedVersion), StringComparer.Ordinal),
        record.Rack,
        record.Fenced,
        record.InControlledShutdown,
        record.IsMigratingZkBroker,
        [.. record.LogDirs],
        record.CordonedLogDirs is { } cordoned ? [.. cordoned] : null);

    public RegisterBrokerRecord ToRecord(MetadataVersion version) => new()
    {
        BrokerId = Id,
        BrokerEpoch = Epoch,
        IncarnationId = IncarnationId,
        EndPoints = [.. Endpoints.Select(e => new RegisterBrokerRecord.BrokerEndpoint
        {
            Name = e.Name,
            Host = e.Host,
            Port = e.Port,
            SecurityProtocol = e.SecurityProtocol,
        })],
        Features = [.. SupportedFeatures.Select(f => new RegisterBrokerRecord.BrokerFeature
        {
            Name = f.Key,
            MinSupportedVersion = f.Value.Min,
            MaxSupportedVersion = f.Value.Max,
        })],
        Rack = Rack,
        Fenced = Fenced,
        InControlledShutdown = version.SupportsInControlledShutdown && InControlledShutdown,
        IsMigratingZkBroker = version.RegisterBrokerRecordVersion >= 2 && IsMigratingZkBroker,
        LogDirs = version.SupportsDirectoryAssignment ? [.. Directories] : [],
        CordonedLogDirs = version.SupportsCordonedDirectories && CordonedDirectories is { } cordoned ? [.. cordoned] : null,
    };
}
