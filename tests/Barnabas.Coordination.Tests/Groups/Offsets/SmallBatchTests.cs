using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Groups.Offsets;

/// <summary>Tombstones are split at the partition's <c>max.message.bytes</c>.</summary>
public sealed class SmallBatchTests
{
    private const int Partitions = 40;
    private const long RetentionMs = 1000;

    /// <summary>Three bytes for each character, so that counting characters is not enough.</summary>
    private static readonly string[] Groups = [.. Enumerable.Range(0, 30).Select(number => new string('€', 60) + number)];

    private readonly OffsetBench _bench = new(new FakeGroupConfiguration { Broker = new() { OffsetsRetentionMs = RetentionMs, OffsetsRetentionCheckIntervalMs = RetentionMs } });

    public SmallBatchTests()
    {
        _bench.ChangeTopics(topics => topics.With("t", Partitions));
        foreach (string group in Groups)
        {
            _bench.Commit(group, "t", [.. Enumerable.Range(0, Partitions).Select(partition => (partition, 100L))]);
        }

        _bench.MaxBatchBytes = 2000;
    }

    [Fact]
    public void Offsets_of_a_deleted_topic_and_then_their_groups_are_removed()
    {
        _bench.ChangeTopics(topics => topics.Without("t"));
        _bench.Advance(0);
        Assert.Equal(0, _bench.Shard.Offsets.Count);

        _bench.Advance(RetentionMs);
        Assert.Empty(_bench.Shard.Groups.All);
    }

    [Fact]
    public void Expired_offsets_are_removed()
    {
        _bench.Advance(RetentionMs);

        Assert.Equal(0, _bench.Shard.Offsets.Count);
        Assert.Empty(_bench.Shard.Groups.All);
    }

    [Fact]
    public void Groups_are_deleted()
    {
        Assert.All(_bench.DeleteErrors(Groups), error => Assert.Equal(ErrorCode.None, error));
        Assert.Empty(_bench.Shard.Groups.All);
    }

    [Fact]
    public void Offsets_are_deleted_on_request()
    {
        var response = _bench.Delete(Groups[0], "t", [.. Enumerable.Range(0, Partitions)]);

        Assert.Equal(Enumerable.Repeat(ErrorCode.None, Partitions), response.Topics.Single().Partitions.Select(partition => partition.ErrorCode));
        Assert.Empty(_bench.FetchAll(Groups[0]));
    }

    [Fact]
    public void A_request_reports_a_batch_that_could_not_be_appended()
    {
        _bench.FailNextAppend(ErrorCode.CoordinatorNotAvailable);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, _bench.Delete(Groups[0], "t", [.. Enumerable.Range(0, Partitions)]).ErrorCode);
    }
}
