using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>A copy of a record. Transaction is "aborted", "undecided" at or after the last stable offset, or null.</summary>
internal sealed record FoundRecord(int Partition, long Offset, long Timestamp, byte[]? Key, byte[]? Value, List<FoundRecord.Header> Headers, string? Transaction)
{
    private const int HeaderOverhead = 64, MostHeaders = 10_000;

    /// <summary>Roughly the bytes that the copy occupies.</summary>
    internal long Weight => (Key?.Length ?? 0) + (Value?.Length ?? 0) + Headers.Sum(static header => (long)HeaderOverhead + header.Key.Length + (header.Value?.Length ?? 0));

    public static FoundRecord Of(int partition, in Record record, string? transaction)
    {
        // An empty header takes two bytes in a batch, and far more here.
        if (record.Headers.Count > MostHeaders)
        {
            throw new InvalidRecordsException($"The record at offset {record.Offset} has more than {MostHeaders} headers. Read on from the next offset.");
        }

        List<Header> headers = [];
        foreach (var header in record.Headers)
        {
            headers.Add(new(header.Key, header.Value?.ToArray()));
        }

        return new(partition, record.Offset, record.Timestamp, record.Key?.ToArray(), record.Value?.ToArray(), headers, transaction);
    }

    internal sealed record Header(string Key, byte[]? Value);
}
