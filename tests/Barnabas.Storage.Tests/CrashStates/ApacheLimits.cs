namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>The crash states that we recover, and Apache Kafka does not.</summary>
internal static class ApacheLimits
{
    public static bool StopsApacheKafka(CrashSample sample) => HasTornTopicId(sample.Disk.Files()) || RebuildsAfterTornSegment(sample.Disk.Files());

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
