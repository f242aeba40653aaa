using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;

namespace Barnabas.Storage.Management.Moving;

/// <summary>The old log of a move whose new disk is lost. It stays until the partition has its records again. Immutable.</summary>
internal sealed record KeptOriginal(string DirectoryPath, TopicPartition Partition, Guid TopicId, LastRecord? Last)
{
    private string Marker => Path.Combine(DirectoryPath, Salvage.UncleanMarker);

    /// <exception cref="IOException">The disk failed.</exception>
    public static KeptOriginal Read(IDisk disk, string path, TopicPartition partition) =>
        new(path, partition, TopicIdIn(disk, path), LastRecord.In(disk, path));

    public bool IsLackedBy(PartitionLog log) => IsOfTopic(log) && Last?.IsCoveredBy(log) == false;

    /// <summary>Whether the partition was seen to have gone on without these records.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool IsPassedOver(IDisk disk) => disk.FileExists(Marker);

    /// <summary>Records a contradiction while the log still shows it. Retention later deletes the offsets that differ.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void MarkIfPassedOver(IDisk disk, LogDirectory home, PartitionLog log)
    {
        if (disk.DirectoryExists(DirectoryPath) && !IsPassedOver(disk) && IsOfTopic(log) && Last?.IsContradictedBy(log) == true)
        {
            home.Room.WithReserve(() => disk.Open(Marker, create: true).Dispose());
            home.Syncer.SyncDirectory(DirectoryPath);
        }
    }

    private bool IsOfTopic(PartitionLog log) => !DirectoryNames.IsAnotherTopic(TopicId, log.TopicId);

    private static Guid TopicIdIn(IDisk disk, string path)
    {
        try
        {
            return PartitionMetadataFile.Read(disk, path);
        }
        catch (InvalidDataException)
        {
            // A damaged id is no reason to delete records. The empty id matches any topic.
            return Guid.Empty;
        }
    }
}
