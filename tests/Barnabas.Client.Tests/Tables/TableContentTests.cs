using Barnabas.Client.Tables.Content;
using Row = Barnabas.Client.Tables.Content.Row<int, int>;

namespace Barnabas.Client.Tests.Tables;

public sealed class TableContentTests
{
    private const int Partitions = 3;

    private readonly TableContent<int, int> _content = new();

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Content_and_watcher_follow_from_the_log_in_whichever_order_the_partitions_are_read(int seed)
    {
        var random = new Random(seed);
        Row[] log =
        [
            .. Enumerable.Range(0, 600).Select(
                offset => RowOf(random.Next(100), random.Next(Partitions), offset, random.Next(20), isTombstone: random.Next(3) == 0)),
        ];
        var queue = new ChangeQueue<int, int>();
        Dictionary<int, int> watched = [];
        _content.OnChange = queue.Add;
        List<Queue<Row>> unread = [.. log.GroupBy(static row => row.Partition).Select(static rows => new Queue<Row>(rows))];
        while (unread.Count > 0)
        {
            _content.Apply(unread[random.Next(unread.Count)].Dequeue(), nowMs: 0);
            unread.RemoveAll(static rows => rows.Count == 0);
        }

        await AssertFollowsFromAsync(log);
        _content.ConfirmHiddenValues();
        Assert.Equal(ConflictsOf(log), _content.Conflicts.Select(static versions => versions[0].Key).Order());
        _content.ForgetTombstones(beforeMs: 1);
        Assert.Equal(Latest(log), _content.Rows.ToDictionary(static row => row.Key, static row => row.Value));
        Assert.Equal(ConflictsOf(log), _content.Conflicts.Select(static versions => versions[0].Key).Order());
        Assert.Equal(0, _content.TombstoneBytes);

        _content.Trim([600, 600, 600], nowMs: 1);
        await AssertFollowsFromAsync([]);
        Assert.Equal((0, 0, 0), (_content.Bytes, _content.SplitKeys, _content.ConflictCount));

        async Task AssertFollowsFromAsync(Row[] rows)
        {
            foreach (var change in (await queue.TakeAsync(TestContext.Current.CancellationToken))!)
            {
                Assert.True(watched.Remove(change.Key) || change.HasValue);
                if (change.HasValue)
                {
                    watched.Add(change.Key, change.Value);
                }
            }

            Assert.Equal(Latest(rows), _content.Rows.ToDictionary(static row => row.Key, static row => row.Value));
            Assert.Equal(Latest(rows), watched);
            Assert.Equal(watched.Count, _content.Count);
        }
    }

    [Fact]
    public void A_key_is_no_conflict_between_its_tombstones()
    {
        _content.Apply(RowOf(key: 1, partition: 0, offset: 0, timestamp: 1), nowMs: 0);
        _content.Apply(RowOf(key: 1, partition: 1, offset: 0, timestamp: 2, isTombstone: true), nowMs: 0);
        Assert.Equal(0, _content.ConflictCount);

        _content.Apply(RowOf(key: 1, partition: 0, offset: 1, timestamp: 2, isTombstone: true), nowMs: 0);
        _content.ConfirmHiddenValues();
        Assert.Equal(0, _content.ConflictCount);
    }

    [Fact]
    public void A_tombstone_that_hides_a_value_in_another_partition_stays_until_its_record_is_deleted()
    {
        _content.Apply(RowOf(key: 1, partition: 1, offset: 0, timestamp: 2, isTombstone: true), nowMs: 0);
        _content.Apply(RowOf(key: 1, partition: 0, offset: 0, timestamp: 1), nowMs: 0);
        _content.ForgetTombstones(long.MaxValue);
        Assert.Null(_content.Find(1));

        _content.Trim([0, 1], nowMs: 0);
        Assert.Equal((0, 1), (_content.Find(1)!.Partition, _content.ConflictCount));

        _content.Apply(RowOf(key: 1, partition: 0, offset: 1, timestamp: 3), nowMs: 0);
        Assert.Equal(0, _content.ConflictCount);
    }

    [Fact]
    public void A_new_copy_reports_another_record_also_if_its_value_claims_to_be_equal()
    {
        var old = new TableContent<int, int>();
        Row kept = RowOf(key: 1, partition: 0, offset: 0, timestamp: 1);
        old.Apply(kept, nowMs: 0);
        old.Apply(RowOf(key: 2, partition: 0, offset: 1, timestamp: 1), nowMs: 0);
        _content.Apply(kept, nowMs: 0);
        _content.Apply(RowOf(key: 2, partition: 0, offset: 1, timestamp: 2), nowMs: 0);
        List<int> changed = [];
        _content.OnChange = (key, _, _) => changed.Add(key);

        _content.ReportChangesSince(old);

        Assert.Equal([2], changed);
    }

    [Fact]
    public async Task Readers_find_the_keys_that_stay_while_others_come_and_go()
    {
        const int Staying = 10;
        for (int key = 0; key < Staying; key++)
        {
            _content.Apply(RowOf(key, 0, 0, 0), nowMs: 0);
        }

        Task writer = Task.Run(() =>
        {
            for (int key = Staying; key < 100_000; key++)
            {
                _content.Apply(RowOf(key % Staying, 0, key, 0), nowMs: 0);
                _content.Apply(RowOf(key, 0, key, 0), nowMs: 0);
                _content.Apply(RowOf(key, 0, key, 0, isTombstone: key % 1000 != 0), nowMs: 0);
                _content.ForgetTombstones(beforeMs: 1);
            }
        });
        do
        {
            Assert.DoesNotContain(Enumerable.Range(0, Staying), key => _content.Find(key) is null);
            Assert.Equal(Staying, _content.Rows.Count(static row => row.Key < Staying));
        }
        while (!writer.IsCompleted);

        await writer;
        Assert.Equal(Staying + 99, _content.Count);
    }

    private static Dictionary<int, int> Latest(Row[] log) => log
        .GroupBy(static row => (row.Key, row.Partition), static (_, rows) => rows.Last())
        .GroupBy(static row => row.Key, static (_, rows) => rows.OrderBy(static row => row.Timestamp).ThenBy(static row => row.Partition).Last())
        .Where(static row => !row.IsTombstone)
        .ToDictionary(static row => row.Key, static row => row.Value);

    /// <summary>A tombstone wins over a partition's last value, or a value wins although another partition has had a later record.</summary>
    private static IEnumerable<int> ConflictsOf(Row[] log) =>
        from rows in log.GroupBy(static row => row.Key)
        let lasts = rows.GroupBy(static row => row.Partition, static (_, partition) => partition.Last())
        let winner = lasts.MaxBy(static row => (row.Timestamp, row.Partition))
        where winner.IsTombstone
            ? lasts.Any(static row => !row.IsTombstone)
            : rows.Any(row => row.Partition != winner.Partition && (row.Timestamp, row.Partition).CompareTo((winner.Timestamp, winner.Partition)) > 0)
        orderby rows.Key
        select rows.Key;

    private static Row RowOf(int key, int partition, int offset, long timestamp, bool isTombstone = false) =>
        new() { Key = key, Value = offset, Partition = partition, Offset = offset, Timestamp = timestamp, Size = 1 + offset, IsTombstone = isTombstone };
}
