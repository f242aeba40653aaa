using Barnabas.Client.Hosting.Consuming.Scheduling;
using FsCheck;
using FsCheck.Fluent;

namespace Barnabas.Client.Hosting.Tests.Consuming.Scheduling;

public sealed class RecordScheduleTests
{
    private static readonly TopicPartition First = new("orders", 0);

    [Fact]
    public void Any_sequence_of_calls_agrees_with_a_plain_list_of_records()
    {
        var steps = Gen.Choose(0, 9999).ArrayOf(400).ToArbitrary();
        Prop.ForAll(Gen.Choose(1, 8).ToArbitrary(), steps, static (concurrency, choices) => new Model(concurrency).Run(choices))
            .Check(Config.QuickThrowOnFailure.WithMaxTest(Tier.Choose(200, 500, 20_000)).WithQuietOnSuccess(true).WithReplay(1, 1));
    }

    [Fact]
    public void A_drained_partition_closes_its_gaps_and_starts_nothing_else()
    {
        var schedule = new RecordSchedule<string>(concurrency: 2, window: 10, maxBytes: 100);
        foreach (string record in (string[])["a1", "a2", "b1", "b2"])
        {
            schedule.Add(First, [(byte)record[0]], 1, record);
        }

        var (a1, b1) = (schedule.Start()!, schedule.Start()!);
        schedule.Drain(First);
        schedule.Finish(b1);
        Assert.Null(schedule.Start());
        Assert.Equal("a1", schedule.FirstUnfinished(First));

        schedule.Finish(a1);
        Assert.False(schedule.IsIdle(First));
        schedule.Finish(schedule.Start()!);
        Assert.True(schedule.IsIdle(First));
        Assert.Equal("b2", schedule.FirstUnfinished(First));
    }

    [Theory]
    [InlineData("finishes")]
    [InlineData("is abandoned")]
    [InlineData("backs off")]
    public void A_retried_record_waits_for_the_running_handler_of_its_key(string outcome)
    {
        var retries = new TopicPartition("orders.billing.retry-1", 0);
        var schedule = new RecordSchedule<string>(concurrency: 4, window: 10, maxBytes: 100);
        schedule.Add(First, [1], 1, "a2", First);
        schedule.Add(retries, [1], 1, "a1", First);
        schedule.Add(retries, [2], 1, "b1", First);

        var running = schedule.Start()!;
        Assert.Equal("b1", schedule.Start()!.Item);
        Assert.Null(schedule.Start());
        Assert.NotEmpty(schedule.Waiting);
        switch (outcome)
        {
            case "finishes":
                schedule.Finish(running);
                break;
            case "is abandoned":
                schedule.Abandon(running);
                break;
            default:
                schedule.Unlock(running);
                break;
        }

        Assert.Equal("a1", schedule.Start()!.Item);
    }

    private sealed class Item(TopicPartition partition, byte? key, int size)
    {
        public TopicPartition Partition => partition;

        public byte? Key => key;

        public int Size => size;

        public bool HasStarted { get; set; }

        public bool IsFinished { get; set; }

        public bool IsBarred { get; set; }
    }

    /// <summary>States the rules by searching a list of all records.</summary>
    private sealed class Model(int concurrency)
    {
        private const int Window = 12;
        private const int MaxBytes = 150;

        private static readonly TopicPartition[] Partitions = [First, new("orders", 1), new("mail", 0)];

        private readonly RecordSchedule<Item> _schedule = new(concurrency, Window, MaxBytes);
        private readonly List<Item> _items = [];
        private readonly List<RecordSchedule<Item>.Entry> _running = [];
        private readonly HashSet<TopicPartition> _closed = [];

        public void Run(int[] choices)
        {
            foreach (int choice in choices)
            {
                Step(choice % 100, choice / 100);
                Check();
            }

            // Whatever has happened, the records that are not barred can all be finished.
            while (Start() || _running.Count > 0)
            {
                Finish(0);
            }

            Assert.All(_items, static item => Assert.True(item.IsFinished || item.IsBarred));
            Assert.All(Partitions, partition => Assert.True(_schedule.IsIdle(partition)));
        }

        private void Step(int kind, int choice)
        {
            TopicPartition partition = Partitions[choice % Partitions.Length];
            switch (kind)
            {
                case < 35 when !IsFull(partition) && !_closed.Contains(partition):
                    var item = new Item(partition, choice % 5 == 0 ? null : (byte)(choice % 4), 1 + (choice % 13));
                    _items.Add(item);
                    _schedule.Add(partition, item.Key is { } key ? [key] : null, item.Size, item);
                    break;
                case >= 35 and < 65:
                    Start();
                    break;
                case >= 65 and < 90 when _running.Count > 0:
                    Finish(choice % _running.Count);
                    break;
                case 90 when _running.Count > 0:
                    Bar(_running[0].Item!.Partition, keepsGaps: false);
                    _schedule.Abandon(_running[0]);
                    _running.RemoveAt(0);
                    break;
                case 91:
                    Bar(partition, keepsGaps: true);
                    _schedule.Drain(partition);
                    break;
                case 92:
                    Bar(partition, keepsGaps: false);
                    _schedule.Halt(partition);
                    break;
                case > 92 when _closed.Contains(partition) && IsIdle(partition):
                    _schedule.Forget([partition]);
                    _items.RemoveAll(item => item.Partition == partition);
                    _closed.Remove(partition);
                    break;
            }
        }

        private bool Start()
        {
            Item? expected = _running.Count == concurrency ? null : _items.Find(item => !item.HasStarted && !item.IsBarred && IsNextOfKey(item));
            var entry = _schedule.Start();
            Assert.Same(expected, entry?.Item);
            if (entry is not null)
            {
                expected!.HasStarted = true;
                _running.Add(entry);
            }

            return entry is not null;
        }

        private void Finish(int index)
        {
            Item item = _running[index].Item!;
            bool wasFull = IsFull(item.Partition);
            item.IsFinished = true;
            Assert.Equal(wasFull && !IsFull(item.Partition), _schedule.Finish(_running[index]));
            _running.RemoveAt(index);
        }

        private void Bar(TopicPartition partition, bool keepsGaps)
        {
            _closed.Add(partition);
            List<Item> items = Of(partition);
            items[(keepsGaps ? items.FindLastIndex(static item => item.HasStarted) + 1 : 0)..].ForEach(static item => item.IsBarred = true);
        }

        private void Check()
        {
            Assert.Equal((_running.Count, Bytes()), (_schedule.Running, _schedule.Bytes));
            foreach (TopicPartition partition in Partitions)
            {
                Assert.Same(Of(partition).Find(static item => !item.IsFinished), _schedule.FirstUnfinished(partition));
                Assert.Equal((IsFull(partition), IsIdle(partition)), (_schedule.IsFull(partition), _schedule.IsIdle(partition)));
            }
        }

        private List<Item> Of(TopicPartition partition) => _items.FindAll(item => item.Partition == partition);

        private long Bytes() => _items.Where(static item => !item.IsFinished).Sum(static item => item.Size);

        private bool IsNextOfKey(Item item) => item.Key is null || Of(item.Partition).Find(other => other.Key == item.Key && !other.IsFinished) == item;

        private bool IsFull(TopicPartition partition) => Bytes() >= MaxBytes || Of(partition).SkipWhile(static item => item.IsFinished).Count() >= Window;

        private bool IsIdle(TopicPartition partition) =>
            !_running.Exists(entry => entry.Item!.Partition == partition) && Of(partition).TrueForAll(static item => item.IsFinished || item.IsBarred);
    }
}
