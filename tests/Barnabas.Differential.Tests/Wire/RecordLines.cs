using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Differential.Tests.Wire;

/// <summary>Describes record batches and old message sets as "path = value" lines, without the ids and times that a broker chooses.</summary>
internal sealed class RecordLines
{
    private readonly List<KeyValuePair<string, string>> _lines = [];

    public static List<KeyValuePair<string, string>> Of(string path, RecordData records)
    {
        var described = new RecordLines();
        described.WalkRecords(path, records);
        return described._lines;
    }

    private void WalkRecords(string path, RecordData records)
    {
        if (records.IsNull)
        {
            Line($"{path}.Length", "null");
            return;
        }

        var rest = records.Memory;
        if (OldMessage.IsAt(rest.Span))
        {
            WalkMessages(path, OldMessage.In(rest.Span));
            return;
        }

        if (rest.Length < RecordBatchHeader.Size || new RecordBatchHeader(rest.Span).Attributes.Codec == CompressionCodec.None)
        {
            Line($"{path}.Length", $"{records.Length}");
        }

        for (int i = 0; rest.Length >= RecordBatchHeader.Size; i++)
        {
            var batch = new RecordBatchHeader(rest.Span);
            if (batch.Magic != RecordBatchHeader.CurrentMagic)
            {
                Line($"{path}[{i}]", Convert.ToHexString(rest.Span));
                return;
            }

            string at = $"{path}[{i}]";
            Line($"{at}.Offsets", $"{batch.BaseOffset}..{batch.LastOffset}, {batch.RecordCount} records, epoch {batch.PartitionLeaderEpoch}");
            Line($"{at}.Attributes", $"{batch.Attributes}");
            Line($"{at}.Timestamps", batch.Attributes.IsLogAppendTime ? "the broker's" : $"{Time(batch.BaseTimestamp)}..{Time(batch.MaxTimestamp)}");
            Line($"{at}.ProducerId", batch.HasProducerId ? "id" : "none");
            Line($"{at}.Sequence", $"{batch.ProducerEpoch}/{batch.BaseSequence}");
            int size = Math.Min(batch.SizeInBytes, rest.Length);
            Line($"{at}.Records", batch.Attributes.Codec == CompressionCodec.None ? Convert.ToHexString(rest.Span[RecordBatchHeader.Size..size]) : Decompressed(rest[..size]));
            rest = rest[size..];
        }
    }

    /// <summary>All that a message says; where it is compressed, what is inside.</summary>
    private void WalkMessages(string path, List<OldMessage> messages)
    {
        Line($"{path}.Messages", $"{messages.Count}");
        for (int i = 0; i < messages.Count; i++)
        {
            var message = messages[i];
            string time = message.HasLogAppendTime ? "the broker's" : $"{message.Timestamp}";
            Line($"{path}[{i}]", $"{message.Offset}, format {message.Magic}, attributes {message.Attributes}, at {time}, {Hex(message.Key)}");
            if (message.Codec == CompressionCodec.None)
            {
                Line($"{path}[{i}].Value", Hex(message.Value));
            }
            else
            {
                WalkMessages($"{path}[{i}]", message.Unfold());
            }
        }
    }

    /// <summary>Two right compressors need not give the same bytes.</summary>
    private static string Decompressed(ReadOnlyMemory<byte> batch)
    {
        const int MostBytes = 1 << 20;
        bool isTheirs = new RecordBatchHeader(batch.Span).Attributes.IsLogAppendTime;
        var text = new StringBuilder();
        try
        {
            using var records = BatchRecords.Open(batch, MostBytes);
            foreach (var record in records)
            {
                text.Append($"{record.Offset} {(isTheirs ? "the broker's" : record.Timestamp)} {Hex(record.Key)}={Hex(record.Value)}, {record.Headers.Count} headers; ");
            }
        }
        catch (InvalidRecordsException e)
        {
            return e.ErrorCode.ToString();
        }

        return text.ToString().TrimEnd();
    }

    private static string Time(long timestamp) => timestamp == Batches.Tomorrow ? "tomorrow" : $"{timestamp}";

    private static string Hex(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? Convert.ToHexString(present.Span) : "null";

    private void Line(string path, string value) => _lines.Add(new(path, value));
}
