using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Metadata;

/// <summary>Apache Kafka's controller may write several decisions in one batch, so a metadata transaction can begin anywhere in it.</summary>
public sealed class MergedDecisionsTests
{
    private readonly MetadataFollower _follower = new(
        new() { Bootstrap = [], MaxBytesBetweenSnapshots = 1 }, null!, static work => work(), TimeProvider.System, NullLogger.Instance);

    private (long Offset, long NextProducerId) State => (_follower.Image.Provenance.LastOffset, _follower.Image.ProducerIds.NextProducerId);

    [Theory]
    [InlineData(true, 2000)]
    [InlineData(false, 1000)]
    public void Transaction_that_begins_within_a_batch_keeps_the_records_before_it_and_gets_no_snapshot(bool isCommitted, long nextProducerId)
    {
        Task noSnapshot = _follower.Snapshots;

        Replay(0, Ids(1000), new BeginTransactionRecord(), Ids(2000));
        _follower.SnapshotIfDue();
        Assert.Equal((0, 1000), State);
        Assert.Same(noSnapshot, _follower.Snapshots);

        Replay(3, isCommitted ? new EndTransactionRecord() : new AbortTransactionRecord());
        Assert.Equal((3, nextProducerId), State);
    }

    [Fact]
    public void Batch_may_hold_several_transactions()
    {
        Replay(0, new BeginTransactionRecord(), Ids(1000), new EndTransactionRecord(), new BeginTransactionRecord(), Ids(2000), new AbortTransactionRecord());

        Assert.Equal((5, 1000), State);
    }

    private static ProducerIdsRecord Ids(long next) => new() { BrokerId = 1, NextProducerId = next };

    private void Replay(long baseOffset, params IMetadataRecord[] records) =>
        _follower.Replay([.. records.Select(static record => new VersionedRecord(record, 0))], baseOffset, epoch: 1, timestamp: 0, bytes: 100);
}
