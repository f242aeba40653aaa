using System.Globalization;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;

namespace Barnabas.Tools.Dumping;

/// <summary>Shows the batches and records of a segment or of a metadata snapshot. Owned by one run.</summary>
internal sealed class SegmentDump(Dump dump, DumpOptions options, CancellationToken cancellation)
{
    private const int MaxDecompressedBytes = int.MaxValue / 2;

    private long? _lastOffset;

    public void Run(string path)
    {
        dump.WriteLine(Heading(path));
        using var segment = new SegmentFile(path);
        long end = Math.Min(segment.Length, options.MaxBytes);
        while (segment.MoveNext(end))
        {
            cancellation.ThrowIfCancellationRequested();
            bool isValid = ShowBatch(segment);
            if (options.IsDeep && isValid)
            {
                ShowRecords(path, segment);
            }
        }

        long rest = segment.Length - segment.Next;
        if (rest > 0 && options.MaxBytes == int.MaxValue)
        {
            dump.WriteLine($"Found {rest} invalid bytes at the end of {Path.GetFileName(path)}");
            dump.ReportProblem($"Invalid bytes in {Path.GetFullPath(path)}", $"{rest} bytes from position {segment.Next} on are not a complete batch");
        }
    }

    private static string Heading(string path)
    {
        string name = Path.GetFileName(path);
        if (name == "bootstrap.checkpoint")
        {
            return "KRaft bootstrap snapshot";
        }

        string[] parts = name.Split('.')[0].Split('-');
        return parts.Length == 2 && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long offset) && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int epoch)
            ? $"Snapshot end offset: {offset}, epoch: {epoch}"
            : $"Log starting offset: {SegmentFile.BaseOffsetOf(path)}";
    }

    /// <returns>Whether its CRC is correct.</returns>
    private bool ShowBatch(SegmentFile segment)
    {
        bool isValid = segment.IsLegacy ? LegacyBatch.IsValid(segment.Batch.Span) : RecordBatchValidator.HasValidCrc(segment.Batch.Span);
        dump.Add("batch", segment.IsLegacy ? LegacyBatch.Fields(segment, isValid) : Fields(segment, isValid));
        if (!isValid)
        {
            dump.MarkFaulty();
        }

        return isValid;
    }

    private static DumpField[] Fields(SegmentFile segment, bool isValid)
    {
        var header = new RecordBatchHeader(segment.Batch.Span);
        var attributes = header.Attributes;
        // If this flag is set, the base timestamp holds the delete horizon (KIP-534).
        long? horizon = attributes.HasDeleteHorizon ? header.BaseTimestamp : null;
        return
        [
            new("baseOffset", header.BaseOffset), new("lastOffset", header.LastOffset), new("count", header.RecordCount), new("baseSequence", header.BaseSequence),
            new("lastSequence", header.BaseSequence < 0 ? -1 : header.LastSequence), new("producerId", header.ProducerId), new("producerEpoch", (int)header.ProducerEpoch),
            new("partitionLeaderEpoch", header.PartitionLeaderEpoch), new("isTransactional", attributes.IsTransactional), new("isControl", attributes.IsControl),
            new("deleteHorizonMs", horizon, OptionalText(horizon)), new("position", segment.Position), new(TimestampType(attributes), header.MaxTimestamp),
            new("size", header.SizeInBytes), new("magic", (int)header.Magic), new("compresscodec", CodecName(attributes.Codec)), new("crc", (long)header.Crc), new("isvalid", isValid),
        ];
    }

    public static string OptionalText(long? number) => number is { } value ? string.Create(CultureInfo.InvariantCulture, $"OptionalLong[{value}]") : "OptionalLong.empty";

    public static string CodecName(CompressionCodec codec) => codec.ToString().ToLowerInvariant();

    private static string TimestampType(RecordBatchAttributes attributes) => attributes.IsLogAppendTime ? "LogAppendTime" : "CreateTime";

    private void ShowRecords(string path, SegmentFile segment)
    {
        try
        {
            if (segment.IsLegacy)
            {
                using var messages = new LegacyMessageSet(segment.Batch, MaxDecompressedBytes);
                var checks = LegacyBatch.Checks(segment);
                foreach (var record in messages)
                {
                    ShowRecord(path, record, LegacyBatch.TimestampType(segment.Magic, messages.CurrentIsLogAppendTime), null, checks, isControl: false);
                }

                return;
            }

            using var records = BatchRecords.Open(segment.Batch, MaxDecompressedBytes);
            var attributes = records.Header.Attributes;
            int baseSequence = records.Header.BaseSequence;
            long baseOffset = records.Header.BaseOffset;
            foreach (var record in records)
            {
                int sequence = baseSequence < 0 ? -1 : Sequence.Add(baseSequence, (int)(record.Offset - baseOffset));
                ShowRecord(path, record, TimestampType(attributes), sequence, attributes.IsControl ? ControlRecordTexts.Fields(record) : [], attributes.IsControl);
            }
        }
        catch (Exception e) when (e is InvalidRecordsException or DecompressionLimitException)
        {
            dump.ReportProblem($"Unreadable batches in {Path.GetFullPath(path)}", $"position {segment.Position}: {e.Message}");
        }
    }

    private void ShowRecord(string path, in Record record, string timestampType, int? sequence, IReadOnlyList<DumpField> more, bool isControl)
    {
        if (_lastOffset is { } last && record.Offset != last + 1)
        {
            // Compaction leaves such gaps.
            dump.ReportProblem($"Non-consecutive offsets in {Path.GetFullPath(path)}", $"{last} is followed by {record.Offset}", isError: false);
        }

        _lastOffset = record.Offset;
        List<DumpField> fields = [];
        if (options.HasRecordMetadata)
        {
            fields.Add(new("offset", record.Offset));
            fields.Add(new(timestampType, record.Timestamp));
            fields.Add(new("keySize", record.Key?.Length ?? -1));
            fields.Add(new("valueSize", record.Value?.Length ?? -1));
            if (sequence is { } number)
            {
                fields.Add(new("sequence", number));
                fields.Add(HeaderKeys(record));
            }

            fields.AddRange(more);
        }

        if (!isControl && options.Texts is { } texts)
        {
            var (key, value) = texts.Of(record);
            if (key is not null)
            {
                fields.Add(new DumpField("key", key) { IsData = true });
            }

            if (value is not null)
            {
                fields.Add(new DumpField("payload", value) { IsData = true });
            }
        }

        dump.Add("record", fields, fields.Count == 0 ? "" : "| ");
    }

    private static DumpField HeaderKeys(in Record record)
    {
        List<string> keys = [];
        foreach (var header in record.Headers)
        {
            keys.Add(header.Key);
        }

        return new("headerKeys", keys, $"[{string.Join(',', keys)}]");
    }
}
