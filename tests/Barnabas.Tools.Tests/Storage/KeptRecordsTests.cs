using Barnabas.Cli.Storage;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Management.KeptJournals;
using Barnabas.Storage.Segments;

namespace Barnabas.Tools.Tests.Storage;

public sealed class KeptRecordsTests
{
    [Fact]
    public void Records_of_a_transaction_are_marked_unless_the_journal_has_its_commit()
    {
        byte[][] batches = [Data(1), Data(2), Data(-1), Marker(1, ControlRecordType.Commit), Marker(2, ControlRecordType.Abort), Data(1)];
        var partition = new KeptPartition("orders-3", Array.ConvertAll(batches, Kept), []);

        var records = KeptRecords.Of(partition, static _ => true).ToArray();

        Assert.Equal([null, "aborted", null, "undecided"], records.Select(static record => record.Transaction));
        Assert.All(records, static record => Assert.Equal(("orders", 3), (record.Topic, record.Partition)));
    }

    private static KeptBatch Kept(byte[] bytes)
    {
        Assert.True(BatchFrame.TryParse(bytes, out BatchFrame frame));
        return new KeptBatch(frame, Position: 0, bytes);
    }

    private static byte[] Data(long producerId)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions
        {
            ProducerId = producerId,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = producerId >= 0,
        });
        builder.Append(1, null, "value"u8.ToArray());
        return builder.ToArray();
    }

    private static byte[] Marker(long producerId, ControlRecordType type) =>
        ControlRecords.EndTransactionBatch(new EndTransactionMarker(type, 0), producerId, 0, 1);
}
