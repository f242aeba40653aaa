using System.Globalization;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Quorum;

/// <summary>Reads the records of a metadata log without opening the log, so its node may be running. Changes no file. Stateless.</summary>
internal static class StoredRecords
{
    /// <summary>The records of the newest snapshot, and all later ones up to the first incomplete batch, committed or not.</summary>
    /// <exception cref="RaftStorageException">The snapshot is damaged.</exception>
    /// <exception cref="InvalidRecordsException">A batch is malformed.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Read(IDisk disk, string logDirectory)
    {
        string directory = MetadataLog.PathIn(logDirectory);
        string[] names = disk.DirectoryExists(directory) ? disk.Files(directory) : [];
        IEnumerable<ReadOnlyMemory<byte>> earlier = [];
        OffsetAndEpoch end = default;
        if (names.LastOrDefault(static name => SnapshotFileName.TryParse(name, out _)) is { } newest && SnapshotFileName.TryParse(newest, out end))
        {
            earlier = Snapshot.Read(disk, Path.Combine(directory, newest), end).Records;
        }

        string[] segments = Array.FindAll(names, static name => name.EndsWith(".log", StringComparison.Ordinal));
        int first = Array.FindLastIndex(
            segments, name => long.TryParse(Path.GetFileNameWithoutExtension(name), CultureInfo.InvariantCulture, out long start) && start <= end.Offset);
        return earlier.Concat(OfSegments(disk, segments.Skip(first).Select(name => Path.Combine(directory, name)), end.Offset));
    }

    private static IEnumerable<ReadOnlyMemory<byte>> OfSegments(IDisk disk, IEnumerable<string> paths, long fromOffset)
    {
        var decoder = new BatchDecoder(VoterSetState.Static);
        byte[] buffer = new byte[RecordBatchHeader.Size];
        foreach (string path in paths)
        {
            using IDiskFile file = disk.Open(path, create: false);
            for (long position = 0; position < file.Length;)
            {
                ReadOnlyMemory<byte> bytes = Snapshot.ReadBatch(file, position, ref buffer);
                if (RecordBatchValidator.Check(bytes.Span, out int size) != RecordBatchFault.None)
                {
                    yield break;
                }

                position += size;
                if (IsDataFrom(bytes.Span, fromOffset) && decoder.Decode(bytes) is { } batch)
                {
                    foreach (ReadOnlyMemory<byte> record in batch.Records)
                    {
                        yield return record;
                    }
                }
            }
        }
    }

    private static bool IsDataFrom(ReadOnlySpan<byte> batch, long offset)
    {
        var header = new RecordBatchHeader(batch);
        return !header.Attributes.IsControl && header.LastOffset >= offset;
    }
}
