using Barnabas.Protocol.RaftRecords;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Snapshots;

/// <summary>
/// Writes one snapshot file: a header, batches of records and a footer. The file has a partial name until <see cref="Freeze"/> has synced and renamed
/// it, and is deleted if the writer is disposed before that. Owned by one thread.
/// </summary>
internal sealed class SnapshotWriter : IDisposable
{
    private const int MaxBatchBytes = 8 * 1024 * 1024;

    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly string _partial;
    private readonly string _final;
    private readonly OffsetAndEpoch _id;
    private readonly long _now;
    private readonly IDiskFile _file;
    private readonly RecordBatchBuilder _builder = new();
    private long _position;
    private long _nextOffset;
    private bool _frozen;

    /// <param name="disk">The disk to write to.</param>
    /// <param name="directory">The metadata log's directory, or the log directory for a bootstrap checkpoint.</param>
    /// <param name="name">The name of the finished file.</param>
    /// <param name="id">The position in the log that the snapshot represents.</param>
    /// <param name="lastTimestamp">When the last record in it was appended, in ms.</param>
    /// <param name="voters">The voter set at that position.</param>
    /// <param name="now">The current time in ms.</param>
    /// <param name="lineage">The epochs up to that position, if they are known.</param>
    public SnapshotWriter(
        IDisk disk, string directory, string name, OffsetAndEpoch id, long lastTimestamp, VoterSetState voters, long now,
        Lineage? lineage = null)
    {
        _disk = disk;
        _directory = directory;
        _id = id;
        _now = now;
        _final = Path.Combine(directory, name);
        _partial = _final + ".part";
        _file = disk.Open(_partial, create: true);
        _file.SetLength(0);
        var header = new SnapshotHeaderRecord { LastContainedLogTimestamp = lastTimestamp };
        LineageField.Write(header, lineage ?? Lineage.None);
        Write(ControlBatches.SnapshotHeader(header, voters, id.Epoch, now, out int count));
        _nextOffset = count;
        StartBatch();
    }

    public void Append(ReadOnlyMemory<byte> record)
    {
        if (_builder.Count > 0 && _builder.UncompressedSize + record.Length > MaxBatchBytes)
        {
            EndBatch();
        }

        _builder.Append(_now, default(ReadOnlyMemory<byte>?), record);
    }

    /// <summary>Completes the snapshot and makes it visible. From then on it survives a power failure.</summary>
    public void Freeze()
    {
        EndBatch();
        Write(ControlBatches.SnapshotFooter(_nextOffset, _id.Epoch, _now));
        var syncer = new LogSyncer(_disk, _directory);
        syncer.Sync(_file, _partial);
        _file.Dispose();
        _disk.MoveFile(_partial, _final);
        syncer.SyncDirectory(_directory);
        _frozen = true;
    }

    public void Dispose()
    {
        _builder.Dispose();
        if (!_frozen)
        {
            _file.Dispose();
            _disk.DeleteFile(_partial);
        }
    }

    private void StartBatch() => _builder.Reset(new RecordBatchOptions { BaseOffset = _nextOffset, PartitionLeaderEpoch = _id.Epoch });

    private void EndBatch()
    {
        if (_builder.Count > 0)
        {
            Write(_builder.Build().Span);
            _nextOffset += _builder.Count;
            StartBatch();
        }
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        _file.Write(bytes, _position);
        _position += bytes.Length;
    }
}
