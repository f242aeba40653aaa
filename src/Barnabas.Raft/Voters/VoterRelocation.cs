using Barnabas.Protocol.RaftRecords;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Voters;

/// <summary>
/// Rewrites the voters' addresses in the metadata log and snapshots of a stopped node. A running quorum does this by itself, but voters that have all moved can
/// no longer find each other. Offsets and epochs are preserved, so that the log still matches those of the other nodes. For a single use by one thread.
/// </summary>
/// <param name="disk">The disk of the node.</param>
/// <param name="logDirectory">The directory that contains the metadata log.</param>
/// <param name="addresses">The new address of each voter that has moved.</param>
/// <param name="listener">The controller listener that the addresses belong to.</param>
internal sealed class VoterRelocation(IDisk disk, string logDirectory, IReadOnlyDictionary<int, NodeAddress> addresses, string listener)
{
    /// <summary>The size of a batch up to and including its length field.</summary>
    private const int LengthEnd = 12;

    /// <summary>The voters in the last record that was changed; empty if the log names none.</summary>
    public VoterSet Voters { get; private set; } = VoterSet.Empty;

    /// <summary>Rewrites every file that names voters.</summary>
    /// <returns>The names of the files.</returns>
    /// <exception cref="IOException">The disk failed. Each file is either unchanged or completely rewritten.</exception>
    public IReadOnlyList<string> Rewrite()
    {
        string directory = MetadataLog.PathIn(logDirectory);
        var changed = new List<string>();
        string[] files = disk.DirectoryExists(directory) ? disk.Files(directory) : [];
        // The log comes after the snapshots, because it has the latest voters.
        foreach (string name in files.Where(static name => name.EndsWith(".checkpoint", StringComparison.Ordinal)).Concat(files.Where(static name => name.EndsWith(".log", StringComparison.Ordinal))))
        {
            if (RewriteFile(Path.Combine(directory, name)))
            {
                changed.Add(name);
            }
        }

        if (changed.Count > 0)
        {
            new LogSyncer(disk, directory).SyncDirectory(directory);
        }

        return changed;
    }

    private bool RewriteFile(string path)
    {
        string copy = path + ".moved";
        bool isChanged = false;
        using (IDiskFile from = disk.Open(path, create: false))
        using (IDiskFile to = disk.Open(copy, create: true))
        {
            to.SetLength(0);
            long written = 0;
            for (long position = 0; position < from.Length;)
            {
                ReadOnlyMemory<byte> batch = ReadBatch(from, position);
                position += batch.Length;
                if (RecordBatchValidator.Check(batch.Span, out _) == RecordBatchFault.None && VoterRecords.In(batch)?.Voters is not null)
                {
                    batch = Move(batch);
                    isChanged = true;
                }

                to.Write(batch.Span, written);
                written += batch.Length;
            }

            LogSyncer.Beside(disk, path).Sync(to, path);
        }

        if (!isChanged)
        {
            disk.DeleteFile(copy);
            return false;
        }

        // Positions in the file have changed. A missing index is rebuilt from the log.
        disk.DeleteFile(Path.ChangeExtension(path, ".index"));
        disk.DeleteFile(Path.ChangeExtension(path, ".timeindex"));
        disk.MoveFile(copy, path);
        return true;
    }

    /// <summary>Returns the batch at a position, or everything from there on if no whole batch is left.</summary>
    private static ReadOnlyMemory<byte> ReadBatch(IDiskFile file, long position)
    {
        byte[] start = new byte[LengthEnd];
        long rest = file.Length - position;
        int length = file.Read(start, position) == LengthEnd ? System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(start.AsSpan(LengthEnd - sizeof(int))) : -1;
        byte[] batch = new byte[length > 0 && length <= rest - LengthEnd ? LengthEnd + length : rest];
        return batch.AsMemory(0, file.Read(batch, position));
    }

    private byte[] Move(ReadOnlyMemory<byte> bytes)
    {
        using BatchRecords batch = BatchRecords.Open(bytes, bytes.Length);
        using var builder = new RecordBatchBuilder(RecordBatchOptions.Of(batch.Header));
        foreach (Record record in batch)
        {
            ReadOnlyMemory<byte> value = record.ValueSpan.ToArray();
            if (ControlRecords.TypeOf(record) == ControlRecordType.KRaftVoters)
            {
                Voters = new VoterSet(VoterRecords.Read(VotersRecord.Decode(value, 0)).Voters.Select(Move));
                using var writer = new MessageWriter();
                VoterRecords.Write(Voters).Encode(writer, 0);
                value = writer.WrittenSpan.ToArray();
            }

            builder.Append(record.Timestamp, record.KeySpan.ToArray(), value);
        }

        return builder.ToArray();
    }

    private Voter Move(Voter voter) => !addresses.TryGetValue(voter.Id, out NodeAddress? address) ? voter : voter with
    {
        Endpoints = [.. voter.Endpoints.Select(endpoint => endpoint.Listener == listener ? endpoint with { Address = address } : endpoint)],
    };
}
