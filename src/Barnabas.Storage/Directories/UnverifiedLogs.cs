using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>
/// <c>unverified-logs-ID</c>: lists the logs of a directory that are in use although the metadata had their partitions in the
/// missing directory with that id. An operator deletes the file to accept those logs. Immutable.
/// </summary>
internal sealed record UnverifiedLogs(string FilePath, Guid Missing)
{
    private const string Prefix = "unverified-logs-";

    /// <exception cref="IOException">The disk failed.</exception>
    public static IEnumerable<UnverifiedLogs> In(IDisk disk, string directory)
    {
        foreach (string name in disk.Files(directory).Order(StringComparer.Ordinal))
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && Guid.TryParseExact(name[Prefix.Length..], "N", out Guid missing))
            {
                yield return new(Path.Combine(directory, name), missing);
            }
        }
    }

    /// <exception cref="IOException">The disk failed or is full.</exception>
    public static void Add(IDisk disk, string directory, Guid missing, IEnumerable<TopicPartition> partitions)
    {
        var list = new UnverifiedLogs(Path.Combine(directory, $"{Prefix}{missing:N}"), missing);
        disk.ReplaceFile(list.FilePath, string.Concat(list.Read(disk).Union(partitions.Select(static id => id.ToString())).Select(static name => $"{name}\n")));
    }

    /// <summary>Returns the names of the partitions' directories.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public HashSet<string> Read(IDisk disk) =>
        disk.FileExists(FilePath) ? [.. disk.ReadText(FilePath).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)] : [];
}
