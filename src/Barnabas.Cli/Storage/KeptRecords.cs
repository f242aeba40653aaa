using Barnabas.Operations.Records;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Management.KeptJournals;
using Barnabas.Storage.Records;

namespace Barnabas.Cli.Storage;

/// <summary>Turns the batches of a kept journal file into the records of an export. Stateless.</summary>
internal static class KeptRecords
{
    /// <summary>Marks the records of a transaction unless the journal has its commit, so that <c>produce</c> refuses them.</summary>
    /// <param name="partition">Has the batches.</param>
    /// <param name="isWanted">Chooses among them.</param>
    /// <exception cref="InvalidRecordsException">A batch cannot be decoded.</exception>
    public static IEnumerable<ExportRecord> Of(KeptPartition partition, Predicate<KeptBatch> isWanted)
    {
        TopicPartition? source = TopicPartition.TryParse(partition.Name, out TopicPartition parsed) ? parsed : null;
        return from pair in partition.Batches.Zip(Doubts(partition.Batches))
               where !pair.First.IsControl && isWanted(pair.First)
               from record in RecordsOf(pair.First)
               select record with { Topic = source?.Topic, Partition = source?.Partition, Transaction = pair.Second };
    }

    /// <summary>Returns for each batch whether its transaction is aborted or undecided, or null. A producer's next marker decides.</summary>
    private static string?[] Doubts(KeptBatch[] batches)
    {
        string?[] doubts = new string?[batches.Length];
        Dictionary<long, string?> next = [];
        for (int i = batches.Length - 1; i >= 0; i--)
        {
            var header = new RecordBatchHeader(batches[i].Bytes);
            if (batches[i].IsControl)
            {
                next[header.ProducerId] = IsCommit(batches[i]) ? null : "aborted";
            }
            else if (!batches[i].Frame.IsLegacy && header.Attributes.IsTransactional)
            {
                doubts[i] = next.GetValueOrDefault(header.ProducerId, "undecided");
            }
        }

        return doubts;
    }

    private static bool IsCommit(KeptBatch marker)
    {
        using BatchRecords records = BatchRecords.Open(marker.Bytes, BatchOpener.MaxBytes);
        RecordIterator first = records.GetEnumerator();
        return first.MoveNext() && ControlRecords.TypeOf(first.Current) == ControlRecordType.Commit;
    }

    private static List<ExportRecord> RecordsOf(KeptBatch batch)
    {
        if (batch.Frame.IsLegacy)
        {
            throw new InvalidRecordsException($"The batch at offset {batch.Frame.BaseOffset} has a format from before Kafka 0.11.");
        }

        List<ExportRecord> exported = [];
        using BatchRecords records = BatchRecords.Open(batch.Bytes, BatchOpener.MaxBytes);
        foreach (Record record in records)
        {
            List<(string Key, ExportPart Value)> headers = [];
            foreach (RecordHeader header in record.Headers)
            {
                headers.Add((header.Key, PartOf(header.Value)));
            }

            var export = new ExportRecord(PartOf(record.Key), PartOf(record.Value), [.. headers]);
            exported.Add(export with { Offset = record.Offset, Timestamp = record.Timestamp });
        }

        return exported;
    }

    private static ExportPart PartOf(ReadOnlyMemory<byte>? bytes) => ExportPart.Of(bytes?.ToArray());
}
