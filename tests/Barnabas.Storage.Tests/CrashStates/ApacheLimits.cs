using Barnabas.Storage.Management.Moving;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>The crash states in which Apache Kafka may refuse a directory until we have recovered it.</summary>
internal static class ApacheLimits
{
    public static bool MayStopApacheKafka(CrashSample sample) =>
        IsWithinMove(sample.Disk) || HasTornTopicId(sample.Disk.Files()) || RebuildsAfterTornSegment(sample.Disk.Files());

    private static bool IsWithinMove(DiskState disk) => disk.Inodes.OfType<FolderInode>()
        .SelectMany(static folder => folder.Entries)
        .Any(static entry => entry.Name.StartsWith(MoveGuards.Prefix, StringComparison.Ordinal));

    /// <summary>The topic id of a new log gets its final name before it is synced, and Apache Kafka cannot load a directory in which one is torn.</summary>
    private static bool HasTornTopicId(Dictionary<string, FileInode> files) =>
        files.Any(static file => Path.GetFileName(file.Key) == "partition.metadata" && !file.Value.Bytes.AsSpan().StartsWith("version"u8));

    /// <summary>Apache Kafka fails to start if a segment ends in zeros and a later one lacks its offset index or has zeros in its transaction index.</summary>
    private static bool RebuildsAfterTornSegment(Dictionary<string, FileInode> files) => files.Keys
        .Where(static path => path.EndsWith(".log", StringComparison.Ordinal))
        .Order(StringComparer.Ordinal)
        .SkipWhile(path => !files[path].EndsInZeros)
        .Skip(1)
        .Any(path => !files.ContainsKey(Path.ChangeExtension(path, "index")) || files.GetValueOrDefault(Path.ChangeExtension(path, "txnindex"))?.EndsInZeros == true);
}
