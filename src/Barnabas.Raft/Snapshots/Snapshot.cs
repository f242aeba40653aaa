using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Snapshots;

/// <summary>A snapshot read from its file. Immutable.</summary>
/// <remarks><c>Timestamp</c> is when the last record in it was appended, in ms.</remarks>
internal sealed record Snapshot(OffsetAndEpoch Id, long Timestamp, VoterSetState Voters, IReadOnlyList<ReadOnlyMemory<byte>> Records)
{
    internal Lineage Lineage { get; init; } = Lineage.None;

    /// <summary>Reads and checks a whole file.</summary>
    /// <exception cref="RaftStorageException">The file is damaged or incomplete.</exception>
    internal static Snapshot Read(IDisk disk, string path, OffsetAndEpoch id)
    {
        var records = new List<ReadOnlyMemory<byte>>();
        (long timestamp, VoterSetState voters, Lineage lineage) = Scan(disk, path, records);
        return new Snapshot(id, timestamp, voters, records) { Lineage = lineage };
    }

    /// <summary>Checks a whole file without decoding its data records.</summary>
    /// <exception cref="RaftStorageException">The file is damaged or incomplete.</exception>
    internal static void Check(IDisk disk, string path) => Scan(disk, path, null);

    /// <summary>Reads only a file's header. Returns null if the header is damaged.</summary>
    internal static SnapshotHeader? ReadHeader(IDisk disk, string path)
    {
        using IDiskFile file = disk.Open(path, create: false);
        byte[] buffer = new byte[RecordBatchHeader.Size];
        return SnapshotHeader.Decode(ReadBatch(file, 0, ref buffer));
    }

    private static (long Timestamp, VoterSetState Voters, Lineage Lineage) Scan(IDisk disk, string path, List<ReadOnlyMemory<byte>>? records)
    {
        using IDiskFile file = disk.Open(path, create: false);
        var decoder = new BatchDecoder(VoterSetState.Static);
        byte[] buffer = new byte[RecordBatchHeader.Size];
        long position = 0;
        try
        {
            while (position < file.Length)
            {
                ReadOnlyMemory<byte> bytes = ReadBatch(file, position, ref buffer);
                RecordBatchFault fault = RecordBatchValidator.Check(bytes.Span, out int size);
                if (fault != RecordBatchFault.None)
                {
                    throw new RaftStorageException($"The snapshot {path} is damaged at byte {position}: {fault}.");
                }

                if ((records is not null || new RecordBatchHeader(bytes.Span).Attributes.IsControl) && decoder.Decode(bytes) is { } batch)
                {
                    records?.AddRange(batch.Records);
                }

                position += size;
            }
        }
        catch (InvalidRecordsException e)
        {
            throw new RaftStorageException($"The snapshot {path} is damaged at byte {position}: {e.Message}", e);
        }

        return decoder is { SnapshotHeader: { } header, SawFooter: true }
            ? (header.LastContainedLogTimestamp, decoder.Voters, LineageField.Read(header))
            : throw new RaftStorageException($"The snapshot {path} is incomplete: its header or footer is missing.");
    }

    /// <summary>Returns the batch at a position, or only its beginning if its length cannot be right.</summary>
    internal static ReadOnlyMemory<byte> ReadBatch(IDiskFile file, long position, ref byte[] buffer)
    {
        int read = file.Read(buffer.AsSpan(0, RecordBatchHeader.Size), position);
        int size = read == RecordBatchHeader.Size ? new RecordBatchHeader(buffer).SizeInBytes : 0;
        if (size > read && size <= Math.Min(file.Length - position, Array.MaxLength))
        {
            buffer = buffer.Length >= size ? buffer : new byte[size];
            read = file.Read(buffer.AsSpan(0, size), position);
        }

        return buffer.AsMemory(0, read);
    }
}
