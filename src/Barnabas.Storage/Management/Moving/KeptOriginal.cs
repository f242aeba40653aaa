using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management.Moving;

/// <summary>The old log of a move whose new disk is lost. It stays until a log of the partition is seen to have its records. Immutable.</summary>
internal sealed record KeptOriginal(string DirectoryPath, TopicPartition Partition, Guid TopicId, LastRecord? Last)
{
    /// <exception cref="IOException">The disk failed.</exception>
    public static KeptOriginal Read(IDisk disk, string path, TopicPartition partition) =>
        new(path, partition, TopicIdIn(disk, path), LastRecord.In(disk, path));

    /// <summary>Whether a log has these records. A log of another topic proves nothing, because that topic may be the earlier one.</summary>
    public bool IsSupersededBy(PartitionLog log) => !DirectoryNames.IsAnotherTopic(TopicId, log.TopicId) && Last?.IsIn(log) != false;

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
