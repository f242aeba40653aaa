using System.Text.Json.Serialization;
using Barnabas.Broker.Backups;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// All that the nodes of a restored cluster start with. The first node puts it into the store, and the others read it from
/// there, so the replicas of a partition get the same bytes. Immutable.
/// </summary>
internal sealed record RestorePlan : BackupDocument
{
    /// <summary>The name of its object in the new cluster's backup.</summary>
    public const string Name = "restore-plan.json";

    /// <summary>The positions in that backup, which stand for those of all brokers.</summary>
    public const string PositionsName = $"{BackupStore.Positions}restored.json";

    /// <summary>The id of the backup that it was made from.</summary>
    public required Guid Source { get; init; }

    public required string OldClusterId { get; init; }

    /// <summary>The time of the point, or else the oldest of the brokers' last complete backups; -1 if that is unknown.</summary>
    public required long BackedUpAtMs { get; init; }

    public long MadeAtMs { get; init; }

    /// <summary>The point as <c>--point</c> names it; null if the backup has none.</summary>
    public string? Point { get; init; }

    /// <summary>Null if the backup has no restore points.</summary>
    public PackSource? Packs { get; init; }

    /// <summary>Whether the packs are in another store than this plan.</summary>
    public bool IsRehearsal { get; init; }

    public required ClusterBackup Cluster { get; init; }

    public required IReadOnlyList<PlannedLog> Logs { get; init; }

    public required RestoreReport Report { get; init; }

    /// <summary>The new cluster's backup.</summary>
    public BackupStore BackupIn(IObjectStore store) =>
        new(store, Cluster.Topics.First(static topic => topic.Name == RemoteMetadataRecords.Topic).Id);
}

/// <summary>A replica's log. It is empty at <paramref name="LocalStart"/>, and then gets the batches.</summary>
internal sealed record PlannedLog(Guid TopicId, int Partition, long Start, long LocalStart, IReadOnlyList<byte[]> Batches)
{
    /// <summary>The remote segment that the log continues; null if it has no remote records.</summary>
    public LastSegment? After { get; init; }

    /// <summary>The records that it gets from packs.</summary>
    public LogCopy? Packed { get; init; }

    /// <summary>The offset after the records of the old cluster.</summary>
    [JsonIgnore]
    public long End => Packed?.End ?? LocalStart;
}

internal sealed record LastSegment(
    Guid Id, long StartOffset, IReadOnlyList<EpochEntry> Epochs, byte[] ProducerSnapshot, byte[] LeaderEpochs);

/// <summary>What the first controller was restored with. It comes from flags that a broker, which may make the plan, lacks.</summary>
internal sealed record RestoredQuorum : BackupDocument
{
    public const string Name = "restore-quorum.json";

    public required IReadOnlyList<int> Voters { get; init; }

    /// <summary>The name in each SCRAM credential.</summary>
    public required IReadOnlyList<string> Users { get; init; }

    /// <summary>The mechanism, name and iterations of each.</summary>
    public required IReadOnlyList<string> Mechanisms { get; init; }

    public override string ToString() =>
        $"the voters [{string.Join(", ", Voters)}] and the SCRAM users [{string.Join(", ", Users)}]";
}

/// <summary>Says which directories a node was restored into.</summary>
internal sealed record RestoredNode : BackupDocument
{
    public const string Folder = "restored-nodes/";

    public required string Token { get; init; }

    public static string NameOf(int nodeId) => $"{Folder}{nodeId}.json";
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false,
    NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(KafkaUuidConverter)])]
[JsonSerializable(typeof(RestorePlan))]
[JsonSerializable(typeof(RestoredNode))]
[JsonSerializable(typeof(RestoredQuorum))]
internal sealed partial class PlanJson : JsonSerializerContext;
