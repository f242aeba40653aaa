using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Support.WindowsFixture;

namespace Barnabas.Storage.Tests.Directories;

public sealed class DirectoryRemovalsTests : IDisposable
{
    private static readonly TopicPartition Orders = new("Orders", 0);
    private static readonly TimeSpan Later = TimeSpan.FromMinutes(2);

    private readonly WindowsFixture _windows = new();

    public void Dispose() => _windows.Dispose();

    [Fact]
    public void Topic_that_is_deleted_during_a_fetch_goes_when_the_fetch_ends()
    {
        using (BeginFetch(_windows.Create("Orders", FirstId)))
        {
            Assert.Equal(ErrorCode.None, _windows.Manager.Delete(Orders));
            Assert.Equal(TimeSpan.Zero, _windows.Disk.Waited);
            _windows.Tick(Later);
            Assert.Equal(["Orders-0"], _windows.Disk.Directories(A));
        }

        _windows.Tick(Later);
        _windows.Tick(Later);

        Assert.Empty(_windows.Disk.Directories(A));
        Assert.True(_windows.IsOnline);
    }

    [Fact]
    public void Deleting_a_topic_makes_room_on_a_disk_that_is_too_full_for_a_rename()
    {
        using TemporaryDirectory root = new();
        FaultyDisk disk = new();
        using LogManager logs = LogManager.Open(new() { LogDirectories = [root.Path], Context = new(_windows.Clock, new(1)) { Disk = disk, Background = static work => work() } });
        PartitionLog log = logs.GetOrCreate(Orders, FirstId, LogConfig.Default, logs.Directories[0]);
        log.Add(Batch.Of());
        var (directory, segment) = (log.DirectoryPath, FirstSegmentOf(log));
        disk.Using = path =>
        {
            if (File.Exists(segment) && (path == directory || path.EndsWith(DirectoryRemovals.MarkerFile, StringComparison.Ordinal)))
            {
                throw FaultyDisk.Full();
            }
        };

        Assert.Equal(ErrorCode.None, logs.Delete(Orders));

        Assert.False(File.Exists(segment));
        Assert.True(File.Exists(Path.Combine(directory, DirectoryRemovals.MarkerFile)));
        Assert.True(logs.Directories[0].IsOnline);
    }

    [Theory]
    [InlineData("Orders")]
    [InlineData("orders")]
    public void Name_can_be_used_again_while_a_fetch_of_the_deleted_topic_is_stalled(string next)
    {
        using (FileRecords fetch = BeginFetch(_windows.Create("Orders", FirstId, "old")))
        {
            _windows.Manager.Delete(Orders);
            PartitionLog log = _windows.Create(next, SecondId, "new");
            _windows.Tick(Later);

            Assert.Equal(["new0"], ValuesOf(log));
            byte[] sent = new byte[fetch.Length];
            fetch.Read(0, sent);
            Assert.True(sent.AsSpan().IndexOf("old0"u8) > 0);
        }

        _windows.Tick(Later);

        Assert.Equal([$"{next}-0"], _windows.Disk.Directories(A));
        Assert.True(_windows.IsOnline);
        _windows.Crash();
        Assert.Equal(["new0"], ValuesOf(Assert.Single(_windows.Manager.Logs)));
    }

    [Fact]
    public void New_topic_waits_for_a_program_that_holds_a_file_of_the_deleted_one()
    {
        string held = FirstSegmentOf(_windows.Create("Orders", Guid.Empty, "old"));
        _windows.Disk.Hold(held);
        _windows.Manager.Delete(Orders);
        _windows.Crash(held);
        Assert.Empty(_windows.Manager.Logs);

        Assert.Throws<FileInUseException>(() => _windows.Create("Orders", Guid.Empty));
        _windows.Disk.Release(held);

        Assert.Equal(["new0"], ValuesOf(_windows.Create("Orders", Guid.Empty, "new")));
        Assert.True(_windows.IsOnline);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Power_cut_at_any_step_brings_no_removed_records_back_and_keeps_those_set_aside(bool setsAside)
    {
        bool wasCut = true;
        for (int changes = 1; wasCut; changes++)
        {
            using var windows = new WindowsFixture(changes);
            using FileRecords fetch = BeginFetch(windows.Create("Orders", Guid.Empty, "old"));
            Assert.Equal(ErrorCode.None, setsAside ? windows.Manager.SetAside(Orders, out _) : windows.Manager.Delete(Orders));
            windows.Memory.ChangesLeft = changes;
            Exception? failure = Record.Exception(() => windows.Manager.GetOrCreate(Orders, Guid.Empty, LogConfig.Default, windows.Manager.Directories[0]));
            wasCut = windows.Memory.IsOff;
            Assert.True(wasCut || failure is null, failure?.ToString());

            windows.Crash();
            Assert.Empty(windows.Manager.Logs.SelectMany(ValuesOf));
            windows.Tick(Later);
            windows.Tick(Later);

            string[] left = [.. windows.Disk.Directories(A).Where(static name => name != "Orders-0")];
            Assert.Equal(setsAside ? 1 : 0, left.Length);
            Assert.All(left, name => Assert.Equal(fetch.Length, windows.Disk.FileLength(Path.Combine(A, name, "00000000000000000000.log"))));
            Assert.All(left, name => Assert.DoesNotContain(DirectoryRemovals.MarkerFile, windows.Disk.Files(Path.Combine(A, name))));
        }
    }

    [Fact]
    public void Cancelled_copy_that_is_in_use_does_not_take_over_after_a_crash()
    {
        LogManager manager = _windows.Manager;
        PartitionLog copy = manager.Moving.Begin(_windows.Create("Orders", FirstId), manager.Directories[1]);
        copy.Add(Batch.Of(prefix: "copy"));
        copy.Flush();
        _windows.Disk.Hold(FirstSegmentOf(copy));

        manager.Moving.Cancel(Orders);
        _windows.Tick(TimeSpan.Zero);
        _windows.Crash();
        _windows.Tick(Later);

        Assert.Empty(_windows.Manager.Moving.All);
        Assert.Empty(_windows.Disk.Directories(B));
        Assert.Equal(["v0"], ValuesOf(Assert.Single(_windows.Manager.Logs)));
    }
}
