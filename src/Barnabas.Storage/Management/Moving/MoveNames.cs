using Barnabas.Protocol.Wire;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management.Moving;

/// <summary>
/// Names whose id begins with the target directory of a move: <c>topic-partition.DIRECTORY_RANDOM-ending</c>. The original's
/// rename then records the move, on a disk that has no room for a file. The id is as long as any other. Stateless.
/// </summary>
internal static class MoveNames
{
    private const char Separator = '_';
    private const int RandomLength = 9;
    private const int IdLength = KafkaUuid.TextLength + 1 + RandomLength;

    public static string OfCopy(TopicPartition partition, Guid target, Guid random) =>
        $"{partition}.{KafkaUuid.ToText(target)}{Separator}{random.ToString("N")[..RandomLength]}{PartitionDirectoryName.Future}";

    /// <summary>Returns null for any other name.</summary>
    public static (TopicPartition Partition, Guid Target)? Parse(string name, string ending)
    {
        if (!PartitionDirectoryName.TryParse(name, ending, out TopicPartition partition))
        {
            return null;
        }

        ReadOnlySpan<char> id = name.AsSpan((name.LastIndexOf('.') + 1)..^ending.Length);
        return id.Length == IdLength && id[KafkaUuid.TextLength] == Separator && KafkaUuid.TryParse(id[..KafkaUuid.TextLength], out Guid target)
            ? (partition, target)
            : null;
    }
}
