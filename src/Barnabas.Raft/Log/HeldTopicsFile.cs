using Barnabas.Protocol.Wire;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Log;

/// <summary>Lists, in a copy of the metadata log, the topics of which that copy keeps more than its replacement. Stateless.</summary>
internal static class HeldTopicsFile
{
    public const string FileName = "held-topics";

    public static void Write(IDisk disk, string copy, IEnumerable<Guid> topicIds) =>
        disk.ReplaceFile(Path.Combine(copy, FileName), string.Concat(topicIds.Select(static id => $"{KafkaUuid.ToText(id)}\n")));

    /// <summary>Returns the topics of all copies in a log directory.</summary>
    /// <exception cref="RaftStorageException">A file is damaged.</exception>
    public static IEnumerable<Guid> ReadAll(IDisk disk, string logDirectory) =>
        from name in disk.Directories(logDirectory)
        where PartitionDirectoryName.TryParse(name, PartitionDirectoryName.Stray, out var id) && id.Topic == DirectoryNames.MetadataTopic
        let path = Path.Combine(logDirectory, name, FileName)
        where disk.FileExists(path)
        from line in disk.ReadText(path).Split(['\r', '\n', '\uFEFF'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        select Parse(line, path);

    private static Guid Parse(string line, string path) => KafkaUuid.TryParse(line, out Guid id)
        ? id
        : throw new RaftStorageException(
            $"{path} must have one topic id on each line. Correct the file, or delete it to resume the retention of those topics.");
}
