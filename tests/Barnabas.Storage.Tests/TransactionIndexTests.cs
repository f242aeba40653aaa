using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class TransactionIndexTests : IDisposable
{
    private const int Block = TransactionIndex.BlockEntries;

    private readonly FaultyDisk _disk = new();
    private readonly LogFixture _fixture;
    private readonly string _path;
    private TransactionIndex _index;

    public TransactionIndexTests()
    {
        _fixture = new LogFixture(disk: _disk);
        _path = Path.Combine(_fixture.Path, "aborts");
        _index = Open();
    }

    public void Dispose()
    {
        _index.Close();
        _fixture.Dispose();
    }

    [Fact]
    public void Read_at_the_end_skips_the_old_aborts()
    {
        Append(from: 0, count: (20 * Block) + 1);
        long last = 2 * 20 * Block;
        _index.Collect(last, last + 1, []);
        int reads = 0;
        _disk.HasRead = _ => reads++;
        List<AbortedTransaction> found = [];

        long before = GC.GetAllocatedBytesForCurrentThread();
        _index.Collect(last, last + 1, found);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(last, Assert.Single(found).FirstOffset);
        Assert.Equal(1, reads);
        Assert.InRange(allocated, 0, 4096);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(Block)]
    [InlineData((3 * Block) + 7)]
    public void Every_range_finds_the_same_as_a_scan(int count)
    {
        Append(from: 0, count);

        AssertSameAsScan();
    }

    [Fact]
    public void Read_in_a_long_transaction_skips_the_aborts_that_began_later()
    {
        for (long first = 10; first < 10 + (40 * Block); first += 2)
        {
            _index.Append(new AbortedTransaction(7, first, first + 1, LastStableOffset: 0));
        }

        Assert.False(_index.Collect(0, 5, []));
        var longOne = new AbortedTransaction(8, 0, 100 * Block, (100 * Block) + 1);
        _index.Append(longOne);
        int reads = 0;
        _disk.HasRead = _ => reads++;
        List<AbortedTransaction> found = [];

        Assert.True(_index.Collect(0, 5, found));

        Assert.Equal((longOne, 1), (Assert.Single(found), reads));
    }

    [Fact]
    public void Entries_that_a_full_disk_keeps_in_memory_are_found()
    {
        Append(from: 0, count: Block + 5);
        _disk.Free = 0;
        Append(from: 2 * (Block + 5), count: 2 * Block);
        Assert.Equal((Block + 5) * TransactionIndex.EntrySize, _index.Length);

        AssertSameAsScan();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Entries_that_replace_earlier_ones_are_found(bool isRebuilt)
    {
        Append(from: 0, count: 3 * Block);
        AssertSameAsScan();

        if (isRebuilt)
        {
            _index.Reset(keptBytes: (Block + 5) * TransactionIndex.EntrySize);
        }
        else
        {
            _index.TruncateTo(2 * (Block + 5));
        }

        Append(from: 10 * Block, count: 2 * Block);
        AssertSameAsScan();
    }

    [Theory]
    [InlineData(Block, 3 * Block)]
    [InlineData(2 * Block, 5 * Block)]
    [InlineData((5 * Block / 2) - 1, (5 * Block / 2) + 2)]
    public void Zeroed_entries_hide_no_others(int first, int end)
    {
        Append(from: 0, count: 5 * Block);
        _index.Close();
        byte[] bytes = File.ReadAllBytes(_path);
        bytes.AsSpan((first * TransactionIndex.EntrySize)..(end * TransactionIndex.EntrySize)).Clear();
        File.WriteAllBytes(_path, bytes);
        _index = Open();

        AssertSameAsScan();
    }

    private TransactionIndex Open() => new(new SegmentFile(_fixture.Context.OpenFiles, _path));

    /// <summary>Each transaction has one record and its marker.</summary>
    private void Append(long from, int count)
    {
        for (long first = from; first < from + (2 * count); first += 2)
        {
            _index.Append(new AbortedTransaction(7, first, first + 1, first + 2));
        }
    }

    /// <summary>From the end backwards, so that all but the first read can skip blocks.</summary>
    private void AssertSameAsScan()
    {
        AbortedTransaction[] all = _index.ReadAll();
        for (long offset = all.Select(static one => one.LastOffset).DefaultIfEmpty().Max() + 2; offset > 0; offset--)
        {
            long upperBound = offset + 5;
            List<AbortedTransaction> found = [];

            bool isComplete = _index.Collect(offset, upperBound, found);

            Assert.Equal(all.Where(one => one.LastOffset >= offset && one.FirstOffset < upperBound), found);
            Assert.Equal(all.Any(one => one.LastStableOffset >= upperBound), isComplete);
        }
    }
}
