using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Dumping;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.MetadataShell;

/// <summary>Replays a snapshot, or the first segment of the metadata log, into an image. Used once.</summary>
internal sealed class MetadataFile(string path, TextWriter warnings)
{
    private const int MaxDecompressedBytes = int.MaxValue / 2;

    private readonly MetadataReplay _replay = new();
    private readonly List<VersionedRecord> _pending = [];
    private MetadataProvenance _last;

    /// <summary>Whether a snapshot's header has been read, and its footer has not.</summary>
    private bool _isInSnapshot;

    /// <exception cref="ToolException">The file cannot be read, is damaged, or holds no metadata.</exception>
    public MetadataImage Load(CancellationToken cancellation)
    {
        try
        {
            using var file = new SegmentFile(path);
            while (file.MoveNext(file.Length))
            {
                cancellation.ThrowIfCancellationRequested();
                Read(file);
            }

            Replay();
            if (_replay.Image.IsEmpty)
            {
                throw new ToolException($"{path} holds no metadata. Name a .checkpoint file, or the first .log file, in __cluster_metadata-0.");
            }

            if (file.Next < file.Length || _isInSnapshot || _replay.InTransaction)
            {
                warnings.WriteLine($"WARN {path} is incomplete, so only the metadata up to offset {_replay.Image.Provenance.LastOffset} is shown.");
            }

            return _replay.Image;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{path} cannot be read: {e.Message}", e);
        }
        catch (Exception e) when (e is MetadataRecordException or InvalidRecordsException or DecompressionLimitException)
        {
            throw new ToolException(
                $"{path} cannot be loaded as a snapshot or first segment of the metadata log: {e.Message} "
                + "kafka-dump-log.sh --cluster-metadata-decoder shows its records.",
                e);
        }
    }

    private void Read(SegmentFile file)
    {
        if (file.IsLegacy || !RecordBatchValidator.HasValidCrc(file.Batch.Span))
        {
            throw new MetadataRecordException($"The batch at position {file.Position} has a wrong CRC or format.");
        }

        if (file is { Position: 0, BaseOffset: > 0 })
        {
            warnings.WriteLine($"WARN {path} starts at offset {file.BaseOffset}, so the metadata before it is missing. Open a .checkpoint file instead.");
        }

        using var records = BatchRecords.Open(file.Batch, MaxDecompressedBytes);
        bool isControl = records.Header.Attributes.IsControl;
        if (!isControl)
        {
            _last = new(records.Header.LastOffset, records.Header.PartitionLeaderEpoch, records.Header.MaxTimestamp);
        }

        foreach (var record in records)
        {
            if (!isControl)
            {
                // Decoded records keep slices of their bytes, and the file reuses its buffer.
                _pending.Add(MetadataRecordCodec.Decode((record.Value ?? default).ToArray()));
            }
            else if (ControlRecords.TypeOf(record) is (ControlRecordType.SnapshotHeader or ControlRecordType.SnapshotFooter) and var type)
            {
                _isInSnapshot = type == ControlRecordType.SnapshotHeader;
            }
        }

        // A snapshot is consistent only as a whole: the partitions of a topic may come in any order.
        if (!_isInSnapshot)
        {
            Replay();
        }
    }

    private void Replay()
    {
        if (_pending.Count == 0)
        {
            return;
        }

        try
        {
            _ = _replay.Replay(_pending, _last.LastOffset - _pending.Count + 1, _last.LastEpoch, _last.LastTimestamp);
        }
        catch (Exception e) when (e is ArgumentException or IndexOutOfRangeException)
        {
            // The replay expects records that a controller has checked, and a file from elsewhere may have a negative partition or a repeated feature.
            throw new MetadataRecordException($"A record at or before offset {_last.LastOffset} has an impossible value.", e);
        }

        _pending.Clear();
    }
}
