using Barnabas.Protocol.Errors;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Support.WindowsFixture;

namespace Barnabas.Storage.Tests;

/// <summary>Renames and deletions that Windows refuses because a file is open.</summary>
public sealed class FilesInUseTests : IDisposable
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly WindowsFixture _windows = new();

    public void Dispose() => _windows.Dispose();

    [Fact]
    public void Replacement_waits_for_a_scanner_but_not_forever()
    {
        string path = Path.Combine(A, "quorum-state");
        _windows.Disk.ReplaceFile(path, "first");

        _windows.Disk.Hold(path, TimeSpan.FromSeconds(20));
        _windows.Disk.ReplaceFile(path, "second");
        _windows.Disk.Hold(path);
        var refusal = Assert.Throws<FileInUseException>(() => _windows.Disk.ReplaceFile(path, "third"));

        Assert.Contains("virus scanners", refusal.Message);
        Assert.Equal("second", _windows.Disk.ReadText(path));
        Assert.InRange(_windows.Disk.Waited.TotalSeconds, 50, 51);
    }

    [Fact]
    public void Checkpoint_that_is_in_use_is_written_the_next_time()
    {
        _windows.Create("orders", FirstId);
        string path = Path.Combine(A, LogDirectory.HighWatermarkFile);
        _windows.Disk.Hold(path);

        _windows.Manager.CheckpointHighWatermarks();
        _windows.Disk.Release(path);
        _windows.Manager.CheckpointHighWatermarks();

        Assert.Equal("0\n1\norders 0 1\n", _windows.Disk.ReadText(path));
        Assert.InRange(_windows.Disk.Waited.TotalSeconds, 0.1, 1);
        Assert.True(_windows.IsOnline);
    }

    [Theory]
    [InlineData("00000000000000000000.log")]
    [InlineData("00000000000000000000.index.swap")]
    [InlineData("00000000000000000000.timeindex")]
    public void Swap_that_cannot_be_finished_is_undone_and_done_later(string name)
    {
        PartitionLog log = _windows.Manager.GetOrCreate(Orders, FirstId, KeyedLog.Config);
        log.Fill(30);
        log.Roll();
        var before = log.Committed();
        string[] files = _windows.Disk.Files(log.DirectoryPath);
        _windows.Disk.Hold(Path.Combine(log.DirectoryPath, name));

        Assert.False(log.RollAndCompact(_windows.Now));
        Assert.Equal(before, log.Committed());
        Assert.Equal(files.Where(static file => !file.Contains(".chain-", StringComparison.Ordinal)), _windows.Disk.Files(log.DirectoryPath));

        _windows.Disk.Release(Path.Combine(log.DirectoryPath, name));
        Assert.True(log.RollAndCompact(_windows.Now));
        Assert.Equal(before[^7..], log.Committed());
        Assert.True(_windows.IsOnline);
    }

    [Fact]
    public void Segment_is_compacted_again_while_its_earlier_version_is_being_fetched()
    {
        PartitionLog log = _windows.Manager.GetOrCreate(Orders, FirstId, KeyedLog.Config);
        log.Fill(10);
        using FileRecords fetch = BeginFetch(log);
        Assert.True(log.RollAndCompact(_windows.Now));
        log.Fill(10);

        Assert.True(log.RollAndCompact(_windows.Now));

        Assert.Equal(TimeSpan.Zero, _windows.Disk.Waited);
    }

    [Fact]
    public void Deleted_records_stay_deleted_while_their_segment_is_in_use()
    {
        PartitionLog log = _windows.Create("orders", FirstId);
        log.Roll();
        log.Add(Batch.Of(prefix: "kept"));
        log.Flush();
        log.DeleteRecords(1);
        string held = FirstSegmentOf(log);
        _windows.Disk.Hold(held);

        _windows.Tick(TimeSpan.FromMinutes(10));
        Assert.True(_windows.IsOnline);
        _windows.Crash();
        log = _windows.Manager.Get(Orders)!;
        Assert.Equal(["kept0"], ValuesOf(log));

        _windows.Tick(TimeSpan.FromMinutes(10));
        _windows.Disk.Hold(held + ".deleted");
        _windows.Tick(TimeSpan.FromMinutes(10));
        Assert.True(_windows.Disk.FileExists(held + ".deleted"));
        _windows.Disk.Release(held + ".deleted");
        _windows.Tick(TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(_windows.Disk.Files(log.DirectoryPath), static name => name.StartsWith("00000000000000000000.", StringComparison.Ordinal));
        Assert.True(_windows.IsOnline);
    }

    [Fact]
    public void Log_starts_over_with_a_segment_of_the_same_name_during_a_fetch()
    {
        PartitionLog log = _windows.Create("orders", FirstId, "old");
        using FileRecords fetch = BeginFetch(log);

        Assert.Equal(ErrorCode.None, log.TruncateFullyAndStartAt(0));
        log.Add(Batch.Of(prefix: "new"));

        Assert.Equal(["new0"], ValuesOf(log));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Move_is_finished_when_both_directories_are_free(bool isOriginalInUse)
    {
        LogManager manager = _windows.Manager;
        PartitionLog original = _windows.Create("orders", FirstId);
        PartitionLog copy = manager.Moving.Begin(original, manager.Directories[1]);
        using (isOriginalInUse ? BeginFetch(original) : null)
        {
            _windows.Disk.Hold(FirstSegmentOf(copy), isOriginalInUse ? TimeSpan.Zero : null);
            Assert.Throws<FileInUseException>(() => manager.Moving.TryFinish(original, copy, static () => { }));
            Assert.Equal(["orders-0"], _windows.Disk.Directories(A));
            original.Add(Batch.Of(prefix: "later"));
        }

        _windows.Disk.Hold(FirstSegmentOf(copy), TimeSpan.FromSeconds(3));
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));

        Assert.Equal(["v0", "later0"], ValuesOf(manager.Get(Orders)!));
        Assert.True(_windows.IsOnline);
    }

    [Fact]
    public void Exceeded_quota_is_a_full_disk_by_the_numbers_of_this_system()
    {
        Assert.True(new IOException("ERROR_DISK_QUOTA_EXCEEDED", unchecked((int)0x8007050F)).IsDiskFull());
        Assert.Equal(OperatingSystem.IsMacOS(), new IOException("EDQUOT on macOS, ESRMNT on Linux", 69).IsDiskFull());
        Assert.Equal(!OperatingSystem.IsMacOS(), new IOException("EDQUOT on Linux", 122).IsDiskFull());
    }
}
