using System.Globalization;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Directories;

/// <summary>
/// The names of partition directories that are not, or not yet, the log of a partition: <c>topic-partition.id-ending</c>, as in Apache Kafka. Stateless.
/// </summary>
internal static class PartitionDirectoryName
{
    /// <summary>The log was deleted, and its files are waiting to be deleted.</summary>
    public const string Deleted = "-delete";

    /// <summary>The log does not belong on this broker. Unless it expires, an operator has to delete it.</summary>
    public const string Stray = "-stray";

    /// <summary>The log is being moved to this log directory, and is not complete yet.</summary>
    public const string Future = "-future";

    private const int MaxLength = 255;

    /// <summary>Returns a name that is short enough forevery file system, truncating the topic name if necessary.</summary>
    public static string Of(TopicPartition partition, Guid id, string ending)
    {
        string suffix = string.Create(CultureInfo.InvariantCulture, $"-{partition.Partition}.{id:N}{ending}");
        return partition.Topic[..Math.Min(partition.Topic.Length, MaxLength - suffix.Length)] + suffix;
    }

    /// <summary>Whether the partition can be parsed from the directory name, because the topic name is not truncated in it.</summary>
    public static bool Fits(TopicPartition partition) => TryParse(Of(partition, Guid.Empty, Future), Future, out TopicPartition parsed) && parsed == partition;

    /// <summary>Reads the partition from the name of a directory with this ending.</summary>
    public static bool TryParse(string name, string ending, out TopicPartition partition)
    {
        partition = default;
        int dot = name.LastIndexOf('.');
        return dot > 0 && name.EndsWith(ending, StringComparison.Ordinal) && TopicPartition.TryParse(name[..dot], out partition);
    }
}
