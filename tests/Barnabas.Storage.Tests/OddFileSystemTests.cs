using System.Runtime.InteropServices;
using System.Text;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>The real disk, with the answers of network shares and old kernels.</summary>
public sealed class OddFileSystemTests : IDisposable
{
    private readonly TemporaryDirectory _root = new();

    public void Dispose() => _root.Dispose();

    /// <summary>A lock of the process would not, and on NFS it conflicts with the flock of the same file.</summary>
    [Fact]
    public void Lock_and_the_record_lock_of_apache_kafka_exclude_each_other_even_in_one_process()
    {
        const int ReadWrite = 2;
        const int TryLock = 2;
        Assert.SkipUnless(LinuxPaths.AreOn, "Only Linux has two kinds of locks.");
        string path = _root.Combine(".lock");
        using IDisposable ours = FileDisk.Instance.TryLock(path)!;
        int other = Open(Encoding.UTF8.GetBytes(path + '\0'), ReadWrite);
        using var closing = new Microsoft.Win32.SafeHandles.SafeFileHandle(other, ownsHandle: true);

        // The refused attempt closes a descriptor of the file, which must not release the lock.
        Assert.Null(FileDisk.Instance.TryLock(path));
        Assert.Equal(-1, Lockf(other, TryLock, 0));

        ours.Dispose();
        Assert.Equal(0, Lockf(other, TryLock, 0));
        Assert.Null(FileDisk.Instance.TryLock(path));
    }

    [Fact]
    public void Lock_that_cannot_be_opened_takes_only_its_directory_offline()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Symbolic links need a privilege.");
        string broken = Path.Combine(Directory.CreateDirectory(_root.Combine("b")).FullName, ".lock");
        File.CreateSymbolicLink(broken, broken);

        using LogManager manager = OpenLogs(new LogLines(), "a", "b");

        Assert.Equal([true, false], manager.Directories.Select(static directory => directory.IsOnline));
    }

    [Fact]
    public void Start_deletes_the_link_of_a_deleted_log_but_not_its_target()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Symbolic links need a privilege.");
        string target = Directory.CreateDirectory(_root.Combine("elsewhere")).FullName;
        string link = Path.Combine(Directory.CreateDirectory(_root.Combine("a")).FullName, $"t-0.{Guid.Empty:N}-delete");
        SharedFile.WriteAllBytes(Path.Combine(target, "kept"), [1]);
        Directory.CreateSymbolicLink(link, target);

        using LogManager manager = OpenLogs(new LogLines(), "a");
        manager.Tick(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());

        Assert.Equal((false, true), (Directory.Exists(link), File.Exists(Path.Combine(target, "kept"))));
    }

    [Fact]
    public async Task Directories_that_cannot_be_synced_cause_one_warning()
    {
        const int InvalidArgument = 22;
        var lines = new LogLines();
        using var fault = SyncFault.Fail(
            path => path.StartsWith(_root.Combine("a"), StringComparison.Ordinal) && Directory.Exists(path), InvalidArgument);

        await SyncFault.RunAsync(() =>
        {
            using LogManager manager = OpenLogs(lines, "a");
            PartitionLog log = manager.GetOrCreate(new TopicPartition("t", 0), Guid.NewGuid(), LogConfig.Default);
            log.Fill(1);
            Assert.Equal(ErrorCode.None, log.Flush());
        });

        Assert.Single(lines.Texts, static line => line.Contains("cannot sync directories", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Empty_read_without_waiting_is_the_end_only_if_the_file_ends_there()
    {
        Assert.SkipUnless(LinuxPaths.AreOn, "Only Linux reads without waiting.");
        string path = _root.Combine("file");
        using IDiskFile file = FileDisk.Instance.Open(path, create: true);
        file.Write("abc"u8, 0);
        using var fault = SyncFault.EmptyReads(read => read == path);

        await SyncFault.RunAsync(() =>
        {
            using DiskWaits.Scope scope = DiskWaits.Refuse();
            Assert.Throws<DiskWaitException>(() => file.Read(new byte[1], 2));
            Assert.Equal(0, file.Read(new byte[1], 3));
        });
    }

    /// <summary>EACCES, EBUSY, EIO and EROFS.</summary>
    [Theory]
    [InlineData(13, true, false)]
    [InlineData(16, true, true)]
    [InlineData(5, false, false)]
    [InlineData(30, false, false)]
    public void Folder_that_a_share_keeps_busy_is_no_broken_disk(int error, bool mayMoveLater, bool mayDeleteLater)
    {
        var retry = new InUseRetry(static _ => { });

        Assert.Equal(mayMoveLater, Assert.ThrowsAny<IOException>(() => retry.MoveDirectory("t-0", Refuse)).IsTransient());
        Assert.Equal(mayDeleteLater, Assert.ThrowsAny<IOException>(() => retry.DeleteDirectory("t-0", Refuse)).IsTransient());

        void Refuse() => throw new IOException("Refused.", error);
    }

    private LogManager OpenLogs(LogLines lines, params string[] directories) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [.. directories.Select(name => _root.Combine(name))],
        Context = new StorageContext(TimeProvider.System, new Random(1)) { Logger = lines, Background = static work => work() },
    });

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "lockf")]
    private static extern int Lockf(int descriptor, int command, long length);
}
